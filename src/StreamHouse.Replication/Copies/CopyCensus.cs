using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Copies;

/// <summary>The counts of one walk through all copies. One thread fills it, and others read it afterwards.</summary>
internal sealed class CopyCensus(IReadOnlyDictionary<int, NodeStatus> nodes, ClusterShape shape)
{
    private readonly Dictionary<int, NodeCounts> _counts = nodes.Keys.ToDictionary(id => id, _ => new NodeCounts());

    /// <summary>The copies that must outlast a node: a majority, or all others in a small cluster. Its only copy always counts as scarce.</summary>
    private readonly int _othersMin = Math.Max(1, Math.Min(shape.CopiesMin, Math.Min(shape.Copies, nodes.Count) - 1));

    public long Objects { get; private set; }

    public long Missing { get; private set; }

    public long Lost { get; set; }

    /// <summary>The objects for which repair can do something now.</summary>
    public long Work { get; private set; }

    /// <summary>Whether the census has counted exactly these nodes, in their present states.</summary>
    public bool Knows(IReadOnlyDictionary<int, NodeStatus> present) => present.Count == nodes.Count && present.Values.All(n => Of(n.Entry) is not null);

    /// <summary>Like <see cref="Missing"/>, with the copies of the nodes that have left since, or begun to leave.</summary>
    public long MissingIn(Roster roster) =>
        Missing + nodes.Values.Where(n => n.Stays && roster.Find(n.Id)?.State != NodeState.Member).Sum(n => _counts[n.Id].Copies);

    /// <summary>Returns null for a node that has joined or changed its state since.</summary>
    public NodeCounts? Of(RosterEntry node) => nodes.GetValueOrDefault(node.Id)?.Entry.State == node.State ? _counts[node.Id] : null;

    /// <summary>Whether the census has seen this process of a node, and has trusted its copies as far as the leader does now.</summary>
    public bool IsCurrentFor(NodeStatus node) => nodes.GetValueOrDefault(node.Id) is { } seen
        && (seen.Entry.State, seen.Entry.Run, seen.Vouches) == (node.Entry.State, node.Entry.Run, node.Vouches);

    /// <param name="copies">All rows of one object.</param>
    /// <param name="plan">What it needs next.</param>
    /// <param name="isYoung">Whether its last copies may still be in flight. One other copy is enough then.</param>
    public void Add(IReadOnlyList<CopyRow> copies, RepairPlan plan, bool isYoung)
    {
        Invariant.Check(plan.Target == 0 || plan.Surplus == 0, "Repair never adds and removes copies of an object in one step.");
        Invariant.Check(plan.Surplus == 0 || plan.Missing == 0, "Repair removes no copy of an object that lacks one.");
        Invariant.Check(
            plan.Target == 0 || copies.All(c => c.Node != plan.Target || c.State == CopyState.Damaged), "A node never fetches a copy that it has.");
        CopyRow[] sound = [.. copies.Where(c => c.State == CopyState.Sound && _counts.ContainsKey(c.Node))];
        Objects += copies.Any(c => c.State != CopyState.Marked) ? 1 : 0;
        Missing += plan.Missing;
        Work += plan.Target != 0 || plan.Surplus != 0 ? 1 : 0;
        if (plan.Target != 0)
        {
            _counts[plan.Target].Incoming++;
            _counts[plan.Target].Owed += plan.Missing > 0 ? 1 : 0;
        }
        int vouched = sound.Count(c => nodes[c.Node].Vouches);
        foreach (CopyRow copy in sound)
        {
            NodeCounts counts = _counts[copy.Node];
            (counts.Copies, counts.Bytes) = (counts.Copies + 1, counts.Bytes + copy.Bytes);
            counts.Lacking += plan.Missing > 0 ? 1 : 0;
            counts.Scarce += vouched - (nodes[copy.Node].Vouches ? 1 : 0) < (isYoung ? 1 : _othersMin) ? 1 : 0;
            counts.Sole += sound.Length == 1 ? 1 : 0;
        }
    }
}

/// <summary>The copies of one node.</summary>
internal sealed class NodeCounts
{
    public long Copies { get; set; }

    public long Bytes { get; set; }

    /// <summary>The objects that it should fetch.</summary>
    public long Incoming { get; set; }

    /// <summary>Those of them that lack a copy. The rest only move to another zone.</summary>
    public long Owed { get; set; }

    /// <summary>Its objects that have too few copies on the other nodes that vouch for theirs.</summary>
    public long Scarce { get; set; }

    /// <summary>Its objects that lack copies on the nodes that stay.</summary>
    public long Lacking { get; set; }

    /// <summary>Its objects that no other node has.</summary>
    public long Sole { get; set; }
}
