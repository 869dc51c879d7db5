using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>Asks for what only the leader of a quorum partition knows. <see cref="LedTails"/> answers there.</summary>
public interface ILeaderCalls
{
    /// <summary>Reads the marks of partitions, and their batches that are not in objects. It never waits for records.</summary>
    /// <returns>An answer for each partition, in the order of the request.</returns>
    /// <exception cref="BrokerException">The process refused the request, or did not answer within 3 s.</exception>
    Task<IReadOnlyList<TailAnswer>> ReadTailsAsync(ClusterNode leader, TailRequest request, CancellationToken ct);

    /// <summary>Finds an offset, or the end of an epoch.</summary>
    /// <exception cref="BrokerException">The process refused the request, or did not answer.</exception>
    Task<OffsetAnswer> FindOffsetAsync(ClusterNode leader, OffsetQuestion question, CancellationToken ct);
}

/// <summary>A read of partitions that have one leader.</summary>
/// <param name="Partitions">The partitions, most important first.</param>
/// <param name="BytesMax">The limit for all batches. The first one may exceed it. Null asks only for the marks.</param>
/// <param name="Isolation">Whether the batches end at the last stable offset, and come with their aborted transactions.</param>
/// <param name="IsLinearizable">Whether the leader first confirms its leases.</param>
public sealed record TailRequest(IReadOnlyList<FetchPartition> Partitions, int? BytesMax, IsolationLevel Isolation, bool IsLinearizable);

/// <summary>What a leader knows of a partition. The parts fit together, so a reader must not mix them with other marks.</summary>
/// <param name="Status">The marks. Not online if the process does not lead the partition.</param>
public sealed record TailAnswer(PartitionStatus Status)
{
    /// <summary>Whole batches from the requested offset on. Empty if that offset is in objects.</summary>
    public ReadOnlyMemory<byte> Batches { get; init; }

    /// <summary>The aborted transactions that overlap the batches, or the objects from the requested offset on.</summary>
    public IReadOnlyList<AbortedTransaction> Aborted { get; init; } = [];

    /// <summary><see cref="Aborted"/> lacks the transactions whose markers are below this offset. The metadata has them.</summary>
    public long AbortedKnownFrom { get; init; }
}

/// <summary>A search in a partition's log.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Query">Which offset to find. Null for the end of an epoch.</param>
/// <param name="Argument">The time in ms since 1970, or the epoch.</param>
/// <param name="IsLinearizable">Whether the leader first confirms its lease.</param>
public readonly record struct OffsetQuestion(TopicPartition Partition, OffsetQuery? Query, long Argument, bool IsLinearizable);

/// <summary>The result of a search.</summary>
/// <param name="Found">The offset and its epoch.</param>
/// <param name="Status">The marks after the search.</param>
public readonly record struct OffsetAnswer(OffsetResult Found, PartitionStatus Status);
