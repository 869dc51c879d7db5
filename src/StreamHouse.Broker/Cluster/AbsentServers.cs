using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>
/// The processes that still run, but have no session because they cannot reach the metadata. The metadata cannot list them, so they report to the
/// other processes. Safe for concurrent use.
/// </summary>
/// <param name="lifetime">A process is forgotten if it does not report for this long.</param>
/// <param name="clock">The clock.</param>
internal sealed class AbsentServers(TimeSpan lifetime, TimeProvider clock)
{
    /// <summary>Explains the state of such a process to operators.</summary>
    public const string Reason =
        "It has stepped aside, because it cannot reach the metadata store while other servers can. It returns when the store responds.";

    private const int CountMax = 1000;

    private readonly Lock _lock = new();
    private readonly SortedDictionary<int, (ClusterNode Node, long HeardAt)> _heard = [];

    /// <summary>Notes the report of a process.</summary>
    public void Note(ClusterNode node)
    {
        lock (_lock)
        {
            if (_heard.Count < CountMax || _heard.ContainsKey(node.NodeId))
            {
                _heard[node.NodeId] = (node with { HasExpired = true }, clock.GetTimestamp());
            }
        }
    }

    /// <summary>Lists the processes that a view lacks. Forgets those that are silent or have a new session.</summary>
    public List<ClusterNode> List(ClusterView view)
    {
        lock (_lock)
        {
            if (_heard.Count == 0)
            {
                return [];
            }
            foreach ((ClusterNode node, long heardAt) in _heard.Values.ToList())
            {
                if (clock.GetElapsedTime(heardAt) > lifetime || view.Nodes.Any(n => n.NodeId == node.NodeId && n.Incarnation != node.Incarnation))
                {
                    _heard.Remove(node.NodeId);
                }
            }
            return [.. _heard.Values.Select(h => h.Node).Where(node => view.Find(node.Incarnation) is null)];
        }
    }

    /// <summary>Adds the absent processes to a report of a view.</summary>
    public ClusterReport AddTo(ClusterReport report, ClusterView view) => List(view) is not { Count: > 0 } absent ? report : report with
    {
        Agents =
        [
            .. report.Agents
                .Concat(absent.Select(n => new AgentReport(n, AgentState.Expired, [], 0) { Reason = Reason, Fault = n.Report.Fault }))
                .OrderBy(a => a.Node.NodeId),
        ],
    };

    /// <summary>Adds the absent processes to a summary of a view.</summary>
    public ClusterSummary AddTo(ClusterSummary summary, ClusterView view) => List(view) is not { Count: > 0 } absent ? summary : summary with
    {
        Agents = [.. summary.Agents.Concat(absent.Select(n => new AgentSummary(n, AgentState.Expired, 0, 0))).OrderBy(a => a.Node.NodeId)],
    };
}
