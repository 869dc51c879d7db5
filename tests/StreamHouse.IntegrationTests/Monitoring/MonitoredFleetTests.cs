using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Metrics;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>A real Prometheus scrapes a real fleet. <see cref="SlowAlertTests"/> has the faults that take longer.</summary>
public sealed class MonitoredFleetTests(S3Server s3) : IClassFixture<S3Server>
{
    private const int Partitions = 4;

    private static readonly string[] Settings = ["Metrics:LagInterval=500ms", "Cost:ReportInterval=500ms", "Cost:Currency=EUR"];

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Dashboards_have_data_alerts_fire_and_cost_outlives_the_agents()
    {
        await using TestFleet fleet = await TestSite.Busy.With(Settings).StartFleetAsync(s3, nodes: 2, apiServers: 1, zones: ["a", "a", "b"]);
        await using LoneServer lone = new();
        await using PrometheusServer prometheus = new([.. fleet.Nodes.Select(n => n.Http), await lone.StartAsync()]);
        FleetNode api = fleet.Nodes[2];
        using HttpCalls http = new(api.Http);
        await using StreamHouseClient client = new(api.Grpc);
        await http.CreateTopicAsync("orders", Partitions, "object");
        await fleet.UntilSettledAsync();
        for (int partition = 0; partition < Partitions; partition++)
        {
            string record = $$"""{"partition":{{partition}},"value":"a"}""";
            await http.ProduceAsync("orders", $$"""{"records":[{{record}},{{record}}]}""");
        }
        (await http.ReadAsync("/v1/topics/orders/partitions/0/records?offset=0")).Count.ShouldBe(2);
        await CommitAsync(client, 2);

        List<string> queries = Dashboards.ReadQueries();
        queries.ShouldNotBeEmpty();
        foreach (string query in queries)
        {
            await prometheus.UntilAsync(query);
        }
        await prometheus.UntilAsync($"count(streamhouse_partition_leader_epoch{{topic='orders',agent=~'node-[12]'}}) == {Partitions}");
        await prometheus.UntilAsync($"sum(streamhouse_leases{{kind='partition'}}) == {Partitions}");
        await prometheus.UntilAsync("min(streamhouse_sessions{state='running'}) == 3");
        await Task.WhenAll(fleet.Nodes.Select(CheckPageAsync));
        await prometheus.UntilSilentAsync();

        await CommitAsync(client, 1);
        await prometheus.UntilAsync($"sum(streamhouse_consumer_lag{{group='billing',topic='orders'}}) == {Partitions}");
        fleet.Nodes[0].Database.Cut();
        await prometheus.UntilFiresAsync("MetadataUnreachable", fleet.Nodes[0].Http);
        await CheckPageAsync(fleet.Nodes[0]);
        await prometheus.UntilFiresAsync("FailOver");
        await prometheus.UntilAsync("partition_failover_count > 0");
        await prometheus.UntilAsync($"count(partition_leader_agent_id{{topic='orders',agent_id='node-2'}}) == {Partitions}");

        await Task.WhenAll(fleet.Nodes[0].KillAsync(), fleet.Nodes[1].KillAsync());
        await prometheus.UntilFiresAsync("ServerDown", fleet.Nodes[1].Http);
        await prometheus.UntilFiresAsync("PartitionsOffline");
        await CheckCostAsync(api, http);
    }

    private static Task CommitAsync(StreamHouseClient client, long offset) =>
        client.Admin.CommitGroupOffsetsAsync("billing", Enumerable.Range(0, Partitions).Select(p => new GroupOffset("orders", p, offset)), Ct);

    private static async Task CheckPageAsync(FleetNode node)
    {
        using HttpCalls http = new(node.Http);
        string page = await http.TextAsync("/metrics");
        (await PromTool.CheckAsync(page)).ShouldBeEmpty();
        // Only the runtime's metrics have a second name, without the prefix.
        page.TrimEnd().Split('\n').Where(l => l[0] != '#' && !l.StartsWith("streamhouse_", StringComparison.Ordinal))
            .ShouldAllBe(l => l.StartsWith("dotnet_", StringComparison.Ordinal));
    }

    private static async Task CheckCostAsync(FleetNode api, HttpCalls http)
    {
        string[] reports = [await http.TextAsync("/v1/cost"), (await CliRun.RunAsync(new Uri(api.Grpc), "cost", "-o", "json")).Output];
        foreach (string report in reports)
        {
            JsonNode topic = JsonNode.Parse(report)!["topics"]!.AsArray().ShouldHaveSingleItem()!;
            ((double)topic["puts"]!).ShouldBeGreaterThan(Partitions - 0.01, report);
            topic["monthly"]!.AsObject().Count(amount => (double)amount.Value! > 0).ShouldBe(5, report);
        }
        string table = (await CliRun.RunAsync(new Uri(api.Grpc), "cost")).Output;
        TestContext.Current.TestOutputHelper!.WriteLine(table);
        table.ShouldContain("EUR TOTAL");
        (await http.SendAsync(HttpMethod.Get, "/v1/cost?hours=0")).Status.ShouldBe(HttpStatusCode.BadRequest);
        (await CliRun.RunAsync(new Uri(api.Grpc), "cost", "--hours", "0")).Error.ShouldContain("from 1 to 744");
    }
}
