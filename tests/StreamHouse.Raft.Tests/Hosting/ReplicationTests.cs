using StreamHouse.Raft.Hosting.Groups;
using static StreamHouse.Raft.Tests.Hosting.TestCluster;

namespace StreamHouse.Raft.Tests.Hosting;

[Full]
public sealed class ReplicationTests
{
    private static CancellationToken Never => CancellationToken.None;

    [Fact]
    public async Task Writes_are_read_on_every_node_and_survive_a_restart_of_all()
    {
        await using TestCluster cluster = new();
        await cluster.StartAllAsync();
        string[] commands = ["small", new('b', 300_000), "", "small again"];
        foreach (string command in commands)
        {
            await cluster.WriteAsync(command);
        }
        foreach (TestNode node in cluster.Nodes.ToArray())
        {
            (await ReadAsync(node)).ShouldBe(commands);
        }

        for (int node = 1; node <= 3; node++)
        {
            await cluster.StopAsync(node);
        }
        await cluster.StartAsync(1);

        (await ReadAsync(await cluster.StartAsync(3))).ShouldBe(commands);
    }

    [Fact]
    public async Task Lagging_node_gets_a_snapshot_and_restarts_from_it()
    {
        await using TestCluster cluster = new() { Configure = o => o with { SnapshotAfterBytes = 1000 } };
        await cluster.StartAllAsync();
        await cluster.WriteAsync("first");
        await ReadAsync(cluster[3]);
        await cluster.StopAsync(3);
        string[] commands = ["first", .. Enumerable.Range(0, 20).Select(i => $"{i}{new string('x', 20_000)}")];
        foreach (string command in commands[1..])
        {
            await cluster.WriteAsync(command);
        }

        (await ReadAsync(await cluster.StartAsync(3))).ShouldBe(commands);
        cluster[3].Journals[0].Restores.ShouldBeGreaterThan(0);

        await cluster.StopAsync(3);
        (await ReadAsync(await cluster.StartAsync(3))).ShouldBe(commands);
    }

    [Fact]
    public async Task Leader_that_is_cut_off_neither_reads_nor_commits()
    {
        await using TestCluster cluster = new() { HasRelays = true };
        await cluster.StartAllAsync();
        TestNode old = await cluster.WriteAsync("before");

        cluster.Isolate(old.Id);
        Task lost = old.Group.ProposeAsync("lost"u8.ToArray(), Never);
        Task stale = old.Group.ReadBarrierAsync(Never);
        await cluster.WriteAsync("after", except: old);

        (await FailureOf(stale)).Error.ShouldBe(ReplicaError.NotLeader);
        (await FailureOf(lost)).Error.ShouldBeOneOf(ReplicaError.OutcomeUnknown, ReplicaError.NotLeader);
        cluster.Heal();
        (await ReadAsync(old)).ShouldBe(["before", "after"]);
    }

    [Fact]
    public async Task Node_is_replaced_through_a_learner_and_then_leads()
    {
        await using TestCluster cluster = new();
        await cluster.StartAllAsync();
        await cluster.WriteAsync("before");
        cluster.Nodes.ToList().ForEach(n => n.Host.AddPeer(new(4), cluster.AddressOf(4)));
        TestNode fourth = await cluster.StartAsync(4);

        await cluster.OnLeaderAsync(g => g.ChangeMembershipAsync(Ids(1, 2, 3), Ids(4), Never));
        (await ReadAsync(fourth)).ShouldBe(["before"]);
        await cluster.OnLeaderAsync(g => g.ChangeMembershipAsync(Ids(2, 3, 4), [], Never));
        await ReadAsync(fourth);
        await cluster.StopAsync(1);
        cluster.Nodes.ToList().ForEach(n => n.Host.RemovePeer(new(1)));
        await Eventually.TrueAsync(async () => await cluster.OnLeaderAsync(g => g.TransferLeadershipAsync(new(4), Never)) == fourth, "node 4 leads");

        // Nodes 3 and 4 are a majority only in the new membership, which node 4 must find in its log.
        await cluster.StopAsync(2);
        await cluster.StopAsync(4);
        fourth = await cluster.StartAsync(4);
        await cluster.WriteAsync("after");
        (await ReadAsync(fourth)).ShouldBe(["before", "after"]);
        (await fourth.Group.GetStatusAsync(Never)).Voters.ShouldBe(Ids(2, 3, 4));
    }

