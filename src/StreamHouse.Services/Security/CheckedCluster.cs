using System.Text.RegularExpressions;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Services.Nodes;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Security;

/// <summary>Shows the cluster to a caller without the names of the topics that it may not describe. Counts include those topics.</summary>
internal sealed partial class CheckedCluster(IBroker broker, Caller caller)
{
    public bool MaySee(string topic) => caller.May(Right.DescribeTopic, topic);

    /// <summary>Returns a test for the topics that the caller may see, and that a search finds. A topic's whole name finds only that topic.</summary>
    /// <param name="search">Text in the names, in upper or lower case. The empty one finds all.</param>
    public Predicate<string> Select(string search = "") => broker.Topics.Find(search) is not null && MaySee(search)
        ? topic => topic == search
        : topic => topic.Contains(search, StringComparison.OrdinalIgnoreCase) && MaySee(topic);

    public async Task<ClusterReport> DescribeAsync(CancellationToken ct)
    {
        ClusterReport report = await broker.Cluster.Admin.DescribeAsync(ct);
        return report with { Leaderless = [.. report.Leaderless.Where(leaderless => MaySee(leaderless.Partition.Topic))] };
    }

    public IEnumerable<TopicPartition> ListLed(AgentReport agent) => agent.Partitions.Where(partition => MaySee(partition.Topic));

    public Task<AssignmentPage> ListAssignmentsAsync(AssignmentQuery query, string search, CancellationToken ct) =>
        broker.Cluster.Admin.ListAssignmentsAsync(query with { Selects = Select(search) }, ct);

    /// <summary>Lists the nodes. The progress of a leave includes the replicas that it waits for, which only the engine knows.</summary>
    public async Task<NodesReport> ListNodesAsync(INodeAdmin? nodes, CancellationToken ct)
    {
        NodesReport report = await RaftNodes.Require(nodes).ListAsync(ct);
        return report with
        {
            Nodes =
            [
                .. report.Nodes.Select(n => n.State == Contracts.Cluster.NodeState.Leaving && broker.Cluster.ExplainLeave(n.Name) is { } replicas
                    ? n with { Progress = $"{n.Progress} {Conceal(replicas)}" } : n),
            ],
        };
    }

    public async Task<IReadOnlyList<NodeCheck>> CheckNodesAsync(INodeAdmin? nodes, string? name, CancellationToken ct) =>
    [
        .. (await broker.Cluster.CheckNodesAsync(nodes, name, ct))
            .Select(check => check with { Obstacles = [.. check.Obstacles.Select(obstacle => obstacle with { Detail = Conceal(obstacle.Detail) })] }),
    ];

    /// <summary>Replaces the names of hidden partitions in a message.</summary>
    public string Conceal(string message) => PartitionName().Replace(
        message, name => broker.Topics.Find(name.Groups[1].Value) is { } topic && !MaySee(topic.Name) ? "a hidden partition" : name.Value);

    [GeneratedRegex(@"(?<![\w.-])([\w.-]+)/\d+")]
    private static partial Regex PartitionName();
}
