using static StreamHouse.Raft.Tests.Core.Replicas;

namespace StreamHouse.Raft.Tests.Core;

public sealed class BacklogTests
{
    [Fact]
    public void Stalled_state_machine_gets_one_snapshot_and_later_only_the_newest()
    {
        RaftNode node = Start(Stored([], 0));
        List<long> handedOut = [];

        foreach (long index in new long[] { 10, 20, 30 })
        {
            node.Step(node.To(MessageKind.Snapshot, 1, 1) with { Snapshot = Snapshot.Create(index, 1, Three, default) });
            Work();
        }
        node.ReportApplied(10);
        Work();

        handedOut.ShouldBe([10, 30]);

        void Work()
        {
            Ready ready = new();
            while (node.TakeReady(ready))
            {
                node.ReportStored(ready.Write);
                if (ready.SnapshotToApply is { } snapshot)
                {
                    handedOut.Add(snapshot.Index);
                }
            }
        }
    }
}
