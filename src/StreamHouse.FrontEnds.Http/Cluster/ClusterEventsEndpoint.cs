using System.Text.Json;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.FrontEnds.Http.Events;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Cluster;

/// <summary><c>GET /v1/cluster/events</c>: follows the servers of the cluster with server-sent events.</summary>
internal sealed class ClusterEventsEndpoint(
    IBroker broker, HttpApiOptions options, EventStreams streams, IHostApplicationLifetime lifetime, TimeProvider clock)
{
    public static void Map(RouteGroupBuilder api) =>
        api.MapGet("/cluster/events", (HttpContext context, ClusterEventsEndpoint endpoint) => endpoint.FollowAsync(context))
            .Needs(RightTo.DescribeCluster)
            .WithSummary("Sends all servers, then their joins, losses and changes of health, as server-sent events.")
            .Produces<AgentEvent>(StatusCodes.Status200OK, "text/event-stream");

    private static string Format(ClusterEvent change)
    {
        AgentEvent data = new(change.Kind.ToString().ToLowerInvariant(), change.Time.UtcDateTime, AgentDetails.Of(change.Agent));
        return $"data: {JsonSerializer.Serialize(data, ApiJson.Options)}\n\n";
    }

    private async Task FollowAsync(HttpContext context)
    {
        using EventStreams.Place place = streams.Enter();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);
        context.Response.BeginStream("text/event-stream");
        try
        {
            long sentAt = clock.GetTimestamp();
            await foreach (IReadOnlyList<ClusterEvent> events in broker.Cluster.Admin.WatchAsync(ending.Token))
            {
                if (context.Caller().HasEnded || !context.Caller().Check(RightTo.DescribeCluster))
                {
                    return;
                }
                if (events.Count > 0 || clock.GetElapsedTime(sentAt) >= options.EventHeartbeatInterval)
                {
                    await context.Response.WriteAsync(events.Count > 0 ? string.Concat(events.Select(Format)) : ": heartbeat\n\n", ending.Token);
                    sentAt = clock.GetTimestamp();
                }
            }
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The client disconnected or the server is stopping. The client's next stream begins with all servers again.
        }
    }
}
