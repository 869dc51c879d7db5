using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Recovery.Checkpoints;

/// <summary>Dependencies of the classes that write and use checkpoints.</summary>
/// <param name="MayChangeBucket">Checks that the database still owns the bucket. Returns false while the bucket must stay unchanged.</param>
internal sealed record CheckpointServices(
    Guid ClusterId, BrokerPorts Ports, ITableExports Exports, RecoveryOptions Options, TailUploads Tails, StorageHealth Storage,
    Func<CancellationToken, Task<bool>> MayChangeBucket, FailureLatch Latch)
{
    public IMetadataStore Metadata => Ports.Metadata;

    public TrustedClock Clock { get; } = TrustedClock.Of(Ports.Clock);

    public CheckpointFiles Files { get; } = CheckpointFiles.Of(Ports.Objects, ClusterId);

    /// <summary>The time by which checkpoints may expire. Null while none may.</summary>
    public DateTimeOffset? ReadForExpiry(RecoveryState state) => Clock.ReadForExpiry() is null ? null : Clock.Bound(state.Now).Earlier;

    /// <summary>Why this cluster must have no checkpoints. Null if it may.</summary>
    public string? Obstacle => Options.Enabled ? null : "Checkpoints are turned off (Recovery:Enabled).";
}
