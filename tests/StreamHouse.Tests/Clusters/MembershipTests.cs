using System.Net;
using System.Text;
using StreamHouse.Cli;
using StreamHouse.Client;
using StreamHouse.Hosting;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;
using Terminal = StreamHouse.Cli.Shell.Terminal;

namespace StreamHouse.Tests.Clusters;

/// <summary>Nodes that come and go.</summary>
[Full]
public sealed class MembershipTests
{
    /// <summary>The site's short limit is for nodes without a majority. A hand-over on a busy machine needs more.</summary>
    private const string CleanStop = "ShutdownTimeout=30s";

    [Fact]
    public async Task A_replaced_voter_hands_over_its_seat_and_its_copies_and_stops()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        cluster.Site.Shared.Add(CleanStop);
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
    public async Task The_command_waits_for_the_new_node_and_replaces_a_voter_that_is_down()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await cluster.StopAsync("a");
        using MemoryStream output = new();
        await using StringWriter error = new();

        Task<int> command = RunAsync(cluster["b"], "node replace a d", output, error);
        await cluster.StartAsync("d");

        (await command.WaitAsync(Eventually.Limit)).ShouldBe(0, error.ToString());
        Encoding.UTF8.GetString(output.ToArray()).ShouldStartWith("a has left the cluster.");
        await cluster.AwaitNodesAsync("b", nodes => nodes.Find("a") is null && nodes.Find("d") is { Seat: NodeSeat.Voter, Copies: >= 3 });
        await cluster.StopAsync("b");
        await cluster.ShouldServeAsync("d");
    }

    [Fact]
    public async Task Five_voters_survive_the_loss_of_their_leader_and_one_more()
    {
        string[] names = ["a", "b", "c", "d", "e"];
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 5);
        await cluster.StartAllAsync(names);
        await cluster.CreateTopicAsync();
        string? leader = null;
        await cluster.AwaitNodesAsync("a", nodes => (leader = nodes.Leader) is not null && nodes.VotersLive == 5);
        string[] others = [.. names.Where(name => name != leader)];

        await Task.WhenAll(cluster.StopAsync(leader!), cluster.StopAsync(others[0]));

        await cluster.ShouldServeAsync(others[1]);
        await cluster.AwaitNodesAsync(others[1], nodes => nodes is { Leader: not null, VotersWanted: 5, VotersLive: 3, LostObjects: 0 });
    }

    [Fact]
    public async Task The_only_voter_leaves_with_the_only_copies_and_nothing_is_lost()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        cluster.Site.Shared.Add(CleanStop);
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
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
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
    [Long("It waits for real timeouts.")]
    public async Task A_minority_acknowledges_nothing_but_lists_the_nodes_and_stays_alive()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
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
        const string Cause = "This server runs, but it reaches no majority of the cluster's voters.";
        await using StringWriter failed = new(), waiting = new();
        var note = TextWriter.Synchronized(waiting);
        Task<int> produce = RunAsync(cluster["a"], "produce refused late", Stream.Null, note);
        (await RunAsync(cluster["a"], "topic create other --timeout 1s", Stream.Null, failed)).ShouldNotBe(0);
        failed.ToString().ShouldContain(Cause);
        await AwaitTextAsync(note, waiting, $"Records wait for their acknowledgement. {Cause}");
        await cluster.StartAsync("b");
        await cluster.ShouldServeAsync("a");
        (await produce).ShouldBe(0, waiting.ToString());
    }

    [Fact]
    [Long("It waits for real timeouts.")]
    public async Task Health_and_a_waiting_producer_tell_of_a_missing_node_until_it_returns()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await using StreamHouseClient client = cluster.Connect("a");
        await using StringWriter waiting = new();
        var note = TextWriter.Synchronized(waiting);
        const string Create = "topic create strict -p 1 --durability quorum --replication-factor 3 --config min.insync.replicas=3 --timeout 60s";
        (await RunAsync(cluster["a"], Create, Stream.Null, note)).ShouldBe(0, waiting.ToString());

        await cluster.StopAsync("c");

        await Eventually.TrueAsync(async () => await client.Insight.GetHealthAsync() is { State: FleetHealthState.Degraded } health
            && health.Checks.Any(check => check is { Name: "servers", Agents: ["c"], Error: "The node is down. See 'streamctl node list'." }));
        await Eventually.TrueAsync(async () =>
            await client.Replicas.DescribeAsync(new("strict", 0)) is { Leader: not null, IsUnderReplicated: true });
        Task<int> produce = RunAsync(cluster["a"], "produce strict late", Stream.Null, note);
        await AwaitTextAsync(note, waiting, "in sync for min.insync.replicas=3");
        produce.IsCompleted.ShouldBeFalse();
        await cluster.StartAsync("c");
        (await produce).ShouldBe(0, waiting.ToString());
        await Eventually.TrueAsync(async () => (await client.Insight.GetHealthAsync()).State == FleetHealthState.Ready);
    }

    [Fact]
    public async Task All_nodes_stop_cleanly_at_the_same_time_and_start_again()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        cluster.Site.Shared.Add(CleanStop);
        await cluster.FoundAsync();

        await Task.WhenAll(cluster.Site.Seeds.Select(name => cluster[name].StopAsync()));

        await cluster.StartAllAsync("a", "b", "c");
        await cluster.ShouldServeAsync("c");
    }

    private static Task<int> RunAsync(StreamHouseServer server, string line, Stream output, TextWriter error) => Streamctl.RunAsync(
        line.Split(' '),
        new Terminal
        {
            Input = Stream.Null,
            Output = output,
            Error = error,
            Environment = name => name == "STREAMHOUSE_ADDR" ? server.Endpoints.Grpc : null,
        },
        TestContext.Current.CancellationToken);

    private static Task AwaitTextAsync(TextWriter synchronized, StringWriter written, string text) => Eventually.TrueAsync(() =>
    {
        lock (synchronized)
        {
            return written.ToString().Contains(text);
        }
    });
}
