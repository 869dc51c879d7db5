using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Services.Security;

namespace StreamHouse.Services.Nodes;

/// <summary>Lists the nodes, and refuses requests about them on a server that has none.</summary>
internal static class RaftNodes
{
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>: the server is not part of a Raft cluster.</exception>
    public static INodeAdmin Require(INodeAdmin? nodes) => nodes ?? throw new BrokerException(
        BrokerErrorCode.InvalidRequest,
        "This server is not part of a Raft cluster (Mode=Cluster), so it has no nodes. 'streamctl agent list' shows its servers.");

    /// <summary>Lists the nodes. The progress of a leave includes the replicas that it waits for, which only the engine knows.</summary>
    public static async Task<NodesReport> ListAsync(IBroker broker, Caller caller, INodeAdmin? nodes, CancellationToken ct)
    {
        NodesReport report = await Require(nodes).ListAsync(ct);
        return report with
        {
            Nodes =
            [
                .. report.Nodes.Select(n => n.State == NodeState.Leaving && broker.Cluster.ExplainLeave(n.Name) is { } replicas
                    ? n with { Progress = $"{n.Progress} {new CheckedCluster(broker, caller).Conceal(replicas)}" } : n),
            ],
        };
    }
}
