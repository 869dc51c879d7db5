namespace StreamHouse.Contracts.Diagnostics;

/// <summary>What the topics of an agent group cost, on all its servers together.</summary>
/// <param name="From">The start of the period in which requests and traffic were counted.</param>
/// <param name="To">The end of that period.</param>
/// <param name="Currency">The currency of all amounts.</param>
/// <param name="Topics">The topics, the most expensive first.</param>
public sealed record CostReport(DateTimeOffset From, DateTimeOffset To, string Currency, IReadOnlyList<TopicCost> Topics)
{
    /// <summary>The period of a report unless the caller names one, in hours.</summary>
    public const int HoursDefault = 24;

    /// <summary>The longest period, in hours. Older counts are removed.</summary>
    public const int HoursMax = 31 * 24;

    /// <summary>What all topics cost in 30 days.</summary>
    public double MonthlyTotal => Topics.Sum(t => t.Monthly.Total);

    /// <summary>Returns the report of one topic. Null keeps all topics.</summary>
    public CostReport Only(string? topic) => topic is null ? this : this with { Topics = [.. Topics.Where(t => t.Topic == topic)] };
}

/// <summary>What a topic has used in a period, and what that costs.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Puts">Writes to the object store. Topics share an object's PUTs in proportion to their bytes.</param>
/// <param name="Gets">Reads from the object store.</param>
/// <param name="StoredBytes">The bytes that the topic has in objects now.</param>
/// <param name="CrossZoneBytes">Bytes of appends that crossed zones.</param>
/// <param name="Monthly">The cost of 30 days at this period's rate.</param>
public sealed record TopicCost(string Topic, double Puts, double Gets, long StoredBytes, long CrossZoneBytes, MonthlyCost Monthly);

/// <summary>The cost of 30 days.</summary>
/// <param name="Puts">The cost of writing objects.</param>
/// <param name="Gets">The cost of reading objects.</param>
/// <param name="Storage">The cost of keeping objects.</param>
/// <param name="CrossZone">The cost of traffic between zones.</param>
public sealed record MonthlyCost(double Puts, double Gets, double Storage, double CrossZone)
{
    /// <summary>The sum of the parts.</summary>
    public double Total => Puts + Gets + Storage + CrossZone;
}
