using Target = StreamHouse.Rpc.V1.PreviewResetRequest.Types.Target;

namespace StreamHouse.Client;

/// <summary>Where a reset moves a group's offsets. A position outside a partition's log becomes its start or its end.</summary>
public sealed record ResetPosition
{
    private ResetPosition(Target kind, long value) => (Kind, Value) = (kind, value);

    /// <summary>The first record.</summary>
    public static ResetPosition Earliest { get; } = new(Target.Earliest, 0);

    /// <summary>The end, so that the group reads only new records.</summary>
    public static ResetPosition Latest { get; } = new(Target.Latest, 0);

    internal Target Kind { get; }

    internal long Value { get; }

    /// <summary>The first record at this time or later.</summary>
    public static ResetPosition At(DateTimeOffset time) => new(Target.Time, time.ToUnixTimeMilliseconds());

    /// <summary>This offset in each partition.</summary>
    public static ResetPosition At(long offset) => new(Target.Offset, offset);

    /// <summary>This many offsets after the committed one, or before it if the number is negative.</summary>
    public static ResetPosition Shift(long offsets) => new(Target.Shift, offsets);
}

/// <summary>A topic, or some of its partitions.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partitions">Its partitions. Null or empty means all.</param>
public sealed record ResetSelection(string Topic, IReadOnlyList<int>? Partitions = null);

/// <summary>The preview of a reset. Keep it to undo the reset.</summary>
/// <param name="Group">The group.</param>
/// <param name="Moves">The new offsets, by topic and partition.</param>
/// <param name="Unchanged">The selected partitions that have no committed offset to shift.</param>
public sealed record GroupReset(string Group, IReadOnlyList<OffsetChange> Moves, IReadOnlyList<TopicPartition> Unchanged)
{
    /// <summary>The offsets that the group has passed and will read again, in all partitions.</summary>
    public long ReadAgain => Moves.Sum(move => move.ReadAgain);

    /// <summary>The offsets that the group has not read and will not read, in all partitions.</summary>
    public long Skipped => Moves.Sum(move => move.Skipped);
}

/// <summary>The change of one committed offset.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">The committed offset, or null.</param>
/// <param name="To">The new offset.</param>
/// <param name="ReadAgain">The offsets that the group has passed and will read again.</param>
/// <param name="Skipped">The offsets that it has not read and will not read. Without a committed offset, it counts from the log start.</param>
/// <param name="Lag">The lag after the change.</param>
/// <param name="Note">Why the new offset differs from the requested one, or null.</param>
public sealed record OffsetChange(TopicPartition Partition, long? From, long To, long ReadAgain, long Skipped, long Lag, string? Note);
