using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.FrontEnds.Http.Answers;
using StreamHouse.FrontEnds.Http.Problems;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Health;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Status;

/// <summary>Response of <c>GET /v1/status</c>.</summary>
/// <param name="Version">Version of StreamHouse.</param>
/// <param name="ClusterId">Id of the cluster.</param>
/// <param name="Incarnation">Id of this run of the process.</param>
/// <param name="Topics">Number of topics, without deleted ones.</param>
/// <param name="Partitions">Number of partitions that this server leads.</param>
/// <param name="TailBytes">Memory of records that are not yet in objects, in bytes.</param>
/// <param name="TailBytesMax">Limit of <paramref name="TailBytes"/>. Above it, producers wait.</param>
/// <param name="NodeLogBytes">Size of the node log's files in use, in bytes.</param>
/// <param name="ObjectStore">Folder or bucket of the objects.</param>
internal sealed record ServerStatus(
    string Version, Guid ClusterId, Guid Incarnation, int Topics, int Partitions, long TailBytes, long TailBytesMax, long NodeLogBytes,
    string ObjectStore);

/// <summary>Status, health and metrics.</summary>
internal static class StatusEndpoints
{
    public static void MapStatus(this RouteGroupBuilder api) =>
        api.MapGet("/status", Describe).Needs(RightTo.Monitor)
            .WithSummary("Version, size and memory of the server.").Produces<ServerStatus>();

    public static void MapHealth(this RouteGroupBuilder root)
    {
        root.MapGet("/health/live", () => Live()).WithMetadata(new WithoutLogin())
            .WithSummary("Checks that the process responds.").Produces<Health>();
        root.MapGet("/health/ready", CheckAsync).WithMetadata(new WithoutLogin())
            .WithSummary("Checks the metadata store and the object store, at most once a second.").Produces<Health>();
        root.MapGet("/metrics", Metrics).Needs(RightTo.Monitor)
            .WithSummary("Metrics in Prometheus' text format.")
            .Produces<string>(StatusCodes.Status200OK, "text/plain");
    }

    /// <summary>The response of <c>/health/live</c>.</summary>
    public static IResult Live() => ApiJson.Answer(new Health("live"));

    private static IResult Describe(IBroker broker)
    {
        BrokerStatus status = broker.Server.Status;
        return ApiJson.Answer(
            new ServerStatus(
                ServerIdentity.Version, status.ClusterId, broker.Server.Incarnation, status.Topics, status.Partitions, status.TailBytes, status.TailBytesMax,
                status.NodeLogBytes, status.ObjectStore));
    }

    private static Task CheckAsync(HttpContext context, ReadinessProbe probe, AccessControl access) =>
        WriteReadinessAsync(context, probe, withDetails: !access.HasLogins);

    /// <summary>Writes the response of <c>/health/ready</c>. See <see cref="StoreStatus.Of"/> for the details.</summary>
    public static async Task WriteReadinessAsync(HttpContext context, ReadinessProbe probe, bool withDetails)
    {
        HealthReport report = await probe.CheckAsync().WaitAsync(context.RequestAborted);
        IReadOnlyList<StoreStatus> checks = StoreStatus.Of(report, withDetails);
        if (report.WantsClients)
        {
            Health health = new(report.State == HealthState.Ready ? "ready" : "degraded", checks);
            await context.Response.WriteAsJsonAsync(health, ApiJson.Options, contentType: null, context.RequestAborted);
            return;
        }
        string detail = string.Join(' ', checks.Where(c => c.Detail is not null).Select(Explain));
        BrokerErrorCode code = checks.FirstOrDefault(c => c.Detail is not null)?.Name switch
        {
            HealthCheck.Agents or HealthCheck.CatchUp => BrokerErrorCode.NotLeader,
            HealthCheck.Drain => BrokerErrorCode.ShuttingDown,
            _ => BrokerErrorCode.StorageFailed,
        };
        Problem problem = Problem.Of(context, StatusCodes.Status503ServiceUnavailable, code, detail);
        await (problem with { Type = "urn:streamhouse:problem:not-ready", Title = "Not ready", Checks = checks }).WriteAsync(context);
    }

    private static string Explain(StoreStatus check) =>
        $"{check.Name} fails{(check.SecondsSinceSuccess is { } seconds ? $", {seconds} s after its last success" : "")}: {check.Detail}";

    private static IResult Metrics(MetricsCollector collector) =>
        Results.Text(PrometheusWriter.Write(collector.Collect()), PrometheusWriter.ContentType);
}
