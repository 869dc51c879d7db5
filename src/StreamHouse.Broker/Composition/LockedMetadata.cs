using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Composition;

/// <summary>The lock on the data folder keeps other processes out. So no session expires, and no other server replaces the database.</summary>
internal sealed class LockedMetadata(IMetadataStore metadata) : IMetadataAccess
{
    public TimeSpan? CheckInterval => null;

    public string AgentId => "";

    public bool AreLeasesSure() => true;

    public Task CheckAsync(CancellationToken ct) => metadata.CheckAsync(ct);

    public Task<Exception> WatchAsync() => metadata.Failed;

    public void NoteCommit(SegmentRow row)
    {
    }

    public Task CheckTakenAsync(IReadOnlyList<Lease> taken, CancellationToken ct) => Task.CompletedTask;

    public void Observe(BrokerMetrics metrics)
    {
    }
}
