using System.Text.Json.Nodes;
using Confluent.Kafka;
using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka.Transactions;

/// <summary>Kafka's clients consume, transform and produce in transactions. Each input appears in the committed output exactly once.</summary>
public sealed class KafkaClientTransactionTests(S3Gateway gateway)
{
    private const int Inputs = 6 * ConfluentCopier.RecordsPerTransaction;

    private static readonly string[] Values = [.. Enumerable.Range(0, Inputs).Select(i => $"{i}")];

    [Fact]
    public async Task Confluent_and_kafkajs_copy_through_aborts_zombies_timeouts_and_a_kill_of_the_server()
    {
        await KafkaTools.RequireAsync();
        await using KafkaServer server = await KafkaServer.StartAsync(isRecorded: false, "Transactions:CheckInterval=100ms");
        CommittedTopics topics = new(server.Bootstrap);

        await CopyAsync(server.Bootstrap, () => server.RestartAsync(kill: true));

        await FillAsync(topics, "js");
        await using (ClientProcess kafkajs = ClientProcess.StartScript("transactions.cjs", server.Bootstrap))
        {
            JsonNode copied = await kafkajs.CallAsync(new JsonObject { ["op"] = "copy", ["name"] = "js", ["count"] = Inputs });
            copied["zombie"]!.GetValue<string>().ShouldBe("INVALID_PRODUCER_EPOCH");
            copied["offsets"]!.GetValue<int>().ShouldBe(Inputs);
            copied["committed"]!.AsArray().Select(value => value!.GetValue<string>()).ShouldBe(Values, ignoreOrder: true);
        }
        await ShouldBeCopiedAsync(topics, "js");

        await FillAsync(topics, "slow");
        using (ConfluentCopier slow = new(server.Bootstrap, "slow", timeoutMs: 8000))
        {
            slow.Prepare();
            await topics.WriteAsync("slow-out", Values.Select(value => new Message<string, string> { Key = value, Value = "behind" }));
            (await topics.ReadAsync("slow-out", read => read.Count >= Inputs)).Select(m => m.Value).ShouldBe(Enumerable.Repeat("behind", Inputs));
            Should.Throw<KafkaException>(slow.Commit).Error.Code.ShouldBe(ErrorCode.Local_Fenced);
        }
    }

    [Fact]
    [Long("It starts a fleet of its own.")]
    public Task Open_transaction_survives_its_coordinator_in_a_fleet() => KillCoordinatorAsync(apiServers: 0);

    [Fact]
    [Long("It starts a second fleet.")]
    public Task Open_transaction_survives_its_coordinator_behind_an_API_server() => KillCoordinatorAsync(apiServers: 1);

    private async Task KillCoordinatorAsync(int apiServers)
    {
        await using S3Server s3 = new(gateway);
        await s3.InitializeAsync();
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, nodes: 2, apiServers);
        await fleet.UntilSettledAsync();

        await CopyAsync(fleet.Bootstrap, async () =>
        {
            object? coordinator = await fleet.QueryAsync(
                $"""
                SELECT s.agent_id FROM partition_leases l JOIN topics t ON t.id = l.topic_id JOIN sessions s ON s.incarnation = l.holder
                 WHERE t.name NOT LIKE 'copy-%' AND l.partition = {Contracts.Cluster.StableHash.Of("copy") % 32}
                """);
            await fleet.Nodes.Single(node => node.Name.Equals(coordinator)).KillAsync();
        });
    }

    private static async Task CopyAsync(string bootstrap, Func<Task> kill)
    {
        CommittedTopics topics = new(bootstrap);
        await FillAsync(topics, "copy");
        using ConfluentCopier zombie = new(bootstrap, "copy");
        zombie.Prepare();
        zombie.Commit();
        zombie.Prepare();
        zombie.Abort();
        zombie.Prepare();

        using ConfluentCopier next = new(bootstrap, "copy");
        Should.Throw<KafkaException>(zombie.Commit).Error.Code.ShouldBe(ErrorCode.Local_Fenced);
        for (int copied = 2 * ConfluentCopier.RecordsPerTransaction; copied < Inputs; copied += ConfluentCopier.RecordsPerTransaction)
        {
            next.Prepare();
            next.Commit();
        }

        // This is the last transaction, because librdkafka 2.16 hangs when it sends offsets after losing that broker (its issue 5511).
        next.Prepare();
        await kill();
        next.Commit();
        await ShouldBeCopiedAsync(topics, "copy");
    }

    private static async Task FillAsync(CommittedTopics topics, string name)
    {
        await topics.CreateAsync($"{name}-in", $"{name}-out");
        await topics.WriteAsync($"{name}-in", Values.Select(value => new Message<string, string> { Key = value, Value = value }));
    }

    private static async Task ShouldBeCopiedAsync(CommittedTopics topics, string name)
    {
        (await topics.ReadAsync($"{name}-out", read => read.Count >= Inputs)).Select(m => m.Value).ShouldBe(Values, ignoreOrder: true);
        topics.Read($"{name}-out", IsolationLevel.ReadUncommitted).Count.ShouldBeGreaterThan(Inputs, "aborted records are in the log");
    }
}
