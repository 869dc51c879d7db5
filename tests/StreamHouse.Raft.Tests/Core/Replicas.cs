namespace StreamHouse.Raft.Tests.Core;

/// <summary>Drives one replica by hand, with a disk and a state machine that finish at once.</summary>
internal static class Replicas
{
    public static RaftOptions Options { get; } = new() { ClusterId = 17 };

    public static ReplicaId[] Ids { get; } = [.. Enumerable.Range(1, 7).Select(n => new ReplicaId((uint)n, 1))];

    public static Membership Three { get; } = new(Ids[..3]);

    /// <summary>A log whose entries have these terms.</summary>
    public static Entry[] Log(params IEnumerable<long> terms) =>
        [.. terms.Select((term, i) => Entry.Create(i + 1, term, EntryKind.Command, new[] { (byte)i }))];

    public static StoredState Stored(Entry[] log, long term, Membership? membership = null) =>
        new() { Snapshot = Snapshot.Founding(membership ?? Three), Entries = log, HardState = new HardState(term, ReplicaId.None, 0) };

    public static RaftNode Start(StoredState stored, int position = 0) => new(Ids[position], Options, stored, seed: 1);

    public static Message To(this RaftNode node, MessageKind kind, int from, long term) =>
        new() { Kind = kind, ClusterId = Options.ClusterId, From = Ids[from], To = node.Id, Term = term };

    /// <summary>Does all the replica's work, and returns its messages.</summary>
    public static List<Message> Drain(this RaftNode node, Ready? ready = null, bool applies = true)
    {
        List<Message> sent = [];
        ready ??= new Ready();
        while (node.TakeReady(ready))
        {
            sent.AddRange(ready.Messages);
            node.ReportStored(ready.Write);
            if (applies)
            {
                node.ReportApplied(ready.CommittedEntries.IsEmpty ? ready.SnapshotToApply?.Index ?? 0 : ready.CommittedEntries.Span[^1].Index);
            }
        }
        return sent;
    }

    /// <summary>Runs a group until no message is left, and returns all its messages.</summary>
    public static List<Message> Settle(this RaftNode[] nodes, Ready? ready = null)
    {
        List<Message> all = [.. nodes.SelectMany(n => n.Drain(ready))];
        for (int i = 0; i < all.Count; i++)
        {
            if (Array.Find(nodes, n => n.Id == all[i].To) is { } receiver)
            {
                receiver.Step(all[i]).ShouldBe(StepResult.Accepted);
                all.AddRange(receiver.Drain(ready));
            }
        }
        return all;
    }

    /// <summary>Grants the replica every vote that it asks for.</summary>
    public static void Elect(this RaftNode node)
    {
        node.Campaign();
        foreach (MessageKind grant in new[] { MessageKind.PreVoteGranted, MessageKind.VoteGranted })
        {
            node.Drain(applies: false).ForEach(request => node.Step(node.To(grant, (int)request.To.Node - 1, request.Term)));
        }
        node.Role.ShouldBe(Role.Leader);
    }
}
