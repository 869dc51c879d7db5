using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Replicas;

/// <summary>Keeps a started node unready until it has caught up, so that a rolling restart waits for it. Thread-safe.</summary>
/// <remarks>
/// A node that has caught up once stays ready, and one of the live nodes is always ready. Nothing inside the cluster waits for readiness.
/// </remarks>
internal sealed class CatchUp(string name, Func<ClusterView> view)
{
    private volatile bool _isDone;

    /// <summary>Says what the node waits for. Null if it is ready.</summary>
    public string? Explain(NodesReport nodes)
    {
        // Without a leader the report is out of date, and the check of the metadata fails.
        if (_isDone || nodes.Leader is null)
        {
            return null;
        }
        StopCheck check = new(nodes, view());
        NodeReport? self = nodes.Nodes.LastOrDefault(n => n.Name == name && n.State != NodeState.Left);
        if ((self is null ? "The leader has not heard from it yet." : check.ExplainBacklog(self)) is not { } backlog)
        {
            _isDone = true;
            return null;
        }
        return nodes.Nodes.Any(n => n.IsLive && n.State != NodeState.Left && check.ExplainBacklog(n) is null) ? backlog : null;
    }
}
