using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Reading;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Composition;

/// <summary>The path of a read, for the partitions that a role can find.</summary>
internal sealed class ReadParts
{
    private readonly CoreParts _core;
    private readonly LedPartitions _led;
    private readonly AbortedFinder _aborted;
    private readonly ColdRedirects? _cold;

    /// <param name="core">The parts of every role.</param>
    /// <param name="led">The partitions that this process leads.</param>
    /// <param name="find">Finds the partitions that ordinary fetches read.</param>
    /// <param name="cluster">The cluster. Null for a unified server.</param>
    /// <param name="isLeavingCold">See <see cref="ColdRedirects.IsLeaving"/>.</param>
    public ReadParts(
        CoreParts core, LedPartitions led, Func<TopicPartition, IReadablePartition?> find, ClusterFollower? cluster, IRemoteTails? tails = null,
        Func<bool>? isLeavingCold = null)
    {
        BrokerPorts ports = core.Ports;
        (_core, _led, _aborted) = (core, led, new AbortedFinder(ports.Metadata, core.Barrier));
        Marks = new PartitionMarks(ports.Metadata, cluster, ports.Clock)
        {
            AskLeaders = cluster is not null && ports.PeerCalls is { } peers ? new QuorumLeaders(peers, cluster, ports.Clock).ReadMarksAsync : null,
        };
        Epochs = new EpochHistory(ports.Metadata, cluster);
        Offsets = new OffsetFinder(core.Tiered, Epochs, ports.Clock);
        Tails = new LedTails(led, core.Barrier, Offsets, Epochs);
        _cold = cluster is null ? null
            : new(cluster, core.Manifest, core.Options.Fetch, ports.Metrics.Meter, ports.Clock) { IsLeaving = isLeavingCold };
        Fetches = FetchesOf(find, tails);
        Linearizable = new LinearizableReads(find, core.Barrier, Fetches, ports.Clock);
    }

    public PartitionMarks Marks { get; }

    public EpochHistory Epochs { get; }

    public OffsetFinder Offsets { get; }

    public LedTails Tails { get; }

    public FetchCoordinator Fetches { get; }

    public LinearizableReads Linearizable { get; }

    /// <summary>Builds the reads of partitions that any process may lead.</summary>
    public FollowerReads Follow(FollowedPartitions followed) =>
        new(followed, FetchesOf(followed.FindReadable, followed.Tails), Linearizable, Offsets);

    /// <summary>Whether the leader epoch of a committed offset can belong to this cluster's log.</summary>
    public Task<bool> IsOfThisLogAsync(GroupOffset offset, CancellationToken ct) => StorageFaults.TranslateAsync(
        () => Epochs.AreOfOneLogAsync(offset.Partition, _led.Find(offset.Partition), offset.LeaderEpoch, offset.Offset, ct));

    private FetchCoordinator FetchesOf(Func<TopicPartition, IReadablePartition?> find, IRemoteTails? tails) => new(
        find, _core.Catalog.ExplainNotLed, _core.Tiered, _aborted, _core.Barrier, _core.Ports.Clock, _core.Ports.Metrics, _core.Options.Fetch,
        _core.Ports.Tracer)
    {
        Buffers = _core.Buffers,
        Tails = tails,
        Cold = _cold,
    };
}
