using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>What clients, load balancers and operators see of servers that have lost a store.</summary>
[Long("It starts a fleet of its own.")]
public sealed class LostStoreTests(S3Server s3) : IClassFixture<S3Server>
{
    // The reason of a session that has only expired names the metadata store too. Such a server has not stepped aside yet.
    private const string LacksMetadata = "It has stepped aside, because it cannot reach the metadata store";
    private const string LacksObjects = "It has drained itself, because it cannot use the object store";

    [Fact]
    public async Task A_server_steps_aside_only_if_another_one_has_the_store()
    {
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, nodes: 1, apiServers: 2);
        (FleetNode agent, FleetNode good, FleetNode bad) = (fleet.Nodes[0], fleet.Nodes[1], fleet.Nodes[2]);

        await StepAsideAsync(fleet, bad, "metadata", LacksMetadata, () => bad.Database.Cut());
        await using (StreamHouseClient client = new(agent.Grpc))
        {
            await client.Admin.CreateTopicAsync(new NewTopic("later") { Partitions = 4 }, Ct);
        }
        await Eventually.TrueAsync(
            () => Task.FromResult(LeadersAt(bad, "later") is [string only] && only == good.Kafka), "It names the other server.");
        await UntilStatusSaysAsync(bad, bad, LacksMetadata);
        bad.Database.Heal();
        await fleet.UntilSettledAsync();

        await StepAsideAsync(fleet, bad, "objectStore", LacksObjects, () => bad.Bucket.Break(StoreFault.Stall));
        await Eventually.TrueAsync(() => Task.FromResult(LeadersAt(good, "later") is [string only] && only == good.Kafka), "The other server leads.");
        bad.Bucket.Heal();
        await fleet.UntilSettledAsync();

        fleet.Nodes.ForEach(n => n.Bucket.Break(StoreFault.Reset));
        await StayReadyAsync(fleet, ["objectStore"]);
        fleet.Nodes.ForEach(n => n.Database.Cut());
        await StayReadyAsync(fleet, ["metadata", "objectStore"]);
    }

    private static async Task StepAsideAsync(TestFleet fleet, FleetNode node, string check, string reason, Action cut)
    {
        using TcpClient connection = new();
        await connection.ConnectAsync(IPEndPoint.Parse(node.Kafka), Ct);
        int logged = node.Log.Length;
        cut();

        await fleet.UntilAsync(node, "says why it has stepped aside", a => a?.Reason?.Contains(reason, StringComparison.Ordinal) == true);
        await UntilStatusSaysAsync(fleet.Nodes[0], node, reason);
        await UntilHealthAsync(node, HttpStatusCode.ServiceUnavailable, [check], "It leaves its load balancer.");
        await Eventually.TrueAsync(() => Task.FromResult(node.Log[logged..].Contains("but others can", StringComparison.Ordinal)), "It logs why.");
        await Eventually.TrueAsync(() => Task.FromResult(connection.Client.Poll(0, SelectMode.SelectRead)), "It closes its Kafka connections.");
    }

    private static async Task StayReadyAsync(TestFleet fleet, string[] failing)
    {
        foreach (FleetNode node in fleet.Nodes)
        {
            await UntilHealthAsync(node, HttpStatusCode.OK, failing, $"{node.Name} stays ready, because no other could do better.");
        }
    }

    // A server without a session reports to each of the others, so they do not learn it at the same moment.
    private static Task UntilStatusSaysAsync(FleetNode asked, FleetNode node, string reason) => Eventually.TrueAsync(
        async () => (await CliRun.RunAsync(new Uri(asked.Grpc), ["cluster", "status"])).Lines.Any(
            line => line.StartsWith($"{node.Name}: ", StringComparison.Ordinal) && line.Contains(reason, StringComparison.Ordinal)),
        $"The status at {asked.Name} says why {node.Name} has stepped aside.");

    // Each answer depends on what the other servers can show within a second. On a busy machine, a single answer can therefore differ.
    private static async Task UntilHealthAsync(FleetNode node, HttpStatusCode code, string[] failing, string what)
    {
        using HttpCalls http = new(node.Http);
        await Eventually.TrueAsync(
            async () => await http.SendAsync(HttpMethod.Get, "/health/ready") is (HttpStatusCode actual, JsonNode answer)
                && actual == code && (code != HttpStatusCode.OK || (string?)answer["status"] == "degraded")
                && answer["checks"]!.AsArray().Where(c => (string?)c!["status"] != "ok").Select(c => (string?)c!["name"]).SequenceEqual(failing),
            what);
    }

    // The client knows no other address. A server that has stepped aside may close the connection before it responds.
    private static string[] LeadersAt(FleetNode node, string topic)
    {
        using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = node.Kafka })
            .SetLogHandler((_, _) => { }).Build();
        try
        {
            Metadata metadata = admin.GetMetadata(topic, TimeSpan.FromSeconds(5));
            HashSet<int> leaders = [.. metadata.Topics[0].Partitions.Select(p => p.Leader)];
            return [.. metadata.Brokers.Where(b => leaders.Contains(b.BrokerId)).Select(b => $"{b.Host}:{b.Port}")];
        }
        catch (KafkaException)
        {
            return [];
        }
    }
}
