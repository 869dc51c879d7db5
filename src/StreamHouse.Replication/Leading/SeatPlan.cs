using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Leading;

/// <summary>The nodes that should hold the metadata.</summary>
/// <param name="Voters">An odd number of nodes.</param>
/// <param name="Waiting">A node that should get the metadata already, and votes when a further one has joined. Empty for none.</param>
internal sealed record SeatPlan(IReadOnlySet<int> Voters, IReadOnlySet<int> Waiting)
{
    /// <summary>Keeps the voters that stay. The others keep their seats until a live node can take them.</summary>
    /// <param name="nodes">The nodes that have not left.</param>
    /// <param name="voters">The present voters, which can include nodes that have left.</param>
    /// <param name="wanted">1, 3 or 5.</param>
    /// <param name="leader">This node.</param>
    /// <param name="seeds">The addresses of the seeds.</param>
    public static SeatPlan Choose(
        IReadOnlyDictionary<int, NodeStatus> nodes, IReadOnlyList<int> voters, int wanted, int leader, IReadOnlyList<string> seeds)
    {
        List<int> chosen =
            [.. voters.Where(id => nodes.GetValueOrDefault(id) is { Stays: true }).OrderBy(id => (id != leader, !nodes[id].IsLive, id)).Take(wanted)];
        List<NodeStatus> spares = [.. nodes.Values.Where(n => n.IsReady && !voters.Contains(n.Id))];
        while (chosen.Count < wanted && spares.MinBy(Rank) is { } spare)
        {
            spares.Remove(spare);
            chosen.Add(spare.Id);
        }
        chosen.AddRange(voters.Except(chosen).OrderBy(id => (nodes.GetValueOrDefault(id) is not { IsLive: true }, !nodes.ContainsKey(id), id))
            .Take(Math.Max(0, Math.Min(wanted, voters.Count) - chosen.Count)));

        // Two voters survive no more losses than one, and four no more than three.
        int odd = chosen.Count - 1 + (chosen.Count % 2);
        return new(chosen.Take(odd).ToHashSet(), chosen.Skip(odd).ToHashSet());

        // A node that is seated already comes before the others, so that the choice does not change halfway.
        (bool, bool, int, bool, int) Rank(NodeStatus spare) => (
            !nodes.Values.Any(n => n.Entry.State == NodeState.Leaving && n.Entry.Successor == spare.Id),
            !spare.Entry.IsSeated,
            chosen.Count(id => nodes[id].Entry.Zone == spare.Entry.Zone),
            !seeds.Contains(spare.Entry.Address),
            spare.Id);
    }
}
