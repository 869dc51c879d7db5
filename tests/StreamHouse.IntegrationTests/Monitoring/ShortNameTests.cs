using StreamHouse.IntegrationTests.Deploying;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>The recording rules for operators, and the view <c>partitions</c>.</summary>
public sealed class ShortNameTests : FolderTest
{
    private static readonly string[] OfSeveralServers = ["agent_heartbeat_age_seconds", "agent_lease_acquisition_duration_seconds"];

    private static readonly string[] OfAllServers =
    [
        "agent_up", "agent_lease_count", "partition_leader_agent_id", "partition_lease_epoch", "partition_failover_count",
        "agent_write_latency_seconds", "metadata_store_query_duration_seconds",
    ];

    [Fact]
    public async Task Rules_have_the_promised_names_and_pass_their_tests()
    {
        DeployFiles.Yaml(await File.ReadAllTextAsync(PrometheusServer.ShortNames, Ct))["groups"]![0]!["rules"]!.AsArray()
            .Select(rule => $"{rule!["record"]}").ShouldBe([.. OfAllServers, .. OfSeveralServers], ignoreOrder: true);

        await DeployFiles.RunAsync("promtool", "test", "rules", DeployFiles.PathOf("prometheus/short-names.test.yaml"));
    }

    [Fact]
    public async Task A_node_gives_every_name_a_value()
    {
        await using TestCluster cluster = TestSite.Busy.CreateCluster(voters: 1);
        await cluster.StartAsync("a");

        await CheckAsync(new Uri($"{cluster["a"].Endpoints.Http}"), cluster.Site.PathOf("a"), [.. OfAllServers, .. OfSeveralServers]);
    }

    [Fact]
    [Long("A node has all of these metrics too.")]
    public async Task A_single_server_gives_its_names_a_value()
    {
        await using EmbeddedServer server = await TestSite.Busy.In(Folder).StartEmbeddedAsync();

        await CheckAsync(server.Http, Folder, OfAllServers);
    }

    private static async Task CheckAsync(Uri server, string folder, string[] names)
    {
        await using PrometheusServer prometheus = new([server]);
        using HttpCalls http = new(server);
        await http.CreateTopicAsync("orders", 1, "object");
        await WriteAsync("orders");

        // A rate needs a sample before the event.
        await prometheus.UntilAsync("streamhouse_append_duration_seconds_count > 0");
        await http.CreateTopicAsync("later", 1, "object");
        await WriteAsync("later");
        foreach (string name in names)
        {
            await prometheus.UntilAsync($"{name} >= 0");
        }
        await prometheus.UntilAsync("agent_lease_count == 2");

        const string Query = "SELECT leader_agent_id, lease_epoch FROM partitions WHERE topic = 'orders'";
        string[] row = (await DeployFiles.RunAsync("sqlite3", "-readonly", Path.Combine(folder, "metadata.db"), Query)).Output.Trim().Split('|');
        row[0].ShouldNotBeEmpty();
        await prometheus.UntilAsync($"partition_leader_agent_id{{topic='orders',agent_id='{row[0]}'}} == 1");
        await prometheus.UntilAsync($"partition_lease_epoch{{topic='orders'}} >= {row[1]}");

        Task WriteAsync(string topic) => http.ProduceAsync(topic, """{"records":[{"value":"a"}]}""");
    }
}
