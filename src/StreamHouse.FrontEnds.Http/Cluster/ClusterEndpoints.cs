using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Cluster;

/// <summary>Shows and changes which servers lead which partitions.</summary>
internal static class ClusterEndpoints
{
    private const string Json = "application/json";

    public static void MapCluster(this RouteGroupBuilder api)
    {
        api.MapGet("/cluster", DescribeAsync).Needs(RightTo.DescribeCluster)
            .WithSummary("Describes the servers, and the partitions without a leader.").Produces<ClusterDetails>();
        api.MapGet("/cluster/agents", ListAgentsAsync).Needs(RightTo.DescribeCluster)
            .WithSummary("Lists the servers.").Produces<AgentList>();
        api.MapGet("/cluster/agents/{agent}", DescribeAgentAsync).Needs(RightTo.DescribeCluster)
            .WithSummary("Describes a server and what it leads.").Produces<AgentDetails>();
        api.MapPut("/cluster/agents/{agent}/drain", (string agent, HttpContext context) => DrainAsync(agent, true, context)).Needs(RightTo.DrainAgent)
            .WithSummary("Tells a server to hand its work to others. Does not wait for that.").Produces(StatusCodes.Status204NoContent);
        api.MapDelete("/cluster/agents/{agent}/drain", (string agent, HttpContext context) => DrainAsync(agent, false, context))
            .Needs(RightTo.DrainAgent)
            .WithSummary("Lets a drained server work again.").Produces(StatusCodes.Status204NoContent);
        api.MapGet("/cluster/assignments", ListAssignmentsAsync).Needs(RightTo.DescribeCluster)
            .WithSummary("Lists partitions with their leaders and states.")
            .Produces<AssignmentList>();
        api.MapPut("/cluster/assignments/{topic}/{partition}/pin", PinAsync).Needs(RightTo.MovePartitions)
            .WithSummary("Moves a partition to an agent, and keeps it there. Responds when the agent leads it.")
            .Accepts<MovePartition>(Json).Produces(StatusCodes.Status204NoContent);
        api.MapDelete("/cluster/assignments/{topic}/{partition}/pin", UnpinAsync).Needs(RightTo.MovePartitions)
            .WithSummary("Lets the cluster choose the leader again.")
            .Produces(StatusCodes.Status204NoContent);
        api.MapPost("/cluster/rebalance", RebalanceAsync).Needs(RightTo.MovePartitions)
            .WithSummary("Removes all pins, or only lists what would move.")
            .Accepts<Rebalance>(Json).Produces<RebalancePlan>();
        api.MapGet("/cluster/settings", ListSettings).Needs(RightTo.DescribeClusterSettings)
            .WithSummary("Lists the settings of the whole cluster.").Produces<SharedSettings>();
        api.MapPatch("/cluster/settings", ChangeSettingsAsync).Needs(RightTo.AlterClusterSettings)
            .WithSummary("Changes settings of the whole cluster. Null removes a setting.")
            .Accepts<SharedSettings>(Json).Produces(StatusCodes.Status204NoContent);
        ClusterEventsEndpoint.Map(api);
        NodeEndpoints.Map(api);
        ReplicaEndpoints.Map(api);
    }

    private static async Task<IResult> DescribeAsync(HttpContext context, IBroker broker, CancellationToken ct)
    {
        ClusterReport report = await new CheckedCluster(broker, context.Caller()).DescribeAsync(ct);
        ClusterDetails details = new(
            broker.Server.Status.ClusterId, [.. report.Agents.Select(AgentDetails.Of)], report.Partitions, report.Leaderless);
        return ApiJson.Answer(details);
    }

    private static async Task<IResult> ListAgentsAsync(IBroker broker, CancellationToken ct) =>
        ApiJson.Answer(new AgentList([.. (await broker.Cluster.Admin.DescribeAsync(ct)).Agents.Select(AgentDetails.Of)]));

    private static async Task<IResult> DescribeAgentAsync(string agent, HttpContext context, IBroker broker, CancellationToken ct)
    {
        AgentReport report = (await broker.Cluster.Admin.DescribeAsync(ct)).Require(agent);
        return ApiJson.Answer(AgentDetails.Of(report) with { Led = [.. new CheckedCluster(broker, context.Caller()).ListLed(report)] });
    }

    private static async Task<IResult> DrainAsync(string agent, bool draining, HttpContext context)
    {
        await context.Changes().SetDrainingAsync(agent, draining, context.RequestAborted);
        return Results.NoContent();
    }

    private static async Task<IResult> ListAssignmentsAsync(
        string? topic, string? agent, string? state, int? limit, string? page, HttpContext context, IBroker broker, CancellationToken ct)
    {
        AssignmentQuery query = new(topic is null ? null : broker.RequireTopic(topic).Name, agent, StateOf(state), limit, page);
        AssignmentPage found = await new CheckedCluster(broker, context.Caller()).ListAssignmentsAsync(query, search: "", ct);
        AssignmentList list = new([.. found.Assignments.Select(AssignmentDetails.Of)], found.NextPageToken);
        return ApiJson.Answer(list);
    }

    private static async Task<IResult> PinAsync(string topic, int partition, HttpContext context, IBroker broker)
    {
        MovePartition move = await JsonBody.ReadAsync<MovePartition>(context);
        await context.Changes().MoveAsync(broker.RequireTopicWith(topic, partition), partition, move.Agent, context.RequestAborted);
        return Results.NoContent();
    }

    private static async Task<IResult> UnpinAsync(string topic, int partition, HttpContext context, IBroker broker)
    {
        await context.Changes().MoveAsync(broker.RequireTopicWith(topic, partition), partition, null, context.RequestAborted);
        return Results.NoContent();
    }

    private static async Task<IResult> RebalanceAsync(HttpContext context, CancellationToken ct)
    {
        Rebalance request = await JsonBody.ReadAsync<Rebalance>(context);
        IReadOnlyList<PartitionMove> moves = await context.Changes().RebalanceAsync(request.DryRun, ct);
        return ApiJson.Answer(new RebalancePlan(!request.DryRun, moves));
    }

    private static IResult ListSettings(IBroker broker)
    {
        SharedSettings list = new() { Settings = [] };
        foreach ((string name, _) in ClusterSettings.Known)
        {
            list.Settings[name] = broker.Cluster.Settings.Values.GetValueOrDefault(name);
        }
        return ApiJson.Answer(list);
    }

    private static async Task<IResult> ChangeSettingsAsync(HttpContext context, CancellationToken ct)
    {
        SharedSettings changes = await JsonBody.ReadAsync<SharedSettings>(context);
        await context.Changes().ChangeSettingsAsync(changes.Settings, ct);
        return Results.NoContent();
    }

    private static AssignmentState? StateOf(string? state) => state switch
    {
        null => null,
        "active" => AssignmentState.Active,
        "moving" => AssignmentState.Moving,
        "offline" => AssignmentState.Offline,
        _ => throw Arguments.Invalid($"'state' is '{state}'. It must be active, moving or offline."),
    };
}
