using StreamHouse.Raft.Hosting.Groups;
using static StreamHouse.Raft.Tests.Hosting.TestCluster;

namespace StreamHouse.Raft.Tests.Hosting;

public sealed class HostFailureTests
{
    private static CancellationToken Never => CancellationToken.None;

    [Theory]
    [InlineData("disk")]
    [InlineData("state machine")]
    public async Task Failure_stops_the_host_and_acknowledges_nothing(string part)
    {
        await using TestCluster cluster = new() { Size = 1 };
        TestNode node = await cluster.StartAsync(1);
        await cluster.WriteAsync("first");
        (node.Log.Fails, node.Journals[0].Fails) = (part == "disk", part != "disk");

        (await FailureOf(node.Group.ProposeAsync("second"u8.ToArray(), Never)))
            .Error.ShouldBeOneOf(ReplicaError.OutcomeUnknown, ReplicaError.Stopped);

        (await FailureOf(node.Host.Completion)).Message.ShouldContain($"The {part} is broken.");
        (await FailureOf(node.Group.ReadBarrierAsync(Never))).Error.ShouldBe(ReplicaError.Stopped);
        node.Commands.ShouldBe(["first"]);
    }

    [Fact, Full]
    public async Task Nothing_is_acknowledged_before_a_majority_has_synced_it()
    {
        await using TestCluster cluster = new();
        await cluster.StartAllAsync();
        TestNode leader = await cluster.WriteAsync("first");
        TestNode[] followers = [.. cluster.Nodes.Where(n => n != leader)];
        Array.ForEach(followers, f => f.Log.Hang());

        Task write = cluster.WriteAsync("second");
        await Eventually.TrueAsync(() => followers.All(f => f.Log.IsHanging), "both followers write");
        await Task.WhenAll(cluster.Nodes.Select(n => n.Group.GetStatusAsync(Never)));

        cluster.Nodes.SelectMany(n => n.Commands).ShouldNotContain("second");
        followers[0].Log.Resume();
        followers[1].Log.Resume();
        await write;
    }

    [Fact, Full]
    public async Task Node_whose_disk_hangs_loses_its_leadership()
    {
        await using TestCluster cluster = new() { Configure = o => o with { DiskStallTimeout = TimeSpan.FromMilliseconds(500) } };
        await cluster.StartAllAsync();
        TestNode hung = await cluster.WriteAsync("first");

        hung.Log.Hang();
        await cluster.WriteAsync("second");
        await Eventually.TrueAsync(
            () => cluster.Nodes.All(n => n == hung || !n.Host.Peers.Single(p => p.Node == hung.Id).IsAlive), "the peers suspect the node");
        await cluster.WriteAsync("third", except: hung);

        hung.Log.Resume();
        (await ReadAsync(hung)).ShouldBe(["first", "second", "third"]);
    }

    [Fact, Full]
    public async Task Closed_port_starts_the_election_without_any_time_out()
    {
        await using TestCluster cluster = new() { Groups = 0, Configure = o => o with { Tick = TimeSpan.FromMinutes(1) } };
        await cluster.StartAllAsync();

        // Without ticks no lost message is repeated. So all nodes are ready before node 2 campaigns for group 1.
        await Eventually.TrueAsync(() => cluster.Nodes.All(n => n.Host.Peers.All(p => p.IsAlive && p.IsConnected)), "all nodes are connected");
        Journal[] journals = [new(), new(), new()];
        RaftGroup[] groups = [.. Ids(1, 3, 2).Select((node, i) => cluster[node.Value].Host.AddGroup(1, Ids(1, 2, 3), journals[i]))];
        await Eventually.TrueAsync(() => groups[2].IsLeader, "node 2 leads");
        await groups[2].ProposeAsync("first"u8.ToArray(), Never).WaitAsync(Eventually.Limit);
        await Eventually.TrueAsync(() => journals.All(j => j.Commands.Count == 1), "all nodes have the entry");

        await cluster.StopAsync(2);

        await Eventually.TrueAsync(() => groups[..2].Any(g => g.IsLeader), "another node leads");
        (await groups.Single(g => g.IsLeader).ProposeAsync("second"u8.ToArray(), Never).WaitAsync(Eventually.Limit)).ShouldBe(2);
    }

    [Fact, Full]
    public async Task Wiped_node_never_takes_part_under_its_old_id()
    {
        await using TestCluster cluster = new();
        await cluster.StartAllAsync();
        await cluster.WriteAsync("first");
        for (int node = 1; node <= 3; node++)
        {
            await cluster.StopAsync(node);
        }
        Directory.Delete(cluster.FolderOf(2), recursive: true);
        Directory.Delete(cluster.FolderOf(3), recursive: true);

        // Two wiped nodes would be a majority with an empty log. They accept each other, but that does not admit them.
        TestNode[] wiped = [await cluster.StartAsync(2), await cluster.StartAsync(3)];
        await Eventually.TrueAsync(() => wiped.All(n => n.Host.Peers.Any(p => p.IsConnected)), "the wiped nodes are connected");
        wiped.ShouldAllBe(n => !n.Host.IsAdmitted);
        TestNode intact = await cluster.StartAsync(1);

        foreach (TestNode node in wiped)
        {
            (await FailureOf(node.Host.Completion)).Message.ShouldContain("must not vote under its old id");
            node.Group.Leader.ShouldBeNull();
        }
        intact.Group.IsLeader.ShouldBeFalse();
        intact.Host.Completion.IsCompleted.ShouldBeFalse();
    }

    [Fact]
    public async Task Folder_of_another_node_or_cluster_is_refused()
    {
        await using TestCluster cluster = new() { Size = 1 };
        await cluster.StartAsync(1);
        await cluster.StopAsync(1);

        cluster.Configure = o => o with { Node = new(7) };
        (await Should.ThrowAsync<InvalidDataException>(() => cluster.StartAsync(1))).Message.ShouldContain("of cluster 'test', not to node");
        cluster.Configure = o => o with { ClusterId = "other" };
        (await Should.ThrowAsync<InvalidDataException>(() => cluster.StartAsync(1))).Message.ShouldContain("of 'other'");
        cluster.Configure = o => o with { Workers = 0 };
        (await Should.ThrowAsync<ArgumentException>(() => cluster.StartAsync(1))).Message.ShouldContain("Workers");
    }
}
