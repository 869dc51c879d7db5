using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Quorum.Replicas;

/// <summary>The moves that a cluster starts by itself. Each plan is a pure function of a view.</summary>
internal static class MovePlan
{
    private const int RepairsMax = 1000;
    private const int BalancingMovesPerHolder = 2;

    /// <summary>A holder gets replicas from others while it has less than this share of the mean.</summary>
    private const double ShareMin = 0.9;

    /// <summary>Replaces lost, leaving and overdue holders, raises default factors, and places the topics of a server that has grown.</summary>
    /// <param name="overdue">The holders that have been without a session for too long.</param>
    public static List<ReplicaChange> Repair(ClusterView view, IReadOnlyCollection<int> overdue, int defaultFactor)
    {
        Lazy<Placement> placement = new(() => new Placement(view));
        List<ReplicaChange> changes = [];
        foreach (Lease row in view.Leases.Where(NeedsRepair).OrderBy(row => row.GroupId).TakeWhile(_ => changes.Count < RepairsMax))
        {
            if (row.Replicas is not { } replicas)
            {
                changes.Add(ReplicaChange.Of(row, ReplicaSet.Found(placement.Value.Place(defaultFactor)) with { HasDefaultFactor = true }));
                continue;
            }
            List<int> holders = replicas.WantedHolders();
            foreach (int gone in holders.FindAll(IsGone))
            {
                placement.Value.TryReplace(holders, gone, HeirOf(view, gone));
            }
            placement.Value.Resize(holders, IsShort(replicas) ? defaultFactor : holders.Count);
            if (!holders.SequenceEqual(replicas.WantedHolders()))
            {
                changes.Add(ReplicaChange.Of(row, replicas.MoveTo(holders, row.Epoch)));
            }
        }
        return changes;

        bool IsGone(int holder) => view.FindHolder(holder)?.State != HolderState.Active || overdue.Contains(holder);

        bool IsShort(ReplicaSet replicas) => replicas.HasDefaultFactor && replicas.Wanted.Count < defaultFactor;

        // Only a leader can carry out a move. Without one, the row must keep showing which replicas are missing.
        bool NeedsRepair(Lease row) => row.Replicas is { } replicas
            ? (IsShort(replicas) || replicas.Wanted.Any(key => IsGone(key.Holder))) && view.LeaderOf(row.Partition).Node is not null
            : defaultFactor > 0 && view.Topics[row.Partition.Topic].Durability == Durability.Quorum;
    }

    /// <summary>Chooses new founders for the groups that never had a lease, and that have lost too many founders to elect a leader.</summary>
    public static IEnumerable<(Lease Row, ReplicaSet Replicas)> Refound(ClusterView view)
    {
        Lazy<Placement> placement = new(() => new Placement(view));
        foreach (Lease row in view.Leases.Where(CannotOpen).OrderBy(row => row.GroupId))
        {
            List<int> holders = row.Replicas!.WantedHolders();
            holders.FindAll(IsLost).ForEach(lost => placement.Value.TryReplace(holders, lost, HeirOf(view, lost)));
            ReplicaSet next = ReplicaSet.Found(holders) with { IsPinned = row.Replicas.IsPinned, HasDefaultFactor = row.Replicas.HasDefaultFactor };
            if (HasMajority(next))
            {
                yield return (row, next);
            }
        }

        bool IsLost(int holder) => view.FindHolder(holder) is null or { State: HolderState.Lost };

        bool HasMajority(ReplicaSet replicas) => replicas.Founders.Count(key => IsLost(key.Holder)) * 2 < replicas.Founders.Count;

        // The other founders must run, so that they can tell what their logs have. Verdicts mark a repaired row, which may lack a lease.
        bool CannotOpen(Lease row) => row is { Term: 0, Verdicts: null, Replicas: { SalvagedGroup: null } replicas } && !HasMajority(replicas)
            && replicas.Founders.All(key => IsLost(key.Holder) || view.FindServerOf(key.Holder) is not null);
    }

    /// <summary>Moves a few replicas to the holders that have too few. No move makes a partition's zones less diverse.</summary>
    public static List<ReplicaChange> Balance(ClusterView view)
    {
        Placement placement = new(view);
        List<Lease> rows = [.. view.Leases.Where(row => row.Replicas is not null).OrderBy(row => row.GroupId)];
        Dictionary<int, int> moves = rows.Select(row => row.Replicas!).Where(r => r.Step != MoveStep.None)
            .SelectMany(r => r.WantedHolders().Except(r.Previous).Concat(r.Leaving.Select(key => key.Holder))).CountBy(h => h).ToDictionary();

        // The balancer's rows stay. Otherwise the two plans would undo each other for ever.
        rows.RemoveAll(row => view.BalancedAgentOf(row) is not null);
        rows.RemoveAll(row => row.Replicas is not { IsPinned: false, Lagging: [] } || !row.Replicas.IsSettled());
        int[] active = [.. view.Holders.Where(h => h.State == HolderState.Active).Select(h => h.Id)];
        double loadMin = ShareMin * active.Sum(placement.LoadOf) / active.Length;
        List<ReplicaChange> changes = [];
        foreach (int target in active.Where(h => view.FindServerOf(h) is { IsDraining: false }).OrderBy(placement.LoadOf))
        {
            while (placement.LoadOf(target) < loadMin && IsFree(target) && FindBest(target) is ({ } row, int source))
            {
                List<int> holders = row.Replicas!.WantedHolders();
                placement.Swap(holders, source, target);
                changes.Add(ReplicaChange.Of(row, row.Replicas.MoveTo(holders, row.Epoch)));
                rows.Remove(row);
                (moves[source], moves[target]) = (moves.GetValueOrDefault(source) + 1, moves.GetValueOrDefault(target) + 1);
            }
        }
        return changes;

        bool IsFree(int holder) => moves.GetValueOrDefault(holder) < BalancingMovesPerHolder;

        (Lease? Row, int Source) FindBest(int target) => (
            from row in rows
            where row.Replicas!.Find(target) is null
            from source in row.Replicas!.WantedHolders()
            where placement.LoadOf(source) - 1 >= Math.Max(loadMin, placement.LoadOf(target) + 1) && IsFree(source)
            let cost = placement.CostOfSwap(row.Replicas!.WantedHolders(), source, target)
            where cost.SharedZones <= 0
            orderby cost, placement.LoadOf(source) descending
            select (row, source)).FirstOrDefault();
    }

    private static string? HeirOf(ClusterView view, int holder) => view.FindHolder(holder) is { } known ? known.Successor ?? known.AgentId : null;
}
