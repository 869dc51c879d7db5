using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using static StreamHouse.Raft.Tests.Core.Replicas;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>Drives the parts of one group by hand, without a network, a log or a clock.</summary>
public sealed class GroupTickTests
{
    private readonly RaftNode _node = Start(Stored([], term: 1));
    private readonly GroupContext _context = new(
        new() { ClusterId = "test", Node = new(1), Listen = new(IPAddress.Loopback, 0), Peers = new Dictionary<NodeId, EndPoint>() },
        Network: null!, Log: null!, NullLogger.Instance, OnWake: () => { }, Fail: _ => { });

    /// <summary>A healed connection delivers all the pre-votes of the cut at once. Each of them is a nudge.</summary>
    [Fact]
    public void Burst_of_nudges_gets_a_heartbeat_and_does_not_depose_the_leader()
    {
        _node.Elect();
        _node.Drain();
        Pace pace = new(1, _node, _context);

        for (int nudge = 0; nudge < 100; nudge++)
        {
            pace.OnNudge(new(2));
        }

        _node.Role.ShouldBe(Role.Leader);
        _node.Drain().ShouldContain(m => m.Kind == MessageKind.Heartbeat && m.To == Ids[1]);
    }

    /// <summary>What a voter has applied exposes a node that comes back from a copy. So it must not lag for a slow heartbeat.</summary>
    [Fact]
    public void Deferred_commit_leaves_with_the_next_tick_of_the_node()
    {
        RaftNode[] nodes = [.. Ids[..3].Select(id => new RaftNode(id, Options with { DefersCommits = true }, Stored([], term: 1), seed: 1))];
        nodes[0].Campaign();
        nodes.Settle();
        nodes[0].Propose("command"u8.ToArray());
        nodes.Settle();
        nodes[1].AppliedIndex.ShouldBe(1);
        Pace pace = new(1, nodes[0], _context with { Options = _context.Options with { DefersCommits = true } });

        pace.TryAnnounceCommit().ShouldBeTrue();

        nodes.Settle();
        nodes.ShouldAllBe(n => n.AppliedIndex == 2);
        pace.TryAnnounceCommit().ShouldBeFalse();
    }

    [Fact]
    public async Task Confirmed_read_waits_for_its_entries_only_while_there_is_a_leader()
    {
        OpenRequests requests = new(_node, _context);
        Request read = new(RequestKind.Read);
        _node.Step(_node.To(MessageKind.Heartbeat, from: 1, term: 1));
        requests.Add(read);
        requests.OnReadsConfirmed(new(read.Index, 5));
        TickOften();
        read.Task.IsCompleted.ShouldBeFalse();

        _node.ForgetLeader();
        TickOften();

        requests.IsEmpty.ShouldBeTrue();
        (await TestCluster.FailureOf(read.Task)).Error.ShouldBe(ReplicaError.NotLeader);

        void TickOften()
        {
            for (int tick = 0; tick < 100; tick++)
            {
                requests.OnTick();
                requests.Settle();
            }
        }
    }
}
