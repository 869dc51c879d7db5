using Google.Protobuf;

namespace StreamHouse.Client.Groups;

/// <summary>Reads the partitions that the group assigns.</summary>
internal interface IPartitionOwner
{
    /// <summary>Starts reading partitions at their committed offsets.</summary>
    void Add(IReadOnlyCollection<TopicPartition> partitions);

    /// <summary>Stops returning records of partitions, but keeps their positions.</summary>
    void Cut(IReadOnlyCollection<TopicPartition> partitions);

    /// <summary>Removes partitions that were cut.</summary>
    void Remove(IReadOnlyCollection<TopicPartition> partitions);

    /// <summary>Collects offsets that are not committed yet.</summary>
    /// <param name="doneOnly">Whether to skip the records that the user is still processing.</param>
    /// <param name="found">Receives the offsets.</param>
    void Uncommitted(bool doneOnly, List<OffsetToCommit> found);

    /// <summary>Makes the user's current or next enumeration throw an error.</summary>
    void Fail(StreamHouseException error);
}

/// <summary>A position to commit.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The next offset to read.</param>
/// <param name="OnCommitted">Called when the offset is committed.</param>
internal readonly record struct OffsetToCommit(TopicPartition Partition, long Offset, Action<long> OnCommitted)
{
    public ByteString? TopicId { get; init; }

    public Rpc.V1.GroupOffset ToMessage() =>
        new() { Topic = Partition.Topic, TopicId = TopicId ?? ByteString.Empty, Partition = Partition.Partition, Offset = Offset, LeaderEpoch = -1 };
}