    [Fact]
    public async Task Follower_names_the_leader()
    {
        await using TestCluster cluster = new();
        await cluster.StartAllAsync();

        await Eventually.TrueAsync(
            async () =>
            {
                TestNode leader = await cluster.LeaderAsync();
                Task proposal = cluster.Nodes.First(n => n != leader).Group.ProposeAsync("x"u8.ToArray(), Never).WaitAsync(Eventually.Limit);
                return await Record.ExceptionAsync(() => proposal) is ReplicaException { Error: ReplicaError.NotLeader } e && e.Leader == leader.Id;
            },
            "a follower refuses a proposal and names the leader");
    }

    [Fact]
    public async Task Snapshot_above_the_limit_stops_the_host_and_a_higher_limit_starts_it()
    {
        await using TestCluster cluster = new() { Size = 1, Configure = o => o with { SnapshotAfterBytes = 200, SnapshotBytesMax = 100 } };
        TestNode node = await cluster.StartAsync(1);
        await cluster.WriteAsync(new('x', 200));

        (await FailureOf(node.Host.Completion)).Message.ShouldContain("Raise SnapshotBytesMax");

        await cluster.StopAsync(1);
        cluster.Configure = o => o with { SnapshotAfterBytes = 200 };
        (await ReadAsync(await cluster.StartAsync(1))).ShouldBe([new('x', 200)]);
    }

    [Fact]
    public async Task Bad_requests_are_refused_with_the_reason()
    {
        await using TestCluster cluster = new() { Size = 1, Configure = o => o with { EntryBytesMax = 2000, PendingBytesMax = 5000 } };
        TestNode node = await cluster.StartAsync(1);
        RaftGroup group = (await cluster.WriteAsync("first")).Group;

        (await FailureOf(group.ProposeAsync(new byte[2001], Never))).Message.ShouldContain("EntryBytesMax");
        (await FailureOf(group.ChangeMembershipAsync([], Ids(1), Never))).Message.ShouldContain("voter");
        (await FailureOf(group.ChangeMembershipAsync(Ids(1, 9), [], Never))).Message.ShouldContain("AddPeer");
        (await FailureOf(group.TransferLeadershipAsync(new(9), Never))).Error.ShouldBe(ReplicaError.Invalid);
        Should.Throw<ArgumentException>(() => node.Host.AddGroup(1, Ids(1), new Journal())).Message.ShouldContain("already");
        Should.Throw<ArgumentException>(() => node.Host.AddGroup(2, Ids(1, 9), new Journal())).Message.ShouldContain("not a peer");

        node.Host.AddPeer(new(2), cluster.AddressOf(2));
        node.Log.Hang();
        Task change = group.ChangeMembershipAsync(Ids(1), Ids(2), Never);
        (await FailureOf(group.ChangeMembershipAsync(Ids(1, 2), [], Never))).Error.ShouldBe(ReplicaError.Busy);
        Task<object?>[] waiting = [group.ProposeAsync(new byte[2000], Never), group.ProposeAsync(new byte[2000], Never)];
        (await FailureOf(group.ProposeAsync(new byte[2000], Never))).Error.ShouldBe(ReplicaError.Busy);
        node.Log.Resume();

        await change.WaitAsync(Eventually.Limit, Never);
        (await Task.WhenAll(waiting).WaitAsync(Eventually.Limit, Never)).ShouldBe([2, 3]);
        (await group.ProposeAsync(new byte[2000], Never)).ShouldBe(4);
    }
}
