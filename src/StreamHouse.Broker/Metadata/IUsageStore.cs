using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>Stores and reads how topics are used. Only metrics and reports depend on it.</summary>
public interface IUsageStore
{
    /// <summary>Adds a report to the current hour of the store's clock. A report that is repeated counts once.</summary>
    Task AddUsageAsync(UsageReport report, CancellationToken ct);

    /// <summary>Adds up the current hour and some hours before it. Deleted topics are listed if they were used in that time.</summary>
    /// <param name="agentGroup">The agent group of the topics. Null for all topics.</param>
    /// <param name="hours">The number of full hours.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<UsagePeriod> ReadUsageAsync(string? agentGroup, int hours, CancellationToken ct);

    /// <summary>Lists committed offsets in the partitions of one lease holder, the furthest behind first. Costs one statement.</summary>
    /// <returns>At most <paramref name="limit"/> offsets, and how many there are.</returns>
    Task<(IReadOnlyList<CommittedOffset> Offsets, long Total)> ListLaggingOffsetsAsync(Guid holder, int limit, CancellationToken ct);
}

/// <summary>Requests and traffic of a topic. Topics can share a request, so the counts have fractions.</summary>
/// <param name="Puts">Writes to the object store.</param>
/// <param name="Gets">Reads from the object store.</param>
/// <param name="CrossZoneBytes">Bytes of appends that crossed zones.</param>
public readonly record struct TopicUsage(double Puts, double Gets, long CrossZoneBytes)
{
    /// <summary>Returns the sum of both.</summary>
    public TopicUsage Add(TopicUsage other) => new(Puts + other.Puts, Gets + other.Gets, CrossZoneBytes + other.CrossZoneBytes);
}

/// <summary>What one process has counted since its last report.</summary>
/// <param name="Reporter">The process.</param>
/// <param name="Number">Rises with each new report of the process.</param>
/// <param name="Topics">The counts.</param>
public sealed record UsageReport(Guid Reporter, long Number, IReadOnlyDictionary<TopicId, TopicUsage> Topics);

/// <summary>The usage of topics in a period.</summary>
/// <param name="From">The start of the period. It is not before the store began to count.</param>
/// <param name="To">The time of the store's clock.</param>
/// <param name="Topics">Each topic's name and counts.</param>
public sealed record UsagePeriod(DateTimeOffset From, DateTimeOffset To, IReadOnlyList<(string Topic, TopicUsage Usage)> Topics);
