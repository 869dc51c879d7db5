using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Replicas;

/// <summary>Keeps a started node unready until it has caught up, so that a rolling restart waits for it. Thread-safe.</summary>
/// <remarks>
/// A node that has caught up once stays ready, and one of the live nodes is always ready. Nothing inside the cluster waits for readiness.
/// </remarks>
internal sealed class CatchUp(string name, Func<ClusterView> readView, Func<Guid> incarnation)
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
        ClusterView view = readView();
        StopCheck check = new(nodes, view);

        // Until its session exists, the view can show the replicas of a former folder as in sync.
        NodeReport? self = nodes.Nodes.LastOrDefault(n => n.Name == name && n.State != NodeState.Left);
        if ((self is null || view.Find(incarnation()) is null ? "It has not joined yet." : check.ExplainBacklog(self)) is not { } backlog)
        {
            _isDone = true;
            return null;
        }
        return nodes.Nodes.Any(n => n != self && n.IsLive && n.State != NodeState.Left && check.ExplainBacklog(n) is null) ? backlog : null;
    }
}
