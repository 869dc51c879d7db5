using StreamHouse.Client.Administration;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>
/// Reports what the whole fleet has done in the last minutes. The figures change every two seconds, and all callers share the servers' work. Calls
/// retry like those of <see cref="Admin"/>. All but <see cref="GetTopicRatesAsync"/> need the right to describe the cluster.
/// </summary>
public sealed class ClusterInsight
{
    private readonly RetryingCaller _caller;

    internal ClusterInsight(RetryingCaller caller) => _caller = caller;

    /// <summary>Returns traffic, latency, lag, health, servers and cost.</summary>
    /// <param name="minutes">The length of the history: 0 to 15.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<OverviewInfo> GetOverviewAsync(int minutes = 5, CancellationToken ct = default) => InsightConversions.ToOverview(
        await _caller.CallAsync(InsightService.GetOverview, new GetOverviewRequest { Minutes = minutes }, isRepeatable: true, ct).OffContext());

    /// <summary>Returns the health of the fleet, by check.</summary>
    public async Task<FleetHealthInfo> GetHealthAsync(CancellationToken ct = default) =>
        InsightConversions.ToHealth(await _caller.CallAsync(InsightService.GetHealth, new GetHealthRequest(), isRepeatable: true, ct).OffContext());

    /// <summary>
    /// Returns the traffic of topics in the last ten seconds, the busiest first. Leaves out topics without traffic, and those that the user may not
    /// describe.
    /// </summary>
    /// <param name="topics">The names of the topics. Null or empty for all.</param>
    /// <param name="limit">The most topics to return: 1 to 10,000.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<IReadOnlyList<TopicRateInfo>> GetTopicRatesAsync(
        IEnumerable<string>? topics = null, int limit = 1000, CancellationToken ct = default)
    {
        GetTopicRatesRequest request = new() { Topics = { topics ?? [] }, Limit = limit };
        GetTopicRatesResponse response = await _caller.CallAsync(InsightService.GetTopicRates, request, isRepeatable: true, ct).OffContext();
        return [.. response.Topics.Select(t => new TopicRateInfo(t.Topic, InsightConversions.ToTraffic(t.PerSecond)))];
    }

    /// <summary>Returns where the time of appends went.</summary>
    /// <param name="minutes">The length of the period: 1 to 15.</param>
    /// <param name="durability">Selects the appends that were acknowledged with this durability. Null for all.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<LatencyInfo> GetLatencyAsync(int minutes = 5, RecordDurability? durability = null, CancellationToken ct = default)
    {
        GetLatencyRequest request = new() { Minutes = minutes };
        if (durability is { } only)
        {
            request.Durability = (DurabilityReached)only;
        }
        return InsightConversions.ToLatency(await _caller.CallAsync(InsightService.GetLatency, request, isRepeatable: true, ct).OffContext());
    }

    /// <summary>Returns the latest joins, losses, drains, hand-overs and take-overs.</summary>
    /// <param name="limit">The most events to return: 1 to 500.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<TimelineInfo> GetTimelineAsync(int limit = 100, CancellationToken ct = default) => InsightConversions.ToTimeline(
        await _caller.CallAsync(InsightService.GetTimeline, new GetTimelineRequest { Limit = limit }, isRepeatable: true, ct).OffContext());

    /// <summary>Returns one page of what <see cref="IAdmin.ListAssignmentsAsync"/> lists.</summary>
    /// <param name="query">The filters and the page.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<LeasePage> ListLeasesAsync(LeaseQuery query, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        ListAssignmentsRequest request = new()
        {
            Topic = query.Topic ?? "", AgentId = query.Agent ?? "", State = (Rpc.V1.AssignmentState)query.State.GetValueOrDefault(),
            PageSize = query.Limit, PageToken = query.Page ?? "", Search = query.Search,
        };
        ListAssignmentsResponse page = await _caller.CallAsync(ClusterService.ListAssignments, request, isRepeatable: true, ct).OffContext();
        return new LeasePage(
            [.. page.Assignments.Select(ClusterConversions.ToAssignment)], page.NextPageToken.Length > 0 ? page.NextPageToken : null);
    }
}
