using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Leading;

/// <summary>The leader's loop over the nodes: seats, phases, leaves and the shape. Each step begins with stored state.</summary>
internal sealed class Steward(
    RaftGroup group, IMetadataFile file, ISqlExecutor sql, RosterBook book, RollCall rollCall, CopyRepair repair, Newsroom news, NodeTasks tasks)
{
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(25);

    /// <summary>After a recovery, the nodes have this long to appear. The files of later ones do not help the repair of the metadata.</summary>
    private static readonly TimeSpan SurvivorWait = TimeSpan.FromSeconds(15);

    private readonly AsyncSignal _wake = new(tasks.Clock);
    private readonly SeatKeeper _seats = new(group, sql, book, tasks);
    private string _situation = "";

    public void Start()
    {
        repair.Counted = Wake;
        news.ReadTime = rollCall.ReadMajorityTime;
        tasks.Repeat("care of the nodes", _wake, StepAsync);
    }

    public void Wake() => _wake.Set();

    /// <summary>Reads the roster, and returns a report of the present state.</summary>
    public async Task<(GroupStatus Raft, NodesReport Report)> PublishAsync(CancellationToken ct) =>
        await PublishAsync(await file.ReadAsync(RosterSql.Read, ct));

    private async Task<(GroupStatus Raft, NodesReport Report)> PublishAsync(Roster stored)
    {
        book.Adopt(stored);
        GroupStatus raft = await group.GetStatusAsync(CancellationToken.None);
        Roster roster = book.Roster!;
        CopyCensus? census = repair.Census;
        NodesReport report = new NodesReports(roster, raft, _seats.Plan, census, rollCall.StatusOf) { Contradicted = book.Record.Contradicted }
            .Describe(book.Options.Name);

        // A report without a census would end the alerts of lost objects, and make a lagging node ready.
        if (census is not null)
        {
            news.Publish(roster, report);
        }
        return (raft, report);
    }

    private async Task<TimeSpan> StepAsync(CancellationToken ct)
    {
        (Roster stored, bool isSetBack, TimeSpan untilExpiry) = await file.ReadAsync(
            static s => (RosterSql.Read(s), NewLeaderSql.IsClockSetBack(s), ReadTimeUntilExpiry(s)), ct);
        news.NoteExpiry(untilExpiry);
        (GroupStatus raft, _) = await PublishAsync(stored);
        if (isSetBack)
        {
            await sql.WriteAsync(NewLeaderSql.ResetClocks, ct);
        }
        IReadOnlyDictionary<int, NodeStatus> nodes = rollCall.List();
        WakeRepairAfterChange(nodes);
        if (await _seats.StepAsync(raft, nodes, ct) || await AdvancePhaseAsync(raft, nodes, ct) || await FinishLeavesAsync(nodes, ct)
            || await ReshapeAsync(nodes, ct))
        {
            return TimeSpan.Zero;
        }
        return raft.IsJoint || raft.Learners.Any(n => _seats.Plan!.Voters.Contains(n.Value)) ? BusyInterval : IdleInterval;
    }

    private static TimeSpan ReadTimeUntilExpiry(SqlSession session) =>
        session.Scalar($"SELECT min(expires_at) - {session.Dialect.Now} FROM sessions") is { } left
            ? TimeSpan.FromMilliseconds(left) : TimeSpan.MaxValue;

    private void WakeRepairAfterChange(IReadOnlyDictionary<int, NodeStatus> nodes)
    {
        string situation = string.Join(',', nodes.Values.Select(n => (n.Entry.Run, n.Entry.State, n.IsLive, n.IsGone, n.Vouches, n.Signal?.IsFull)));
        if (situation != _situation)
        {
            _situation = situation;
            repair.Wake();
        }
    }

    private async Task<bool> AdvancePhaseAsync(GroupStatus raft, IReadOnlyDictionary<int, NodeStatus> nodes, CancellationToken ct)
    {
        Roster roster = book.Roster!;
        switch (roster.Phase)
        {
            case ClusterPhase.Forming
                when !raft.IsJoint && raft.Voters.Count == roster.Shape.Voters && nodes.Values.Count(n => n.IsReady) >= roster.Shape.CopiesMin:
                return await sql.WriteAsync(session => RosterSql.SetPhase(session, ClusterPhase.Serving), ct);
            case ClusterPhase.Registering when nodes.Values.All(n => n.IsLive ? n.Signal!.HasRegisteredFiles : rollCall.Age > SurvivorWait):
                // The repair must not wait for copies on lost nodes. A node that returns later registers its files again.
                return await sql.WriteAsync(
                    session =>
                    {
                        nodes.Values.Where(n => !n.IsLive).ToList().ForEach(n => CopySql.ForgetNode(session, n.Id));
                        return RosterSql.SetPhase(session, ClusterPhase.Repairing);
                    },
                    ct);
            case ClusterPhase.Repairing when await file.ReadAsync(session => OwnerSql.Read(session, null), ct) is { StoredIdentity: not OwnerState.Lost }:
                return await sql.WriteAsync(session => RosterSql.SetPhase(session, ClusterPhase.Serving), ct);
            default:
                return false;
        }
    }

    private async Task<bool> FinishLeavesAsync(IReadOnlyDictionary<int, NodeStatus> nodes, CancellationToken ct)
    {
        foreach (NodeStatus node in nodes.Values.Where(n => n.Entry is { State: NodeState.Leaving, IsSeated: false }))
        {
            // A live node can still hand over its only copies.
            bool givesUp = node.Entry.IsForced && !node.IsLive && rollCall.Age > RollCall.SilenceMax;
            bool mayLeave = repair.Census?.Of(node.Entry) is { } counts && counts.Lacking <= (givesUp ? counts.Sole : 0);
            if (mayLeave && await sql.WriteAsync(session => TryRemove(session, node.Id, givesUp), ct))
            {
                tasks.Logger.NodeLeft(node.Entry.Name);
                return true;
            }
        }
        return false;
    }

    // The census is old by now. Only this transaction shows that every object has its copies elsewhere.
    private static bool TryRemove(SqlSession session, int id, bool givesUp)
    {
        Roster roster = RosterSql.Read(session);
        if (roster.Find(id) is not { State: NodeState.Leaving } node || CopySql.IsNeeded(session, id, roster.ShapeOfFolders().Copies, givesUp))
        {
            return false;
        }

        // Its engine may have registered after the request to leave.
        HolderSql.SetState(session, node.Name, HolderState.Leaving, roster.Find(node.Successor)?.Name);
        if (!givesUp && HolderSql.HasReplicas(session, node.Name))
        {
            return false;
        }
        HolderSql.SetState(session, node.Name, HolderState.Lost, roster.Find(node.Successor)?.Name);
        CopySql.ForgetNode(session, id);
        return RosterSql.Store(session, node with { State = NodeState.Left });
    }

    // A new number of voters or copies takes effect when a rolling restart has given it to all members.
    private async Task<bool> ReshapeAsync(IReadOnlyDictionary<int, NodeStatus> nodes, CancellationToken ct)
    {
        (ClusterShape stored, ClusterShape own) = (book.Roster!.Shape, book.Options.Shape);
        return own != stored && own.HasBucket == stored.HasBucket && nodes.Values.Count(n => n.Stays) >= own.CopiesMin
            && nodes.Values.All(n => !n.Stays || n.Signal?.Shape == own) && await sql.WriteAsync(session => RosterSql.SetShape(session, own), ct);
    }
}
