using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Broker.Metadata;

/// <summary>Stores the splits of topics. Each change raises the cluster's version, and returns the topic as it is then.</summary>
public interface ISplitStore
{
    /// <summary>Adds a closed child for each partition. Groups that read the topic get offset 0 in the children.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidPartitions"/> if the topic cannot be split, or has changed.</exception>
    Task<TopicDescription> BeginSplitAsync(SplitStart start, CancellationToken ct);

    /// <summary>Stores the split offsets of parents whose leases the caller holds, which opens their children. An offset never rises.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.UnknownTopic"/>.</exception>
    Task<EndedSplits> EndSplitsAsync(TopicId topic, Guid holder, IReadOnlyList<SplitEnd> ends, CancellationToken ct);

    /// <summary>Gives a mirror the splits of its source, and the partitions that it lacks. Changes nothing once it is promoted.</summary>
    /// <param name="topic">The mirror.</param>
    /// <param name="splits">The source's splits.</param>
    /// <param name="replicas">The replicas of the added partitions of a quorum topic.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<TopicDescription> CopySplitsAsync(TopicId topic, TopicSplits splits, IReadOnlyList<ReplicaSet>? replicas, CancellationToken ct);
}

/// <summary>A split to begin.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Parents">The number of partitions that it must have now.</param>
/// <param name="Partitioner">The hash of its keys. It becomes the topic's setting.</param>
/// <param name="Replicas">The replicas of the children of a quorum topic.</param>
/// <param name="Readers">Groups whose members subscribe to the topic. They may have no offsets yet.</param>
public sealed record SplitStart(TopicId Topic, int Parents, KeyHash Partitioner, IReadOnlyList<ReplicaSet>? Replicas, IReadOnlyList<string> Readers);

/// <summary>The end of a parent's moved keys.</summary>
/// <param name="Lease">The parent's lease.</param>
/// <param name="Partitions">The offset holds for all splits up to this number of partitions.</param>
/// <param name="Offset">The records below it must be in objects.</param>
public readonly record struct SplitEnd(HeldLease Lease, int Partitions, long Offset);

/// <summary>The result of <see cref="ISplitStore.EndSplitsAsync"/>.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="AreStored">One for each end. False if its lease is lost.</param>
public sealed record EndedSplits(TopicDescription Topic, IReadOnlyList<bool> AreStored);
