using StreamHouse.Broker.Cluster;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using NodeSeat = StreamHouse.Contracts.Cluster.NodeSeat;
using NodeState = StreamHouse.Contracts.Cluster.NodeState;

namespace StreamHouse.Broker.Quorum.Replicas;

/// <summary>Decides whether a node may stop or be wiped, by its vote, its replicas and its copies. Each answer is a pure function of the inputs.</summary>
/// <param name="nodes">The nodes of a Raft cluster. Null in a fleet.</param>
/// <param name="view">The replicas.</param>
internal sealed class StopCheck(NodesReport? nodes, ClusterView view)
{
    /// <summary>A voter counts while it lacks at most this many entries. A learner gets its vote at the same distance.</summary>
    private const int EntriesBehindMax = 100;

    /// <summary>A smaller group has no majority without any one of its members.</summary>
    private const int GroupMin = 3;

    // The kinds of obstacles.
    private const string Voters = "voters";
    private const string Replicas = "replicas";
    private const string Copies = "copies";

    private readonly ILookup<string, Held> _held = (
        from row in view.Leases.OrderBy(row => row.GroupId)
        where row.Replicas is not null && view.Topics.ContainsKey(row.Partition.Topic)
        let partition = ReplicaViews.Describe(view, row, row.Replicas!)
        from replica in partition.Replicas
        select new Held(view.Topics[row.Partition.Topic], row.Partition.Partition, partition, replica)).ToLookup(h => h.Own.Holder.AgentId);

    private readonly NodeReport[] _present = [.. nodes?.Nodes.Where(n => n.State != NodeState.Left) ?? []];

    /// <summary>The holders that have a session, but have not answered just now. Their replicas do not count.</summary>
    public IReadOnlyCollection<int> SilentHolders { get; init; } = [];

    /// <summary>Whether some holder of a fleet has parked objects. Any other one may have their last further copy, and nothing repairs those.</summary>
    public bool HasParkedObjects { get; init; }

