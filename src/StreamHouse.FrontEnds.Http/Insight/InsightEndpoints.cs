using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Insight;

/// <summary>Reports the last minutes of the whole fleet, as documents and as server-sent events.</summary>
internal static class InsightEndpoints
{
    private const string EventStream = "text/event-stream";

    private static InsightJson Json => InsightJson.Readable;

    public static void MapInsight(this RouteGroupBuilder api)
    {
        api.MapGet("/overview", ReadOverviewAsync).Needs(RightTo.Monitor)
            .WithSummary("Traffic, latency and lag of the last 'minutes', with health, servers and cost per day.").Produces<Overview>();
        api.MapGet("/overview/events", FollowOverviewAsync).Needs(RightTo.Monitor)
            .WithSummary("Sends the overview every two seconds. After the first event, the history has only the new points.")
            .Produces<Overview>(StatusCodes.Status200OK, EventStream);
        api.MapGet("/health", ReadHealthAsync).Needs(RightTo.Monitor)
            .WithSummary("The health of the whole fleet, by check.").Produces<FleetHealth>();
        api.MapGet("/rates", ReadRatesAsync).NeedsLogin()
            .WithSummary("Records and bytes per second of the busiest topics, or of those in the comma-separated 'topics'.").Produces<TopicRates>();
        api.MapGet("/rates/events", FollowRatesAsync).NeedsLogin()
            .WithSummary("Sends the rates of the topics whenever they change.").Produces<TopicRates>(StatusCodes.Status200OK, EventStream);
        api.MapGet("/latency", ReadLatencyAsync).Needs(RightTo.Monitor)
            .WithSummary("Where the time of appends went in the last 'minutes', by percentile, with the slowest appends.").Produces<LatencyReport>();
        api.MapGet("/latency/events", FollowLatencyAsync).Needs(RightTo.Monitor)
            .WithSummary("Sends the latency every two seconds. After the first event, the history has only the new points.")
            .Produces<LatencyReport>(StatusCodes.Status200OK, EventStream);
        api.MapGet("/cluster/timeline", ReadTimelineAsync).Needs(RightTo.Monitor)
            .WithSummary("The latest joins, losses, drains, hand-overs and take-overs.").Produces<ClusterTimeline>();
        api.MapGet("/cluster/timeline/events", FollowTimelineAsync).Needs(RightTo.Monitor)
            .WithSummary("Sends the timeline whenever it changes.").Produces<ClusterTimeline>(StatusCodes.Status200OK, EventStream);
    }

    private static async Task<IResult> ReadOverviewAsync(int? minutes, HttpContext context, FleetInsight insight) =>
        Results.Json(await insight.ReadOverviewAsync(context.Caller(), minutes, context.RequestAborted), Json.Overview);

    private static Task FollowOverviewAsync(int? minutes, HttpContext context, FleetInsight insight, ReportStreams streams)
    {
        DateTime sent = DateTime.MinValue;
        return streams.FollowAsync(context, RightTo.Monitor, ReadAsync, Json.Overview);

        async Task<Overview> ReadAsync(CancellationToken ct)
        {
            Overview overview = await insight.ReadOverviewAsync(context.Caller(), minutes, ct);
            return overview with { History = TakeNew(overview.History, p => p.Time, ref sent) };
        }
    }

    private static async Task<IResult> ReadHealthAsync(HttpContext context, FleetInsight insight) =>
        Results.Json(await insight.ReadHealthAsync(context.Caller(), context.RequestAborted), Json.FleetHealth);

    private static async Task<IResult> ReadRatesAsync(string? topics, int? limit, HttpContext context, FleetInsight insight) =>
        Results.Json(await insight.ReadTopicRatesAsync(context.Caller(), NamesOf(topics), limit, context.RequestAborted), Json.TopicRates);

    private static Task FollowRatesAsync(string? topics, int? limit, HttpContext context, FleetInsight insight, ReportStreams streams) =>
        streams.FollowAsync(context, null, ct => insight.ReadTopicRatesAsync(context.Caller(), NamesOf(topics), limit, ct), Json.TopicRates);

    private static async Task<IResult> ReadLatencyAsync(int? minutes, string? durability, HttpContext context, FleetInsight insight) =>
        Results.Json(await insight.ReadLatencyAsync(context.Caller(), minutes, DurabilityOf(durability), context.RequestAborted), Json.LatencyReport);

    private static Task FollowLatencyAsync(int? minutes, string? durability, HttpContext context, FleetInsight insight, ReportStreams streams)
    {
        DateTime sent = DateTime.MinValue;
        return streams.FollowAsync(context, RightTo.Monitor, ReadAsync, Json.LatencyReport);

        async Task<LatencyReport> ReadAsync(CancellationToken ct)
        {
            LatencyReport report = await insight.ReadLatencyAsync(context.Caller(), minutes, DurabilityOf(durability), ct);
            return report with { History = TakeNew(report.History, p => p.Time, ref sent) };
        }
    }

    private static async Task<IResult> ReadTimelineAsync(int? limit, HttpContext context, FleetInsight insight) =>
        Results.Json(await TimelineOfAsync(insight, context, limit, context.RequestAborted), Json.ClusterTimeline);

    private static Task FollowTimelineAsync(int? limit, HttpContext context, FleetInsight insight, ReportStreams streams) =>
        streams.FollowAsync(context, RightTo.Monitor, ct => TimelineOfAsync(insight, context, limit, ct), Json.ClusterTimeline);

    private static async Task<ClusterTimeline> TimelineOfAsync(FleetInsight insight, HttpContext context, int? limit, CancellationToken ct)
    {
        (DateTimeOffset since, IReadOnlyList<TimelineEvent> events) = await insight.ReadTimelineAsync(context.Caller(), limit, ct);
        return new ClusterTimeline(
            since.UtcDateTime, [.. events.Select(e => new ClusterChange(e.Time.UtcDateTime, e.Kind, e.Agent, e.From, e.Partitions, e.Examples))]);
    }

    private static List<T> TakeNew<T>(IReadOnlyList<T> points, Func<T, DateTime> timeOf, ref DateTime sent)
    {
        DateTime after = sent;
        sent = points.Count > 0 ? timeOf(points[^1]) : sent;
        return [.. points.Where(p => timeOf(p) > after)];
    }

    private static string[] NamesOf(string? topics) => topics?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static AckDurability? DurabilityOf(string? durability) => durability switch
    {
        null => null,
        "eventual" => AckDurability.Eventual,
        "local" => AckDurability.Local,
        "quorum" => AckDurability.Quorum,
        "object" => AckDurability.Object,
        _ => throw Arguments.Invalid($"'durability' is '{durability}'. It must be eventual, local, quorum or object."),
    };
}
