namespace StreamHouse.Contracts.Insight;

/// <summary>What producers have appended and consumers have read. Bytes are those of the batches as stored.</summary>
/// <param name="RecordsIn">Records appended.</param>
/// <param name="BytesIn">Bytes appended.</param>
/// <param name="RecordsOut">Records read.</param>
/// <param name="BytesOut">Bytes read.</param>
public readonly record struct Traffic(double RecordsIn, double BytesIn, double RecordsOut, double BytesOut)
{
    /// <summary>Adds each figure.</summary>
    public Traffic Add(in Traffic other) =>
        new(RecordsIn + other.RecordsIn, BytesIn + other.BytesIn, RecordsOut + other.RecordsOut, BytesOut + other.BytesOut);

    /// <summary>Divides each figure.</summary>
    public Traffic Divide(double by) => new(RecordsIn / by, BytesIn / by, RecordsOut / by, BytesOut / by);
}

/// <summary>The traffic of a topic.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="PerSecond">The mean of the last <see cref="ActivitySample.RecentSteps"/> steps.</param>
public sealed record TopicRate(string Topic, Traffic PerSecond)
{
    /// <summary>The most topics that one server reports.</summary>
    public const int CountMax = 10_000;

    /// <summary>Sorts topics by their bytes in both directions, the busiest first.</summary>
    public static IEnumerable<TopicRate> Rank(IEnumerable<TopicRate> rates) =>
        rates.OrderByDescending(r => r.PerSecond.BytesIn + r.PerSecond.BytesOut).ThenBy(r => r.Topic, StringComparer.Ordinal);
}

/// <summary>The records that a consumer group has not read yet.</summary>
/// <param name="Group">The group's name.</param>
/// <param name="Lag">The number of records.</param>
public sealed record LaggingGroup(string Group, long Lag)
{
    /// <summary>Adds up the parts of each group, and returns the groups with the largest lag. Leaves out groups without lag.</summary>
    public static IReadOnlyList<LaggingGroup> Rank(IEnumerable<LaggingGroup> parts, int limit) =>
    [
        .. parts.Where(p => p.Lag > 0).GroupBy(p => p.Group, (group, same) => new LaggingGroup(group, same.Sum(p => p.Lag)))
            .OrderByDescending(g => g.Lag).ThenBy(g => g.Group, StringComparer.Ordinal).Take(limit),
    ];
}
