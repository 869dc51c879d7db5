using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Queues;

/// <summary>Records of a queue by their state.</summary>
/// <param name="Ready">A worker can take them now. In a status, this includes the offsets that no take has reached.</param>
/// <param name="Held">A worker has them.</param>
/// <param name="Waiting">They wait for their time, or for an older record of their key.</param>
/// <param name="Rejected">They wait until their dead letters are stored.</param>
/// <param name="Dead">They have failed, and stay until they are redriven or discarded.</param>
/// <param name="Expired">Retention or a trim ended them unfinished. They stay like the dead ones.</param>
public readonly record struct QueueCounts(long Ready, long Held, long Waiting, long Rejected, long Dead, long Expired)
{
    /// <summary>Counts the unfinished records.</summary>
    public long Lag() => Ready + Held + Waiting + Rejected;

    /// <summary>Returns the sums.</summary>
    public QueueCounts Plus(QueueCounts other) => new(
        Ready + other.Ready, Held + other.Held, Waiting + other.Waiting, Rejected + other.Rejected, Dead + other.Dead, Expired + other.Expired);
}

/// <summary>One partition of a queue.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="StartOffset">The lowest unfinished offset.</param>
/// <param name="EndOffset">The high watermark.</param>
/// <param name="LeaderEpoch">The epoch of its leader.</param>
/// <param name="Counts">Its records.</param>
/// <param name="IsFull">Whether it is at the limit of open records, and so reaches no new ones.</param>
public sealed record QueuePartitionStatus(int Partition, long StartOffset, long EndOffset, long LeaderEpoch, QueueCounts Counts, bool IsFull);

/// <summary>A group's queue of one topic, with all its partitions in order.</summary>
public sealed record QueueStatus(string Group, TopicDescription Topic, IReadOnlyList<QueuePartitionStatus> Partitions)
{
    /// <summary>What hinders the queue, and what an operator can do.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The records of all partitions.</summary>
    public QueueCounts Counts => Partitions.Aggregate(default(QueueCounts), static (sum, partition) => sum.Plus(partition.Counts));

    /// <summary>Lists where the group stands in each partition.</summary>
    public IEnumerable<GroupPosition> ListPositions() =>
        Partitions.Select(p => new GroupPosition(Group, new(Topic.Id, p.Partition), p.EndOffset) { Unfinished = p.Counts.Lag() });
}