    /// <summary>Judges one node, or each by itself if the name is null.</summary>
    /// <exception cref="BrokerException">The name is unknown.</exception>
    public IReadOnlyList<NodeCheck> Judge(string? name)
    {
        string[] names = [.. nodes is null ? view.Holders.Select(h => h.AgentId).Union(view.Nodes.Select(n => n.AgentId)) : _present.Select(n => n.Name)];
        if (name is not null && !names.Contains(name) && nodes is not { Leader: null })
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The cluster has no node '{name}'. Its nodes are {string.Join(", ", names)}.");
        }
        return [.. (name is null ? names : [name]).Select(JudgeOne)];
    }

    /// <summary>Says what a started node still has to regain before another one may stop. Null if nothing.</summary>
    public string? ExplainBacklog(NodeReport node)
    {
        // Repair may bring the copies of an emptied folder to other nodes. The newest node waits for those too.
        long owed = (node.Id == _present[^1].Id ? _present.Sum(n => n.OwedCopies) : node.OwedCopies) ?? 0;
        bool lacksVoters = _present.Count(n => n is { Seat: NodeSeat.Voter, IsLive: true }) < nodes!.VotersWanted;
        bool progressMatters = !nodes.CountsScarcity || (lacksVoters && node.Seat != NodeSeat.Voter);
        return node switch
        {
            { IsLive: false } => "The leader has not heard from it yet.",
            { State: NodeState.Member, Progress: not "" } when progressMatters => node.Progress,
            { Seat: NodeSeat.Voter, EntriesBehind: > EntriesBehindMax } => $"It lacks {node.EntriesBehind} entries of the metadata.",
            { OwedCopies: null } when nodes.CountsScarcity => "The leader counts its copies.",
            _ when owed > 0 => $"Repair still has to copy {owed} objects.",
            _ => ExplainLag(node.Name),
        };
    }

    /// <summary>Like <see cref="ExplainBacklog"/>, for a server that has only replicas to regain.</summary>
    public string? ExplainLag(string name) =>
        List(_held[name].Where(h => h.CatchesUp)) is { } behind ? $"Its replicas of {behind} are not in sync." : null;

    /// <summary>See <see cref="ICluster.ExplainLeave"/>.</summary>
    public string? ExplainLeave(string name)
    {
        Held[] offline = [.. _held[name].Where(h => !h.HasLeader)];
        Held[] waiting =
            [.. _held[name].Where(h => h.Partition.Replicas.Any(r => r is { IsRemoving: false, Role: PartitionRole.Offline } && r != h.Own))];
        if (offline is [var first, ..])
        {
            return $"Its replicas of {List(offline)} cannot move without a leader. {first.Name}: {ReplicaViews.ExplainOffline(first.Partition)}";
        }
        if (waiting is [var next, ..])
        {
            return $"Its replicas of {List(waiting)} wait. {next.Name}: {ReplicaViews.ExplainMove(next.Partition)} Start that node.";
        }
        string? moving = List(_held[name]);
        return moving is null ? null : $"Its replicas of {moving} move to other nodes. See 'streamctl partition replicas --migrating'.";
    }

    private static string? List(IEnumerable<Held> partitions) => partitions.Select(h => h.Name).ToArray() switch
    {
        [] => null,
        { Length: <= 5 } few => string.Join(", ", few),
        var many => $"{string.Join(", ", many[..5])} and {many.Length - 5} more",
    };

    private static NodeCheckObstacle Against(string kind, string detail, bool blocksStop = true) =>
        new(kind, detail, blocksStop, WaitHelps: blocksStop);

    private static bool Works(NodeReport node) => node is { IsLive: true, IsStalled: false, State: not NodeState.Left };

    private NodeCheck JudgeOne(string name)
    {
        NodeCheckObstacle[] obstacles = [.. FindObstacles(name).OfType<NodeCheckObstacle>()];
        return new(name, MayStop: !obstacles.Any(static o => o.BlocksStop), MayWipe: obstacles.Length == 0, obstacles);
    }

    private IEnumerable<NodeCheckObstacle?> FindObstacles(string name)
    {
        if (nodes is { Leader: null })
        {
            return [Against(Voters, "The cluster has no leader, so its state is unknown. Start the voters that are down.")];
        }
        return Array.Find(_present, n => n.Name == name) is { } node
            ? [CheckVote(node), CheckSight(node), .. CheckReplicas(name), CheckCopies(node), CheckLost()]
            : [.. CheckReplicas(name), CheckParked(name)];
    }

    // A voter that has left keeps its place in the majority until its seat has moved.
    private NodeCheckObstacle? CheckVote(NodeReport node)
    {
        NodeReport[] others = [.. nodes!.Nodes.Where(n => n.Seat == NodeSeat.Voter && n.Id != node.Id)];
        string[] unable = [.. others.Where(n => !Works(n) || n.EntriesBehind > EntriesBehindMax).Select(n => n.Name)];
        bool othersHaveMajority = (others.Length - unable.Length) * 2 > others.Length + 1;
        if (node.Seat != NodeSeat.Voter || othersHaveMajority)
        {
            return null;
        }
        if (others.Length == 0 && nodes.VotersWanted == 1)
        {
            return Against(
                Voters, "It is the only voter. The cluster pauses without it, and its folder has the only metadata.", blocksStop: false);
        }
        string cure = unable.Length > 0 ? $"Start these, or wait until they vote: {string.Join(", ", unable)}." : "Wait until more nodes vote.";
        return Against(Voters, $"The other voters have no majority without it. {cure}");
    }

    // A view omits the other agent groups.
    private NodeCheckObstacle? CheckSight(NodeReport node) => view.Holders.Count == 0 || !node.IsLive
        || view.Holders.Any(h => h.AgentId == node.Name) || view.Nodes.Any(n => n.AgentId == node.Name)
        ? null
        : Against(Replicas, "This server does not see its replicas. Wait until it has started, or ask a server of its agent group.");

    private IEnumerable<NodeCheckObstacle?> CheckReplicas(string name)
    {
        ILookup<bool, Held> byFragility = _held[name].ToLookup(h => h.Partition is { Step: MoveStep.None, Factor: < GroupMin });
        ILookup<bool, Held> movingByLeader = byFragility[false].Where(h => h.Partition.Step != MoveStep.None).ToLookup(h => h.HasLeader);
        return
        [
            Of(movingByLeader[true], "move. Wait, or see 'streamctl partition replicas --migrating'."),
            Of(movingByLeader[false], "cannot move without a leader. Start the nodes that are down. If folders are lost, see 'streamctl partition recover'."),
            Of(
                byFragility[false].Where(h => h.Partition.Step == MoveStep.None && !Outlasts(h)),
                "have too few others in sync. Start the nodes that are down, and see 'streamctl partition replicas --under-replicated'."),
            Of(
                byFragility[true],
                "belong to partitions with fewer than three replicas. These are offline without it, and can lose records with its folder. "
                + "Raise their factor: streamctl topic alter TOPIC --replication-factor 3",
                blocksStop: false),
        ];

        static NodeCheckObstacle? Of(IEnumerable<Held> held, string problem, bool blocksStop = true) =>
            List(held) is { } names ? Against(Replicas, $"Its replicas of {names} {problem}", blocksStop) : null;
    }

    // A topic whose min.insync.replicas equals its factor has chosen to pause during every stop.
    private bool Outlasts(Held held)
    {
        int factor = held.Partition.Factor;
        int others = held.Partition.Replicas.Count(
            r => r.IsInSync && r != held.Own && !SilentHolders.Contains(r.Holder.Id)
                && (nodes is null || _present.Any(n => n.Name == r.Holder.AgentId && Works(n))));
        return others >= Math.Max((factor / 2) + 1, Math.Min(held.Topic.Config.MinInSyncReplicas, factor - 1));
    }

    private NodeCheckObstacle? CheckCopies(NodeReport node)
    {
        if (!nodes!.CountsScarcity)
        {
            return nodes.MissingCopies > 0 || _present.Any(n => n.Id != node.Id && (!n.IsLive || n.Progress.Length > 0))
                ? Against(Copies, "Other nodes are down, or lack copies of objects. See 'streamctl node list'.")
                : nodes.CopiesWanted == 1 && node.Copies > 0 ? OnlyCopies(node.Copies) : null;
        }
        return node.ScarceObjects switch
        {
            null => Against(Copies, "The nodes have changed, and the leader has not counted the copies again. Wait."),
            0 => null,
            { } scarce when nodes.CopiesWanted == 1 || _present.Length == 1 => OnlyCopies(scarce),
            { } scarce => Against(
                Copies, $"{scarce} of its objects have too few copies on other nodes. Start the nodes that are down, and wait for repair."),
        };

        static NodeCheckObstacle OnlyCopies(long objects) =>
            Against(Copies, $"It has the only copy of {objects} objects. Raise Objects:Copies, or let it leave.", blocksStop: false);
    }

    private NodeCheckObstacle? CheckParked(string name) => !HasParkedObjects || view.Holders.All(h => h.AgentId != name) ? null : new(
        Copies, "Records are parked in the servers' folders. Keep all folders until the bucket is back, and has taken them.",
        BlocksStop: false, WaitHelps: true);

    private NodeCheckObstacle? CheckLost() => nodes!.LostObjects == 0 ? null : Against(
        Copies, $"Objects without a sound copy: {nodes.LostObjects}. Keep all folders until you have restored them, or trimmed their records.",
        blocksStop: false);

    private sealed record Held(TopicDescription Topic, int Number, PartitionReplicas Partition, ReplicaInfo Own)
    {
        public string Name => $"{Topic.Name}/{Number}";

        public bool HasLeader => Partition.Replicas.Any(static r => r.Role == PartitionRole.Leader);

        /// <summary>Whether the partition misses this replica, and has the majority that can bring it up to date.</summary>
        public bool CatchesUp => !Own.IsInSync && !Own.IsRemoving && (!Own.IsAdding || Partition.IsFilling)
            && (HasLeader || Partition.Replicas.Count(static r => r.Role == PartitionRole.Follower) * 2 > Partition.Replicas.Count);
    }
}
