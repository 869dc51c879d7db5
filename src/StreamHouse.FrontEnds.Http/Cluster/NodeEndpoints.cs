using StreamHouse.Client;
using StreamHouse.Client.Administration;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Cluster;

/// <summary>Shows and removes the nodes of a Raft cluster.</summary>
internal static class NodeEndpoints
{
    private const int WaitMsMax = 60_000;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    public static void Map(RouteGroupBuilder api)
    {
        api.MapGet("/cluster/nodes", ListAsync).Needs(RightTo.DescribeNodes)
            .WithSummary("Lists the nodes of a Raft cluster, also while it has no leader.").Produces<NodesInfo>();
        api.MapGet("/cluster/nodes/{node}/check", CheckAsync).Needs(RightTo.DescribeNodes)
            .WithSummary("Says whether a node may stop, or be wiped, now. 'waitMs' waits for 'mayWipe', or with 'restart' for 'mayStop'.")
            .Produces<NodeCheck>();
        api.MapPut("/cluster/nodes/{node}/leave", LeaveAsync).Needs(RightTo.ChangeNodes)
            .WithSummary("Begins to move a node's work to a successor, or to any other nodes. Does not wait for that.")
            .Produces(StatusCodes.Status204NoContent);
        api.MapDelete("/cluster/nodes/{node}/leave", JoinAsync).Needs(RightTo.ChangeNodes)
            .WithSummary("Ends a leave, so that the node stays in the cluster.").Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> ListAsync(HttpContext context, IBroker broker, CancellationToken ct) =>
        ApiJson.Answer(NodeConversions.ToNodes(
            AnswerMessages.ToMessage(await new CheckedCluster(broker, context.Caller()).ListNodesAsync(NodesOf(context), ct))));

    private static async Task<IResult> CheckAsync(string node, int? waitMs, bool? restart, HttpContext context, IBroker broker, CancellationToken ct)
    {
        if (waitMs is < 0 or > WaitMsMax)
        {
            throw Arguments.Invalid($"'waitMs' is {waitMs}. It must be from 0 to {WaitMsMax}.");
        }
        TimeProvider clock = context.RequestServices.GetRequiredService<TimeProvider>();
        CancellationToken stopping = context.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        for (long began = clock.GetTimestamp(); ; await Task.Delay(CheckInterval, clock, ct))
        {
            NodeCheck verdict = (await new CheckedCluster(broker, context.Caller()).CheckNodesAsync(NodesOf(context), node, ct))[0];
            if ((restart == true ? verdict.MayStop : verdict.MayWipe) || stopping.IsCancellationRequested
                || clock.GetElapsedTime(began).TotalMilliseconds >= (waitMs ?? 0))
            {
                return ApiJson.Answer(verdict);
            }
        }
    }

    private static async Task<IResult> LeaveAsync(string node, string? successor, bool? force, HttpContext context)
    {
        // An unset variable in a script must not turn a replacement into a plain leave.
        if (successor is "")
        {
            throw Arguments.Invalid("'successor' is empty. Name a node, or leave the parameter out.");
        }
        await context.Changes().LeaveNodeAsync(NodesOf(context), node, successor, force ?? false, context.RequestAborted);
        return Results.NoContent();
    }

    private static async Task<IResult> JoinAsync(string node, HttpContext context)
    {
        await context.Changes().JoinNodeAsync(NodesOf(context), node, context.RequestAborted);
        return Results.NoContent();
    }

    private static INodeAdmin? NodesOf(HttpContext context) => context.RequestServices.GetService<INodeAdmin>();
}
