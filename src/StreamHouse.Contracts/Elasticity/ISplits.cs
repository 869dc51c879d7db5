using StreamHouse.Client;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Contracts.Elasticity;

/// <summary>Splits topics. Any server can answer. <see cref="TopicDescription.Splits"/> shows the progress.</summary>
public interface ISplits
{
    /// <summary>Begins to double a topic's partitions, or only checks that it can. Returns when the closed children are stored.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="partitioner">Null takes that of an earlier split, or else the one that the sampled keys follow.</param>
    /// <param name="dryRun">Changes nothing.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidPartitions"/> with the reason, if the split is refused.</exception>
    Task<SplitPlan> SplitAsync(TopicId topic, KeyHash? partitioner, bool dryRun, CancellationToken ct);

    /// <summary>Begins a split only if the topic still has the partitions of this description. A late or repeated call then adds none.</summary>
    /// <exception cref="BrokerException">See <see cref="SplitAsync"/>.</exception>
    Task<SplitPlan> SplitOnceAsync(TopicDescription topic, CancellationToken ct);

    /// <summary>Lists the children that a group may not read yet, among the topics that it reads or has offsets in.</summary>
    Task<IReadOnlyList<WaitingPartitionInfo>> ListWaitingAsync(string group, CancellationToken ct);

    /// <summary>
    /// Appends a batch of a producer that cannot place its records again. If the parent refuses its moved keys, each record goes to its key's
    /// partition, and the result has no offset. The caller must hold back the producer's later batches until this one has succeeded.
    /// A child that has newer records of the producer refuses the batch with <see cref="BrokerErrorCode.InvalidRecord"/>.
    /// </summary>
    /// <param name="request">A batch that belongs to no transaction.</param>
    Task<AppendResult> AppendLateAsync(AppendRequest request) => throw new NotSupportedException("This broker stores no batches.");
}

/// <summary>A split that has passed its checks.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="PartitionsBefore">The number of parents. The topic gets twice as many partitions.</param>
/// <param name="Partitioner">The hash of its keys.</param>
/// <param name="SampledKeys">How many recent keys were checked against the partitioner.</param>
/// <param name="MovedKeys">How many of them move to a child.</param>
public sealed record SplitPlan(string Topic, int PartitionsBefore, KeyHash Partitioner, int SampledKeys, int MovedKeys);
