using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Replication.Rosters;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Leading;

/// <summary>Moves Raft's membership towards the <see cref="SeatPlan"/>, one step at a time. For one caller at a time.</summary>
internal sealed class SeatKeeper(RaftGroup group, ISqlExecutor sql, RosterBook book, NodeTasks tasks)
{
    /// <summary>A learner may vote when it lacks at most this many entries.</summary>
    private const int LagMax = 100;

    /// <summary>For each seated node outside the membership, an index at which this leader had applied a membership without it.</summary>
    private readonly Dictionary<int, long> _outSince = [];

    /// <summary>The last plan.</summary>
    public SeatPlan? Plan { get; private set; }

    /// <summary>Takes the next step. Returns false if there is none now.</summary>
    public async Task<bool> StepAsync(GroupStatus raft, IReadOnlyDictionary<int, NodeStatus> nodes, CancellationToken ct)
    {
        Roster roster = book.Roster!;
        int[] voters = [.. raft.Voters.Select(n => n.Value)];
        SeatPlan plan = Plan = SeatPlan.Choose(nodes, voters, roster.Shape.Voters, book.Id, book.Options.Seeds);
        Invariant.Check(plan.Voters.Count % 2 == 1 && !plan.Voters.Overlaps(plan.Waiting), "A plan has an odd number of voters, and none of them waits.");
        int[] learners = [.. plan.Voters.Union(plan.Waiting).Except(voters).Order()];
        if (raft.IsJoint)
        {
            return false;
        }
        if (FindSuccessor(raft, plan, nodes) is { } successor)
        {
            await group.TransferLeadershipAsync(new(successor.Id), CancellationToken.None);
        }
        else if (learners.Where(id => !nodes[id].Entry.IsSeated).ToArray() is [_, ..] unseated)
        {
            await sql.WriteAsync(session => unseated.Count(id => RosterSql.SetSeated(session, id, isSeated: true)), ct);
        }
        else if (!learners.SequenceEqual(raft.Learners.Select(n => n.Value)))
        {
            await ChangeAsync(voters, learners);
        }
        else if (!plan.Voters.SetEquals(voters) && plan.Voters.Except(voters).All(id => IsCurrent(raft, id))
            && 2 * plan.Voters.Count(id => nodes.GetValueOrDefault(id) is { IsLive: true }) > plan.Voters.Count)
        {
            Invariant.Check(plan.Voters.Except(voters).All(id => nodes[id].Entry.IsSeated), "A node is seated before it votes.");
            await ChangeAsync(plan.Voters, plan.Waiting);
            string names = string.Join(", ", plan.Voters.Select(id => roster.Find(id)?.Name).Order(StringComparer.Ordinal));
            tasks.Logger.VotersChanged(names);
        }
        else
        {
            return await UnseatAsync(raft, nodes, ct);
        }
        return true;
    }

    /// <summary>Whether a member has nearly the whole log.</summary>
    public static bool IsCurrent(GroupStatus raft, int id) => raft.Matches.GetValueOrDefault(new(id)) is > 0 and var match && raft.LastIndex - match <= LagMax;

    private static Version VersionOf(RosterEntry node) => Version.TryParse(node.Version.Split('+', '-')[0], out Version? version) ? version : new();

    // Only a leader with the newest program knows every call of the others, and can migrate the schema.
    private NodeStatus? FindSuccessor(GroupStatus raft, SeatPlan plan, IReadOnlyDictionary<int, NodeStatus> nodes)
    {
        NodeStatus? best = nodes.Values.Where(n => n.IsReady && n.Id != book.Id && plan.Voters.Contains(n.Id) && raft.Voters.Contains(new NodeId(n.Id)))
            .Where(n => IsCurrent(raft, n.Id)).MaxBy(n => (n.Entry.Schema, VersionOf(n.Entry)));
        return best is not null && nodes.GetValueOrDefault(book.Id)?.Entry is { } me && me.Run == book.Run
            && (me.State != NodeState.Member || (best.Entry.Schema, VersionOf(best.Entry)).CompareTo((me.Schema, VersionOf(me))) > 0)
            ? best
            : null;
    }

    private Task ChangeAsync(IEnumerable<int> voters, IEnumerable<int> learners) =>
        group.ChangeMembershipAsync(voters.Select(id => new NodeId(id)), learners.Select(id => new NodeId(id)), CancellationToken.None);

    // A voter that has not applied the change still needs the old quorum. So a former member keeps its streams until all have.
    private async Task<bool> UnseatAsync(GroupStatus raft, IReadOnlyDictionary<int, NodeStatus> nodes, CancellationToken ct)
    {
        int[] outside = [.. book.Roster!.Nodes.Where(n => n.IsSeated).Select(n => n.Id).Except(raft.Voters.Concat(raft.Learners).Select(n => n.Value))];
        foreach (int id in _outSince.Keys.Except(outside).ToArray())
        {
            _outSince.Remove(id);
        }
        Array.ForEach(outside, id => _outSince.TryAdd(id, raft.AppliedIndex));
        long applied = raft.Voters.Min(v => nodes.GetValueOrDefault(v.Value) is { } voter ? voter.Signal?.AppliedIndex ?? 0 : long.MaxValue);
        int[] done = [.. outside.Where(id => _outSince[id] <= applied)];
        return done.Length > 0 && await sql.WriteAsync(session => done.Count(id => RosterSql.SetSeated(session, id, isSeated: false)), ct) > 0;
    }
}
