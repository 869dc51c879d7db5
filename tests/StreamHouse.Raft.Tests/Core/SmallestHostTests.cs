namespace StreamHouse.Raft.Tests.Core;

/// <summary>The least that a host must do, with a disk and a network that never fail.</summary>
public sealed class SmallestHostTests
{
    [Fact]
    public void Three_replicas_elect_a_leader_and_apply_a_command()
    {
        ReplicaId[] ids = [new(1, 1), new(2, 1), new(3, 1)];
        StoredState founding = new() { Snapshot = Snapshot.Founding(new Membership(ids)) };
        RaftNode[] nodes = [.. ids.Select(id => new RaftNode(id, new RaftOptions { ClusterId = 7 }, founding, seed: id.Value))];
        List<(ReplicaId, byte)> applied = [];
        Ready ready = new();

        nodes[0].Campaign();
        Settle();
        nodes[0].Propose(new byte[] { 42 }).IsAccepted.ShouldBeTrue();
        Settle();

        applied.ShouldBe(ids.Select(id => (id, (byte)42)), ignoreOrder: true);

        void Settle()
        {
            while (nodes.FirstOrDefault(n => n.TakeReady(ready)) is { } node)
            {
                node.ReportStored(ready.Write);
                foreach (Message message in ready.Messages)
                {
                    nodes[message.To.Node - 1].Step(message).ShouldBe(StepResult.Accepted);
                }
                foreach (Entry entry in ready.CommittedEntries.Span)
                {
                    applied.AddRange(entry.Kind == EntryKind.Command ? [(node.Id, entry.Data.Span[0])] : []);
                    node.ReportApplied(entry.Index);
                }
            }
        }
    }
}
