using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;
using ClusterEvent = StreamHouse.Contracts.Cluster.ClusterEvent;
using GroupName = StreamHouse.Contracts.Groups.GroupName;
using GroupSettings = StreamHouse.Contracts.Groups.GroupSettings;

namespace StreamHouse.FrontEnds.Grpc.Cluster;

/// <summary>Serves <c>streamhouse.v1.ClusterService</c>.</summary>
internal sealed class ClusterService(IBroker broker, IHostApplicationLifetime lifetime, INodeAdmin? nodes = null)
    : Rpc.V1.ClusterService.ClusterServiceBase
{
    public override async Task<DescribeClusterResponse> Describe(DescribeClusterRequest request, ServerCallContext context)
    {
        CheckedCluster cluster = new(broker, context.Caller());
        ClusterReport report = await cluster.DescribeAsync(context.CancellationToken);
        if (request.AddressesOnly)
        {
            IEnumerable<Agent> agents = report.Agents.Select(a => ClusterMessages.Of(a, led: []));
            return new DescribeClusterResponse { Agents = { agents.Select(a => new Agent { State = a.State, Addresses = { a.Addresses } }) } };
        }
        DescribeClusterResponse response = new() { Partitions = report.Partitions };
        AgentReport? one = request.AgentId.Length > 0 ? report.Require(request.AgentId) : null;
        response.Agents.AddRange(
            one is null ? report.Agents.Select(a => ClusterMessages.Of(a, led: [])) : [ClusterMessages.Of(one, cluster.ListLed(one))]);
        response.Leaderless.AddRange(report.Leaderless.Select(AnswerMessages.ToMessage));
        return response;
    }

    public override async Task<ListAssignmentsResponse> ListAssignments(ListAssignmentsRequest request, ServerCallContext context)
    {
        AssignmentQuery query = new(
            request.Topic.Length > 0 ? (await broker.RequireAsync(request.Topic)).Name : null, NullIfEmpty(request.AgentId),
            ClusterMessages.FilterOf(request.State), request.PageSize == 0 ? null : request.PageSize, NullIfEmpty(request.PageToken));
        AssignmentPage page =
            await new CheckedCluster(broker, context.Caller()).ListAssignmentsAsync(query, request.Search, context.CancellationToken);
        return new ListAssignmentsResponse
        {
            Assignments = { page.Assignments.Select(AnswerMessages.ToMessage) }, NextPageToken = page.NextPageToken ?? "",
        };
    }

    public override async Task Watch(WatchClusterRequest request, IServerStreamWriter<WatchClusterResponse> responseStream, ServerCallContext context)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        try
        {
            bool isFirst = true;
            await foreach (IReadOnlyList<ClusterEvent> events in broker.Cluster.Admin.WatchAsync(ending.Token))
            {
                context.Caller().DemandStill(RightTo.DescribeCluster);
                if (isFirst || events.Count > 0)
                {
                    await responseStream.WriteAsync(new WatchClusterResponse { Events = { events.Select(ClusterMessages.Of) } }, ending.Token);
                }
                isFirst = false;
            }
        }
        catch (OperationCanceledException) when (lifetime.ApplicationStopping.IsCancellationRequested)
        {
            throw new BrokerException(BrokerErrorCode.ShuttingDown, "The server is shutting down. Watch through another one.");
        }
    }

    public override async Task<DrainAgentResponse> DrainAgent(DrainAgentRequest request, ServerCallContext context)
    {
        await Changes(context).SetDrainingAsync(request.AgentId, !request.Undo, context.CancellationToken);
        return new DrainAgentResponse();
    }

    public override async Task<MovePartitionResponse> MovePartition(MovePartitionRequest request, ServerCallContext context)
    {
        PartitionName name = request.Partition ?? throw new BrokerException(BrokerErrorCode.InvalidRequest, "The request names no partition.");
        await Changes(context).MoveAsync(
            await broker.RequireAsync(name.Topic), name.Partition, NullIfEmpty(request.AgentId), context.CancellationToken);
        return new MovePartitionResponse();
    }

    public override async Task<RebalanceResponse> Rebalance(RebalanceRequest request, ServerCallContext context) =>
        new() { Moves = { (await Changes(context).RebalanceAsync(request.DryRun, context.CancellationToken)).Select(AnswerMessages.ToMessage) } };

    public override Task<ListSettingsResponse> ListSettings(ListSettingsRequest request, ServerCallContext context)
    {
        ListSettingsResponse response = new();
        foreach ((string name, string description) in ClusterSettings.Known)
        {
            ListSettingsResponse.Types.Setting setting = new() { Name = name, Description = description };
            if (broker.Cluster.Settings.Values.TryGetValue(name, out string? value))
            {
                setting.Value = value;
            }
            response.Settings.Add(setting);
        }
        return Task.FromResult(response);
    }

    public override async Task<ChangeSettingsResponse> ChangeSettings(ChangeSettingsRequest request, ServerCallContext context)
    {
        if (request.Group.Length > 0)
        {
            await Changes(context).ChangeGroupSettingsAsync(request.Group, ChangesOfGroup(request), context.CancellationToken);
            return new ChangeSettingsResponse();
        }
        await Changes(context).ChangeSettingsAsync(
            [
                .. request.Unset.Select(name => KeyValuePair.Create(name, (string?)null)),
                .. request.Set.Select(s => KeyValuePair.Create(s.Key, (string?)s.Value)),
            ],
            context.CancellationToken);
        return new ChangeSettingsResponse();
    }

    public override async Task<ListNodesResponse> ListNodes(ListNodesRequest request, ServerCallContext context) =>
        AnswerMessages.ToMessage(await new CheckedCluster(broker, context.Caller()).ListNodesAsync(nodes, context.CancellationToken));

    public override async Task<CheckNodesResponse> CheckNodes(CheckNodesRequest request, ServerCallContext context)
    {
        IReadOnlyList<Client.NodeCheck> checks =
            await new CheckedCluster(broker, context.Caller()).CheckNodesAsync(nodes, NullIfEmpty(request.Name), context.CancellationToken);
        return new CheckNodesResponse { Nodes = { checks.Select(AnswerMessages.ToMessage) } };
    }

    public override async Task<JoinNodeResponse> JoinNode(JoinNodeRequest request, ServerCallContext context)
    {
        await Changes(context).JoinNodeAsync(nodes, request.Name, context.CancellationToken);
        return new JoinNodeResponse();
    }

    public override async Task<LeaveNodeResponse> LeaveNode(LeaveNodeRequest request, ServerCallContext context)
    {
        await Changes(context).LeaveNodeAsync(nodes, request.Name, NullIfEmpty(request.Successor), request.Force, context.CancellationToken);
        return new LeaveNodeResponse();
    }

    // The other settings of groups concern only Kafka's protocols, whose front end checks them.
    private static Dictionary<string, string?> ChangesOfGroup(ChangeSettingsRequest request) =>
        !GroupName.IsValid(request.Group)
            ? throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The id of a group has 1 to {GroupName.LengthMax} characters.")
        : request is { Set.Count: 1, Unset.Count: 0 } && request.Set.TryGetValue(GroupSettings.UnorderedSplitsName, out string? value)
            && value is "true" or "false"
            ? new() { [GroupSettings.UnorderedSplitsName] = value == "true" ? value : null }
        : throw new BrokerException(
            BrokerErrorCode.InvalidConfig, $"For a group, this call can only set {GroupSettings.UnorderedSplitsName} to true or false.");

    private static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;

    private CheckedBroker Changes(ServerCallContext context) => new(broker, context.Caller());
}
