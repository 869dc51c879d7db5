using StreamHouse.Raft;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Leading;

/// <summary>Computes what a new leader computes first, and drops the results. A rehearsal has one node, so it runs none of the code for several.</summary>
internal static class DryRun
{
    /// <summary>Returns the seats that this node would choose if it led, and heard all nodes. It only reads the book.</summary>
    public static SeatPlan Lead(RosterBook book, TimeProvider clock)
    {
        Roster roster = book.Roster!;
        RollCall rollCall = new(book, clock);
        foreach (RosterEntry node in roster.Nodes)
        {
            rollCall.Hear(new(node.Id, node.Run, roster.Shape) { Time = clock.GetUtcNow() });
        }
        _ = rollCall.ReadMajorityTime();
        _ = NodePast.None.Add(new Landmark(0, 0, 1)).Add(new Landmark(0, 0, 2));
        NodeId[] voters = [.. roster.Nodes.Where(node => node.IsSeated).Select(node => new NodeId(node.Id))];
        GroupStatus raft = new(Role.Leader, 0, 0, voters, []) { Matches = voters.ToDictionary(voter => voter, _ => 0L) };
        new KeptEntries().Learn(book.Id, raft);
        return SeatPlan.Choose(rollCall.List(), [.. voters.Select(voter => voter.Value)], roster.Shape.Voters, book.Id, book.Options.Seeds);
    }
}
