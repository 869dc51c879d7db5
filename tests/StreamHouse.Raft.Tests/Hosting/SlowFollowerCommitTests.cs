using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using static StreamHouse.Raft.Tests.Core.Replicas;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>Deferred commits for a follower that responds later than the majority.</summary>
public sealed class SlowFollowerCommitTests
{
    [Fact]
    public void Follower_that_responds_after_a_tick_learns_of_the_commit_with_the_next_one()
    {
        RaftNode[] nodes = [.. Ids[..3].Select(id => new RaftNode(id, Options with { DefersCommits = true }, Stored([], term: 1), seed: 1))];
        RaftHostOptions options = new()
        {
            ClusterId = "test", Node = new(1), Listen = new(IPAddress.Loopback, 0), Peers = new Dictionary<NodeId, EndPoint>(), DefersCommits = true,
        };
        Pace pace = new(1, nodes[0], new(options, Network: null!, Log: null!, NullLogger.Instance, OnWake: () => { }, Fail: _ => { }));
        nodes[0].Campaign();
        nodes.Settle();
        pace.TryAnnounceCommit();
        nodes.Settle();

        // The first two commit the entry, and a tick passes, before the third has it.
        nodes[0].Propose("command"u8.ToArray());
        List<Message> delayed = nodes[..2].Settle();
        pace.TryAnnounceCommit();
        delayed.AddRange(nodes[..2].Settle());
        delayed.FindAll(message => message.To == Ids[2]).ForEach(message => nodes[2].Step(message));
        nodes.Settle();
        nodes[0].ProgressOf(Ids[2])?.Match.ShouldBe(2);

        pace.TryAnnounceCommit();
        nodes.Settle();

        nodes.Select(node => node.AppliedIndex).ShouldBe([2, 2, 2]);
    }
}
