using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Elasticity;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Broker.Elasticity.Balancing;

/// <summary>Chooses the moves that relieve overloaded agents. The result depends only on the picture, whose loads it changes.</summary>
internal sealed class ReliefPlan(LoadPicture picture)
{
    /// <summary>A relieved agent, and each agent that takes from it, must end below this share of its former load.</summary>
    private const double RemainderMax = 0.9;

    /// <summary>An agent gives up nothing more at this multiple of the mean.</summary>
    private const double EvenFactor = 1.05;

    /// <summary>A move fits if it leaves its target below this multiple of the mean.</summary>
    private const double FitFactor = 1.1;

    /// <summary>A plan with this many steps relieves no further agent.</summary>
    private const int StepsMax = 200;

    private const int ReplicaMovesPerAgentMax = 2;

    private readonly ClusterView _view = picture.View;
    private readonly HashSet<TopicPartition> _taken = [.. picture.Staying];

    // A relieved agent takes nothing in the same plan.
    private readonly List<Site> _targets = [.. picture.Sites];
    private bool? _mayMoveReplicas;

    public List<BalanceStep> Steps { get; } = [];

    public List<BalancedRow> Rows { get; } = [];

    /// <summary>The agents that no move helps.</summary>
    public List<Site> Unhelped { get; } = [];

    private Placement Placement => field ??= new Placement(_view);

    // The moves that even out the numbers of replicas come first.
    private bool MayMoveReplicas => _mayMoveReplicas ??= _view.Holders.Count > 0 && MovePlan.Balance(_view).Count == 0;

    /// <summary>Adds the moves for an agent, or none if they would gain too little.</summary>
    public void Relieve(Site source)
    {
        if (Steps.Count >= StepsMax)
        {
            return;
        }
        (double before, double limit) = (source.Load, source.Level * RemainderMax);
        List<Move> moves = [];
        Choose(source, limit, ListLeaderMoves, moves);
        if (source.Level > limit && MayMoveReplicas)
        {
            Choose(source, limit, ListReplicaMoves, moves);
        }
        if (source.Level > limit)
        {
            moves.ForEach(move => Count(move, -1));
            Unhelped.Add(source);
            return;
        }
        _targets.Remove(source);
        string above = Wording.Percent((before / source.Node.Session.Capacity / picture.Mean) - 1);
        foreach (Move move in moves)
        {
            Add(move, $"'{source.Name}' has a load of {Wording.Rate(before)}, {above} above the mean. "
                + $"The plan leaves it {Wording.Rate(source.Load)}, and '{move.Target.Name}' {Wording.Rate(move.Target.Load)}.");
        }
    }

    // Moves that fit into their target come first, because a large partition could overload it for good. Among those, the best one leaves the
    // higher of its two agents lowest.
    private void Choose(Site source, double limit, Func<Site, IEnumerable<Move>> list, List<Move> moves)
    {
        while (source.Level > picture.Mean * EvenFactor || source.Level > limit)
        {
            Move? best = list(source).Where(move => move.TargetLevel < Math.Min(limit, source.Level))
                .MinBy(move => (
                    Math.Max(move.TargetLevel, picture.Mean * FitFactor), Math.Max(move.TargetLevel, source.LevelWith(-move.Relief)),
                    move.TargetLevel));
            if (best is null)
            {
                return;
            }
            Count(best, 1);
            moves.Add(best);
        }
    }

    private IEnumerable<Move> ListLeaderMoves(Site source)
    {
        foreach ((Lease row, long bytes) in ListMovable(source))
        {
            if (row.Replicas is not { } replicas)
            {
                Site target = _targets.Where(site => site != source).MinBy(site => site.LevelWith(bytes))!;
                yield return new Move(BalanceStepKind.MovePartition, row, bytes, source, target, Relief: bytes);
                continue;
            }
            foreach (Site voter in _targets.Where(site => site != source && replicas.Find(site.Node.Session.Holder) is not null
                && !replicas.Lagging.Contains(site.Node.Session.Holder)))
            {
                yield return new Move(BalanceStepKind.MoveLeader, row, bytes, source, voter, bytes * (1 - ILoads.FollowedWeight));
            }
        }
    }

    // Only leaders report partitions. So the replicas that an agent follows are in the reports of the others.
    private IEnumerable<Move> ListReplicaMoves(Site source) =>
        from leader in picture.Sites
        where MayTakePart(source)
        from movable in ListMovable(leader)
        where movable.Row.Replicas is { IsPinned: false, Lagging: [] } replicas && replicas.Find(source.Node.Session.Holder) is not null
        let holders = movable.Row.Replicas!.WantedHolders()
        from target in _targets
        where MayTakePart(target) && !holders.Contains(target.Node.Session.Holder)
            && Placement.CostOfSwap(holders, source.Node.Session.Holder, target.Node.Session.Holder).SharedZones <= 0
        select new Move(
            BalanceStepKind.MoveReplica, movable.Row, movable.Bytes, source, target, movable.Bytes * (leader == source ? 1 : ILoads.FollowedWeight));

    private bool MayTakePart(Site site) =>
        site.ReplicaMoves < ReplicaMovesPerAgentMax && _view.FindHolder(site.Node.Session.Holder) is { State: HolderState.Active };

    private IEnumerable<(Lease Row, long Bytes)> ListMovable(Site leader) =>
        from load in leader.Report.Busiest
        where !_taken.Contains(load.Partition)
        let row = _view.FindLease(load.Partition)
        where row is { PreferredAgent: null }
            && (row.Replicas?.IsSettled() ?? DurabilityRules.Of(_view.Topics[row.Partition.Topic].Durability).CanMove)
        select (row, load.BytesPerSecond);

    private void Count(Move move, int times)
    {
        move.Source.Load -= move.Relief * times;
        move.Target.Load += move.Relief * times;
        if (move.Action == BalanceStepKind.MoveReplica)
        {
            move.Source.ReplicaMoves += times;
            move.Target.ReplicaMoves += times;
        }
        _ = times > 0 ? _taken.Add(move.Row.Partition) : _taken.Remove(move.Row.Partition);
    }

    private void Add(Move move, string reason)
    {
        Lease row = move.Row;
        (string leader, ReplicaChange? change) = (move.Target.Name, null);
        if (move.Action == BalanceStepKind.MoveReplica)
        {
            List<int> holders = row.Replicas!.WantedHolders();
            holders[holders.IndexOf(move.Source.Node.Session.Holder)] = move.Target.Node.Session.Holder;
            change = ReplicaChange.Of(row, row.Replicas.MoveTo(holders, row.Epoch));
            leader = row.Holder == move.Source.Node.Incarnation ? leader : _view.LeaderOf(row.Partition).Node!.AgentId;
        }
        Rows.Add(new BalancedRow(new HeldLease(row.Partition, row.Epoch), leader, change));
        Steps.Add(new BalanceStep(
            move.Action, row.Partition, _view.Topics[row.Partition.Topic].Name, move.Source.Name, move.Target.Name, move.Bytes, reason));
    }

    /// <param name="Relief">The load that goes from the source to the target.</param>
    private sealed record Move(BalanceStepKind Action, Lease Row, long Bytes, Site Source, Site Target, double Relief)
    {
        public double TargetLevel => Target.LevelWith(Relief);
    }
}
