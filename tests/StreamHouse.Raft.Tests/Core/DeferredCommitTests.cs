using static StreamHouse.Raft.Tests.Core.Replicas;

namespace StreamHouse.Raft.Tests.Core;

public sealed class DeferredCommitTests
{
    [Fact]
    public void Commit_travels_with_the_next_append_or_heartbeat_but_a_membership_change_does_not_wait()
    {
        RaftNode[] nodes = [.. Ids[..3].Select(id => new RaftNode(id, Options with { DefersCommits = true }, Stored([], term: 1), seed: 1))];
        nodes[0].Campaign();
        nodes.Settle();

        for (int index = 2; index <= 3; index++)
        {
            nodes[0].Propose("command"u8.ToArray());
            nodes.Settle().Select(m => m.Kind).Distinct().ShouldBe([MessageKind.Append, MessageKind.AppendAccepted]);
            nodes.Select(n => n.AppliedIndex).ShouldBe([index, index - 1, index - 1]);
        }
        nodes[0].Tick(Options.HeartbeatTicks);
        nodes.Settle();
        nodes.ShouldAllBe(n => n.AppliedIndex == 3);

        nodes[0].ProposeMembership(Three.WithLearner(Ids[3]));
        nodes.Settle();
        nodes.ShouldAllBe(n => n.Membership.Contains(Ids[3]));
    }

    [Fact]
    public void Announcement_sends_a_deferred_commit_once()
    {
        RaftNode[] nodes = [.. Ids[..3].Select(id => new RaftNode(id, Options with { DefersCommits = true }, Stored([], term: 1), seed: 1))];
        nodes[0].Campaign();
        nodes.Settle();
        nodes[0].Propose("command"u8.ToArray());
        nodes.Settle();

        nodes[0].AnnounceCommit();
        nodes.Settle();
        nodes.ShouldAllBe(n => n.AppliedIndex == 2);

        nodes[0].AnnounceCommit();
        nodes.Settle().ShouldBeEmpty();
        nodes[0].Propose("command"u8.ToArray());
        nodes.Settle();
        nodes.Select(n => n.AppliedIndex).ShouldBe([3, 2, 2]);
    }
}
