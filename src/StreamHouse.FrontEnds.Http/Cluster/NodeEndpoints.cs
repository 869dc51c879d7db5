using StreamHouse.Contracts.Cluster;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Nodes;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Http.Cluster;

/// <summary>Shows and removes the nodes of a Raft cluster.</summary>
internal static class NodeEndpoints
{
    public static void Map(RouteGroupBuilder api)
    {
        api.MapGet("/cluster/nodes", ListAsync).Needs(Right.DescribeCluster)
            .WithSummary("Lists the nodes of a Raft cluster, also while it has no leader.").Produces<NodeList>();
        api.MapPut("/cluster/nodes/{node}/leave", LeaveAsync).Needs(Right.AlterCluster)
            .WithSummary("Begins to move a node's work to a successor, or to any other nodes. Does not wait for that.")
            .Produces(StatusCodes.Status204NoContent);
        api.MapDelete("/cluster/nodes/{node}/leave", JoinAsync).Needs(Right.AlterCluster)
            .WithSummary("Ends a leave, so that the node stays in the cluster.").Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> ListAsync(HttpContext context, CancellationToken ct) =>
        Results.Json(NodeList.Of(await RaftNodes.Require(NodesOf(context)).ListAsync(ct)), ApiJson.Context.NodeList);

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
