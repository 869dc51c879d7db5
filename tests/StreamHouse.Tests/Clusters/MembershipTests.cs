using System.Net;
using StreamHouse.Client;
using StreamHouse.Services.Starting;

namespace StreamHouse.Tests.Clusters;

/// <summary>Nodes that come and go.</summary>
public sealed class MembershipTests
{
    [Fact]
    public async Task A_replaced_voter_hands_over_its_seat_and_its_copies_and_stops()
    {
        await using TestCluster cluster = new(voters: 3);
        await cluster.FoundAsync();
        await using StreamHouseClient client = cluster.Connect("b");
        (await Should.ThrowAsync<StreamHouseException>(client.Nodes.LeaveAsync("a"))).Message.ShouldContain("Start a new node first");
        (await Should.ThrowAsync<StreamHouseException>(client.Nodes.LeaveAsync("z"))).Message.ShouldContain("has no node 'z'");
        await cluster.StartAsync("d");

        await client.Nodes.ReplaceAsync("a", "d");

        await cluster["a"].Completion.WaitAsync(Eventually.Limit);
        await cluster.AwaitNodesAsync("b", nodes => nodes.Find("a") is null && nodes.Find("d") is { Seat: NodeSeat.Voter, Copies: >= 3 });
        await cluster.ShouldRefuseAsync("a", [], ExitCode.DataRefused, "has left the cluster");
        await cluster.StopAsync("b");
        await cluster.ShouldServeAsync("d");
    }

    [Fact]
    public async Task The_only_voter_leaves_with_the_only_copies_and_nothing_is_lost()
    {
        await using TestCluster cluster = new(voters: 1);
        await cluster.FoundAsync();
        await cluster.StartAsync("b");
        await using StreamHouseClient client = cluster.Connect("b");

        await client.Nodes.LeaveAsync("a");

        await cluster["a"].Completion.WaitAsync(Eventually.Limit);
        await cluster.StopAsync("b");
        await cluster.StartAsync("b");
        await cluster.ShouldServeAsync("b");
    }

    [Fact]
    public async Task The_stream_of_events_shows_a_loss_and_a_join()
    {
        await using TestCluster cluster = new(voters: 1);
        await cluster.StartAllAsync("a", "b");
        await using StreamHouseClient client = cluster.Connect("a");
        using CancellationTokenSource late = new(Eventually.Limit);
        await using IAsyncEnumerator<ClusterEventKind> events = client.Admin.WatchClusterAsync(late.Token)
            .Where(e => e.Agent.Id == "b" && e.Kind != ClusterEventKind.Health).Select(e => e.Kind).GetAsyncEnumerator(late.Token);
        (await events.MoveNextAsync()).ShouldBeTrue();

        await cluster.StopAsync("b");
        (await events.MoveNextAsync(), events.Current).ShouldBe((true, ClusterEventKind.Lost));
        await cluster.StartAsync("b");
        (await events.MoveNextAsync(), events.Current).ShouldBe((true, ClusterEventKind.Joined));
    }

    [Fact]
    public async Task A_minority_acknowledges_nothing_but_lists_the_nodes_and_stays_alive()
    {
        await using TestCluster cluster = new(voters: 3);
        await cluster.FoundAsync();
        await using StreamHouseClient client = cluster.Connect("a");
        await client.Admin.CreateTopicAsync(new("refused") { Partitions = 1 });
        await cluster.StopAsync("b");
        await cluster.StopAsync("c");

        await using (Producer producer = client.CreateProducer(
            new() { Linger = TimeSpan.Zero, Idempotent = false, RequestTimeout = TimeSpan.FromSeconds(1), DeliveryTimeout = TimeSpan.FromSeconds(2) }))
        {
            await Should.ThrowAsync<StreamHouseException>(async () => await producer.SendAsync("refused", default, "alone"u8.ToArray()));
        }

        await cluster.AwaitNodesAsync("a", nodes => nodes is { Leader: null, VotersLive: 1, Nodes.Count: 3 });
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        (await http.GetAsync($"{cluster["a"].Endpoints.Http}/health/live")).StatusCode.ShouldBe(HttpStatusCode.OK);
        await cluster.StartAsync("b");
        await cluster.ShouldServeAsync("a");
    }

    [Fact]
    public async Task All_nodes_stop_cleanly_at_the_same_time_and_start_again()
    {
        await using TestCluster cluster = new(voters: 3);
        cluster.Site.Shared.Add("ShutdownTimeout=30s");
        await cluster.FoundAsync();

        await Task.WhenAll(cluster.Site.Seeds.Select(name => cluster[name].StopAsync()));

        await cluster.StartAllAsync("a", "b", "c");
        await cluster.ShouldServeAsync("c");
    }
}
