namespace StreamHouse.Client;

/// <summary>Where to start reading a partition.</summary>
public readonly record struct ConsumerStart
{
    private ConsumerStart(StartKind kind, long value = 0) => (Kind, Value) = (kind, value);

    internal enum StartKind
    {
        Earliest,
        Latest,
        Offset,
        Time,
        Committed,
    }

    /// <summary>Start at the first record.</summary>
    public static ConsumerStart Earliest { get; } = new(StartKind.Earliest);

    /// <summary>Start after the last record.</summary>
    public static ConsumerStart Latest { get; } = new(StartKind.Latest);

    /// <summary>Start at the committed offset of <see cref="ConsumerOptions.Group"/>, or as <see cref="ConsumerOptions.OffsetReset"/> says.</summary>
    public static ConsumerStart Committed { get; } = new(StartKind.Committed);

    /// <summary>Like <see cref="Committed"/>, for a partition that is newer than the consumer. Its end would skip records.</summary>
    internal static ConsumerStart CommittedOfAdded { get; } = new(StartKind.Committed, 1);

    internal StartKind Kind { get; }

    internal long Value { get; }

    /// <summary>Start at an offset, 0 or above.</summary>
    public static ConsumerStart At(long offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        return new ConsumerStart(StartKind.Offset, offset);
    }

    /// <summary>Start at the first record with a timestamp at or after <paramref name="time"/>, or after the last record if there is none.</summary>
    public static ConsumerStart At(DateTimeOffset time) => new(StartKind.Time, time.ToUnixTimeMilliseconds());
}
