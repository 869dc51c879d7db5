using System.Net;
using System.Net.Sockets;
using StreamHouse.Client;
using StreamHouse.Hosting;
using StreamHouse.Testing;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Applying;

public sealed class StartFileTests : ApplyRig
{
    private string Data => Path.Combine(Folder, "data");

    private TestSite Site => TestSite.Quiet.In(Data).With($"Apply={FilePath}");

    [Fact]
    public async Task Malformed_file_stops_the_start_before_any_data_exists()
    {
        Save("s.yaml", "topics: [{name: a, partitions: 010}]\nschemas: [{subject: a, type: avro, schema: '{'}]");

        StreamHouseServerException refusal = await Should.ThrowAsync<StreamHouseServerException>(() => Site.StartEmbeddedAsync());

        refusal.ExitCode.ShouldBe(2);
        refusal.Message.ShouldMatch("s.yaml:1: .*octal.*s.yaml:2: The schema is invalid");
        Directory.Exists(Data).ShouldBeFalse();
    }

    [Fact]
    public async Task Restart_skips_conflicts_and_losses_and_prunes_nothing()
    {
        Save("s.yaml", "topics: [{name: grown, partitions: 3}, {name: unlisted}]\nquotas: [{user: '*', controller_mutation_rate: 0.001}]");
        await using (EmbeddedServer first = await Site.StartEmbeddedAsync())
        {
            Use(first.Endpoints.Grpc);
            await RunAsync("produce grown one");
        }
        Save("s.yaml", "topics:\n- name: grown\n  partitions: 2\n  settings: {retention.ms: 1}\n- name: new1\n- name: new2");

        await using EmbeddedServer second = await Site.StartEmbeddedAsync();

        Use(second.Endpoints.Grpc);
        (await ExportAsync()).ShouldMatch("(?s)name: grown\n    partitions: 3\n  - name: new1.*new2.*unlisted");
        second.Log.ShouldMatch("(?s)s.yaml:3: .*only grow.*s.yaml:4: .*can delete records");
    }

    [Fact]
    public async Task Mirror_follows_when_its_source_appears_and_finished_entries_are_left_alone()
    {
        Save("s.yaml", "topics: [{name: own}]\nmirrors: [{topic: late, link: east}]");
        await using EmbeddedServer west = await Site.With($"Links:east:Address={Server.BootstrapServers}").StartEmbeddedAsync();
        Use(west.Endpoints.Grpc);
        await RunAsync("topic delete own");

        await Client.Admin.CreateTopicAsync(new NewTopic("late"), Ct);

        await Eventually.TrueAsync(() => west.Log.Contains("Skipped changes: 0", StringComparison.Ordinal));
        (await ExportAsync()).ShouldContain("topics: []\nmirrors:\n  - topic: late");
    }

    [Fact]
    public async Task Test_server_takes_the_file_of_a_cluster_and_fails_on_a_refusal()
    {
        Save("s.yaml", "topics: [{name: safe, partitions: 2, durability: quorum, replicationFactor: 3}]");
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { ApplyFile = FilePath }, Ct);
        Use(server.GrpcAddress);
        (await ExportAsync()).ShouldContain("name: safe\n    partitions: 2");

        Save("s.yaml", "queues: [{topic: missing, group: g}]");
        (await Should.ThrowAsync<StreamHouseServerException>(() => TestServer.StartAsync(new TestServerOptions { ApplyFile = FilePath }, Ct)))
            .Message.ShouldContain("s.yaml:1: The queue's topic 'missing'");
    }

    [Fact, Full]
    public async Task Server_is_not_ready_while_it_applies_and_can_be_stopped_then()
    {
        Save("s.yaml", "mirrors: [{topic: orders, link: silent}]");
        using TcpListener silent = new(IPAddress.Loopback, 0);
        silent.Start();
        int port = FreePorts.Next();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        TestSite site = Site.With($"Links:silent:Address={silent.LocalEndpoint}", "Links:silent:Timeout=1m", $"HttpPort={port}");

        Task start = StreamHouseServer.StartAsync(site.ToOptions(), stop.Token);
        using Socket link = await silent.AcceptSocketAsync(Ct);
        using HttpClient http = new();
        using HttpResponseMessage ready = await http.GetAsync($"http://127.0.0.1:{port}/health/ready", Ct);
        await stop.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(start);
        ready.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await ready.Content.ReadAsStringAsync(Ct)).ShouldContain("applying its file");
    }

    [Fact, Full]
    public async Task Nodes_of_a_cluster_start_together_with_one_file()
    {
        await using TestCluster cluster = TestSite.Quiet.With(Logins).With($"Apply={SamplePath}").CreateCluster(3);

        await cluster.StartAllAsync(cluster.Site.Seeds);

        foreach (string node in cluster.Site.Seeds)
        {
            Use(cluster[node].Endpoints.Grpc, "admin");
            await Eventually.TrueAsync(async () => (await ApplyAsync(Sample, "--prune --dry-run")).Output.Length == 0);
            cluster[node].Running.NotApplied.ShouldNotContain(problem => problem.Contains("already exists"));
        }
        await Eventually.TrueAsync(async () => (await ExportAsync()).Contains("partitions: 3\n    replicationFactor: 3", StringComparison.Ordinal));
        await ExportShouldChangeNothingAsync();
        (await ApplyAsync("topics: [{name: payments, replicationFactor: 2}]")).Output.ShouldBeEmpty();
        (await ApplyAsync("topics: [{name: payments, replicationFactor: 1}]", exits: 1)).Error.ShouldContain("deletes replicas");
        (await RunAsync("apply -f @s.yaml --yes")).Output.ShouldContain("replicationFactor 3 -> 1");
        (await RunAsync("apply -f @s.yaml")).Output.ShouldBeEmpty();
        (await ApplyAsync("topics: [{name: notes, durability: local}]")).Lines.ShouldBe(["create topic notes"]);
    }
}
