using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Copies;

/// <summary>What one object needs next.</summary>
/// <param name="Missing">How many copies it lacks on the nodes that stay.</param>
/// <param name="Target">The node that should fetch it. 0 if none should, or none can.</param>
/// <param name="Surplus">The node whose copy should go. 0 for none.</param>
internal readonly record struct RepairPlan(int Missing, int Target, int Surplus)
{
    /// <param name="copies">All rows of the object.</param>
    /// <param name="nodes">The nodes that have not left, by id.</param>
    /// <param name="wanted">The copies of each object.</param>
    public static RepairPlan For(IReadOnlyList<CopyRow> copies, IReadOnlyDictionary<int, NodeStatus> nodes, int wanted)
    {
        NodeStatus[] sound = HoldersOf(CopyState.Sound);
        if (sound.Length == 0)
        {
            return default;
        }
        NodeStatus[] counted = [.. sound.Where(n => n.Stays)];
        NodeStatus[] damaged = HoldersOf(CopyState.Damaged);
        int missing = Math.Max(0, wanted - counted.Length);
        string[] zones = [.. counted.Select(n => n.Entry.Zone)];
        IEnumerable<RosterEntry> free = nodes.Values
            .Where(n => n is { IsReady: true, Signal.IsFull: false } && copies.All(c => c.Node != n.Id || c.State == CopyState.Damaged))
            .Select(n => n.Entry).Where(n => missing > 0 || (zones.Distinct().Count() < wanted && !zones.Contains(n.Zone)));
        int preferred = damaged.FirstOrDefault()?.Id ?? sound.FirstOrDefault(n => n.Entry.State == NodeState.Leaving)?.Entry.Successor ?? 0;
        if (sound.Any(n => n.IsLive) && Placement.Spread(copies[0].Key, free, zones, preferred) is [RosterEntry target, ..])
        {
            return new(missing, target.Id, 0);
        }

        // Only a copy in the most crowded zone may go. Otherwise repair would fetch it again for the sake of the zones.
        NodeStatus[] live = [.. counted.Where(n => n.IsLive)];
        NodeStatus? surplus = live.Length < wanted ? null : damaged.FirstOrDefault(n => n.IsLive)
            ?? (live.Length == wanted ? null : live.MaxBy(n => (live.Count(o => o.Entry.Zone == n.Entry.Zone), -n.Signal!.FreeBytes, n.Id)));
        return new(missing, 0, surplus?.Id ?? 0);

        NodeStatus[] HoldersOf(CopyState state) => [.. copies.Where(c => c.State == state && nodes.ContainsKey(c.Node)).Select(c => nodes[c.Node])];
    }
}
