using System.Text;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Kafka;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Real API servers, and real load balancers in front of them.</summary>
[Long("It starts a fleet of its own.")]
public sealed class ApiServerTests(S3Server s3, ITestOutputHelper output) : IClassFixture<S3Server>
{
    /// <summary>Clients know only the load balancer, while an agent and an API server die. No client reports an error.</summary>
    [Fact]
    public async Task Clients_go_on_when_an_agent_and_an_API_server_die()
    {
        await KafkaTools.RequireAsync();
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, nodes: 2, apiServers: 2);
        await using (LoadBalancer haproxy = await LoadBalancer.StartHaProxyAsync(fleet))
        {
            fleet.Balancer = haproxy;
            output.WriteLine(await new FleetAudit(fleet, seed: 1).RunAsync(DisturbAsync));

            // The HTTP calls below do not retry.
            await fleet.UntilSettledAsync();
            await haproxy.UntilAllPassChecksAsync();
            await CheckAllProtocolsAsync(haproxy);
        }
        await using LoadBalancer nginx = await LoadBalancer.StartNginxAsync(fleet);
        await CheckAllProtocolsAsync(nginx);
    }

    private static async Task DisturbAsync(TestFleet fleet, Random random)
    {
        await RealTime.PassAsync(2000);
        foreach (FleetNode node in new[] { fleet.Nodes[1], fleet.Nodes[3] })
        {
            await node.KillAsync();
            await RealTime.PassAsync(random.Next(1000, 3000));
            await node.StartAsync();
            await RealTime.PassAsync(2000);
        }
        await fleet.Servers[0].StopAsync();
        await fleet.Servers[0].StartAsync();
    }

    // Writes one record with each protocol, and reads all of them.
    private static async Task CheckAllProtocolsAsync(LoadBalancer balancer)
    {
        string topic = $"t{balancer.Http.Port}";
        using HttpCalls http = new(balancer.Http);
        await http.CreateTopicAsync(topic, durability: "object");
        await using (ScriptedClient kafka = new("confluent", ClientProcess.StartConfluent(balancer.Kafka)))
        {
            await kafka.ProduceAsync(topic, "none", [new InteropRecord(null, Encoding.UTF8.GetBytes("kafka"), [], null)]);
        }
        await http.ProduceAsync(topic, """{"records":[{"value":"http"}]}""");
        await using StreamHouseClient client = new(balancer.Grpc);
        await using (Producer producer = client.CreateProducer())
        {
            await producer.SendAsync(topic, default, Encoding.UTF8.GetBytes("grpc"));
        }
        List<string?> read = [.. (await http.ReadAsync($"/v1/topics/{topic}/partitions/0/records?offset=0&limit=10")).Select(r => (string?)r["value"])];
        read.ShouldBe(["kafka", "http", "grpc"]);
    }
}
