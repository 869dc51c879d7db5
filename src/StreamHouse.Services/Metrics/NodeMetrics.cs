using System.Diagnostics.Metrics;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Services.Metrics;

/// <summary>The metrics of a Raft cluster, as this server has last heard of it. Collecting them reads memory only.</summary>
internal sealed class NodeMetrics
{
    private readonly Meter _meter;
    private readonly INodeAdmin _nodes;

    public NodeMetrics(Meter meter, INodeAdmin nodes)
    {
        (_meter, _nodes) = (meter, nodes);
        Observe("raft.has_leader", r => r.Leader is null ? 0 : 1, "1 if this server reaches the leader of its cluster's metadata, else 0.");
        Observe("raft.term", r => r.Term, "Raft term of the metadata. Each election raises it.");
        Observe("raft.voters_wanted", r => r.VotersWanted, "Voters that the cluster should have.");
        ObserveWithLeader(
            "raft.voters_live", r => [new(Present(r).Count(n => n is { Seat: NodeSeat.Voter, IsLive: true }))],
            "Voters that the leader has heard from in the last seconds.");
        ObserveWithLeader("nodes", CountByState, "Nodes of the cluster, by state and liveness.");
        ObserveWithLeader("full_nodes", r => [new(Present(r).Count(n => n.IsFull))], "Nodes that refuse copies, because their disks are full.");
        ObserveWithLeader("missing_copies", r => [new(r.MissingCopies)], "Copies of objects that repair still has to make.");
        ObserveWithLeader("lost_objects", r => [new(r.LostObjects)], "Objects with records that have no sound copy on any node.");
    }

    private static IEnumerable<NodeReport> Present(NodesReport report) => report.Nodes.Where(n => n.State != NodeState.Left);

    // Nodes that have left are not counted, because the report has only the last few.
    private static IEnumerable<Measurement<long>> CountByState(NodesReport report) =>
        from state in (NodeState[])[NodeState.Member, NodeState.Leaving]
        from isLive in (bool[])[true, false]
        select new Measurement<long>(
            report.Nodes.Count(n => n.State == state && n.IsLive == isLive),
            new("state", state == NodeState.Member ? "member" : "leaving"), new("live", isLive ? "true" : "false"));

    private void Observe(string name, Func<NodesReport, long> read, string help) =>
        _meter.CreateObservableGauge($"streamhouse.{name}", () => read(_nodes.Current), unit: null, help);

    // Without a leader, the report is out of date. Its figures would raise or hide alerts for the whole cluster.
    private void ObserveWithLeader(string name, Func<NodesReport, IEnumerable<Measurement<long>>> read, string help) =>
        _meter.CreateObservableGauge($"streamhouse.{name}", () => _nodes.Current is { Leader: not null } r ? read(r) : [], unit: null, help);
}
