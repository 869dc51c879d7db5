namespace StreamHouse.Services.Inspection;

/// <summary>Where a reset moves offsets. The numbers are those of gRPC.</summary>
internal enum ResetTarget
{
    Earliest = 1,
    Latest,

    /// <summary>The first record at a time or later, in ms since 1970.</summary>
    Time,
    Offset,

    /// <summary>A number of offsets forward, or back if it is negative.</summary>
    Shift,
}

/// <summary>A topic, or some of its partitions.</summary>
internal sealed record ResetScope
{
    /// <summary>The topic.</summary>
    public required string Topic { get; init; }

    /// <summary>Its partitions. Missing or empty means all.</summary>
    public IReadOnlyList<int>? Partitions { get; init; }
}

/// <summary>What a reset would do.</summary>
/// <param name="Moves">The new offsets, by topic and partition.</param>
/// <param name="Unchanged">The selected partitions that have no committed offset to shift.</param>
/// <param name="ReadAgain">The sum over the moves.</param>
/// <param name="Skipped">The sum over the moves.</param>
internal sealed record ResetPlan(IReadOnlyList<OffsetMove> Moves, IReadOnlyList<Client.TopicPartition> Unchanged, long ReadAgain, long Skipped);

/// <summary>The change of one committed offset. A request needs only <c>topic</c>, <c>partition</c>, <c>from</c> and <c>to</c>.</summary>
internal sealed record OffsetMove
{
    /// <summary>The topic.</summary>
    public required string Topic { get; init; }

    /// <summary>The partition.</summary>
    public required int Partition { get; init; }

    /// <summary>The committed offset before the change. -1 stands for none.</summary>
    public required long From { get; init; }

    /// <summary>The committed offset after the change. -1 stands for none.</summary>
    public required long To { get; init; }

    /// <summary>The offsets that the group has passed and will read again.</summary>
    public long ReadAgain { get; init; }

    /// <summary>The offsets that the group has not read and will not read. Without a committed offset, it counts from the log start.</summary>
    public long Skipped { get; init; }

    /// <summary>The lag after the change.</summary>
    public long Lag { get; init; }

    /// <summary>Why the new offset differs from the requested one.</summary>
    public string? Note { get; init; }
}
