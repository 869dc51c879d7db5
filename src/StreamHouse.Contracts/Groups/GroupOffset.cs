using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Groups;

/// <summary>One committed offset.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The next offset to read.</param>
/// <param name="LeaderEpoch">The leader epoch of the last record read, or -1 if unknown.</param>
/// <param name="Metadata">The client's own text, or null.</param>
/// <param name="CommittedAt">The time of the commit. For a transaction, the time at which it sent the offset.</param>
public sealed record GroupOffset(TopicPartition Partition, long Offset, int LeaderEpoch, string? Metadata, DateTimeOffset CommittedAt)
{
    /// <summary>Whether an unfinished transaction holds an offset for the partition. The committed offset does not expire meanwhile.</summary>
    public bool HasPending { get; init; }
}

/// <summary>The committed offset of a group in a partition.</summary>
public readonly record struct CommittedOffset(string Group, TopicPartition Partition, long Offset)
{
    /// <summary>Who has stored it.</summary>
    public OffsetOrigin Origin { get; init; }
}

/// <summary>Who has stored a group's offset. The numbers are stored.</summary>
public enum OffsetOrigin
{
    /// <summary>The group has committed it here. No link changes it.</summary>
    Local = 0,

    /// <summary>The link of a mirror, which replaces and deletes it as its source does.</summary>
    Copied = 1,

    /// <summary>A failback has kept it. The link replaces it, but never deletes it.</summary>
    Inherited = 2,
}
