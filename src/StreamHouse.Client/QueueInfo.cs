namespace StreamHouse.Client;

/// <summary>A group's queue of one topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Group">The group.</param>
/// <param name="Counts">The records of all partitions.</param>
/// <param name="Partitions">The partitions in order.</param>
/// <param name="Settings">The values in force. Empty if the user may not see them.</param>
/// <param name="Warnings">What hinders the queue, and what an operator can do.</param>
public sealed record QueueInfo(
    string Topic, string Group, QueueRecordCounts Counts, IReadOnlyList<QueuePartitionInfo> Partitions,
    IReadOnlyDictionary<string, string> Settings, IReadOnlyList<string> Warnings);

/// <summary>One partition of a queue. Its start offset is the lowest unfinished one.</summary>
public sealed record QueuePartitionInfo(int Partition, long StartOffset, long EndOffset, QueueRecordCounts Counts);

/// <summary>The records of a queue by their state.</summary>
/// <param name="Ready">A worker can take them. This includes the offsets that no receive has reached.</param>
/// <param name="Held">A worker has them.</param>
/// <param name="Waiting">They wait for their time, or for an older record of their key.</param>
/// <param name="Rejected">They wait until their dead letters are stored.</param>
/// <param name="Dead">They have failed, and stay until they are redriven or discarded.</param>
/// <param name="Expired">Retention or a trim ended them unfinished. They stay like the dead ones.</param>
public sealed record QueueRecordCounts(long Ready, long Held, long Waiting, long Rejected, long Dead, long Expired)
{
    /// <summary>The unfinished records.</summary>
    public long Lag => Ready + Held + Waiting + Rejected;
}

/// <summary>A record that a queue has locked for the caller. Its receipt settles it. The count of deliveries includes this one.</summary>
public sealed record ReceivedRecord(ConsumedRecord Record, string Receipt, int Deliveries, TimeSpan LockDuration)
{
    internal Guid TopicId { get; init; }
}

/// <summary>The outcome for one receipt. The error is null after a success.</summary>
public sealed record ReceiptResult(string Receipt, StreamHouseException? Error);
