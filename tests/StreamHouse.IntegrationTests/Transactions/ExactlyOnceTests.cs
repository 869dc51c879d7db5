using System.Text.Json.Nodes;
using Confluent.Kafka;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Kafka;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Transactions;

/// <summary>
/// Real programs consume, transform and produce while they and the servers are killed; see <see cref="ExactlyOnceRun"/>. A run has 3 rounds,
/// or 100 with <c>STREAMHOUSE_TEST_LONG=1</c>.
/// </summary>
public sealed class ExactlyOnceTests(S3Server s3) : IClassFixture<S3Server>
{
    // kafkajs has no static members, so its successor waits for the end of its session.
    private const string ShortSessions = "Groups:SessionTimeoutMin=1s";

    private static readonly int Rounds = Tier.IsLong ? 100 : 3;

    [Fact]
    [Long("It kills processes under load. CI has the simulation and a shorter crash audit.")]
    public async Task Each_input_is_copied_once_while_a_unified_server_and_the_workers_are_killed()
    {
        await KafkaTools.RequireAsync();
        using TempFolder folder = new();
        TestSite site = TestSite.Busy.In(folder.Path).With($"GrpcPort={FreePorts.Next()}", $"KafkaPort={FreePorts.Next()}", ShortSessions);
        ServerProcess server = site.LaunchProcess();
        try
        {
            await server.WaitUntilReadyAsync();
            await using ExactlyOnceRun run = new(server.Kafka, [$"{server.Grpc}"], [$"{server.Grpc}"], () => server.Log);
            await run.RunAsync(Rounds, async _ =>
            {
                server.HasEnded.ShouldBeFalse(server.Log);
                await server.DisposeAsync();
                server = site.LaunchProcess();
                await server.WaitUntilReadyAsync();
            });
        }
        finally
        {
            await server.DisposeAsync();
        }
    }

    /// <summary>The agents coordinate the groups and transactions. The sample talks to them directly, the other clients to the API server.</summary>
    [Fact]
    [Long("It kills processes under load. CI has the simulation and a shorter crash audit.")]
    public async Task Each_input_is_copied_once_while_the_servers_of_a_fleet_and_the_workers_are_killed()
    {
        await KafkaTools.RequireAsync();
        await using TestFleet fleet = await TestSite.Busy.With(ShortSessions).StartFleetAsync(s3, nodes: 2, apiServers: 1);
        await fleet.UntilSettledAsync();
        string[] agents = [.. fleet.Nodes.Where(n => !n.IsApi).Select(n => n.Grpc)];
        await using ExactlyOnceRun run = new(fleet.Bootstrap, fleet.Addresses, agents, fleet.Logs);

        await run.RunAsync(Rounds, async round =>
        {
            FleetNode node = fleet.Nodes[round % fleet.Nodes.Count];
            node.Process.HasEnded.ShouldBeFalse(node.Log);
            await node.KillAsync();
            await node.StartAsync();
        });

        await fleet.UntilSettledAsync();
        foreach (FleetNode node in fleet.Nodes)
        {
            await using StreamHouseClient client = new(node.Grpc);
            (await client.Admin.ListTransactionsAsync(Ct)).Select(t => t.TransactionalId)
                .ShouldBe(["feeder", "input-to-sample-first", "kafkajs", "librdkafka-2.0", "librdkafka-2.16"], node.Name);
        }
    }

    [Fact]
    public async Task Kafka_clients_commit_abort_and_are_fenced_and_streamctl_shows_what_is_committed()
    {
        await KafkaTools.RequireAsync();
        await using EmbeddedServer server = await TestSite.Busy.StartEmbeddedAsync();
        Task<CliRun> StreamctlAsync(params string[] args) => CliRun.RunAsync(server.Grpc, args);
        await StreamctlAsync("topic", "create", "confluent", "--partitions", "1");
        await StreamctlAsync("topic", "create", "kafkajs", "--partitions", "1");

        await using ClientProcess kafkajs = ClientProcess.StartScript("exactly-once.cjs", server.Kafka);
        ((string?)(await kafkajs.CallAsync(new JsonObject { ["op"] = "fence", ["topic"] = "kafkajs" }))["refusal"])
            .ShouldBe("INVALID_PRODUCER_EPOCH");

        using IProducer<Null, string> old = StartConfluent(server);
        await BeginAsync(old, "committed");
        old.CommitTransaction(Eventually.Limit);
        await BeginAsync(old, "aborted");
        old.AbortTransaction(Eventually.Limit);
        await BeginAsync(old, "fenced");
        using IProducer<Null, string> successor = StartConfluent(server);
        await BeginAsync(successor, "successor");
        successor.CommitTransaction(Eventually.Limit);
        Error refusal = Should.Throw<KafkaException>(() => old.CommitTransaction(Eventually.Limit)).Error;
        (refusal.Code, refusal.IsFatal).ShouldBe((ErrorCode.Local_Fenced, true));
        await BeginAsync(successor, "open");

        foreach (string topic in new[] { "confluent", "kafkajs" })
        {
            KafkaReader.ReadAll(server.Kafka, topic, 1, IsolationLevel.ReadCommitted).ShouldBe(["committed", "successor"]);
            KafkaReader.ReadAll(server.Kafka, topic, 1, IsolationLevel.ReadUncommitted).Take(4)
                .ShouldBe(["committed", "aborted", "fenced", "successor"]);
            (await StreamctlAsync("consume", topic, "--output", "raw")).Lines.ShouldBe(["committed", "successor"]);
        }
        (await StreamctlAsync("consume", "kafkajs", "--group", "g", "--output", "raw")).Lines.ShouldBe(["committed", "successor"]);
        (await StreamctlAsync("group", "lag", "g")).Lines[^1].ShouldMatch(@"^total\s+0");
        (await StreamctlAsync("transaction", "list")).Output.ShouldMatch(@"confluent\s+Ongoing.*\nkafkajs\s+CompleteCommit");
        (await StreamctlAsync("transaction", "list", "-o", "json")).Json[1].GetProperty("id").GetString().ShouldBe("kafkajs");
        (await StreamctlAsync("transaction", "describe", "confluent")).Output.ShouldContain("partitions  confluent/0");
        (await StreamctlAsync("transaction", "describe", "confluent", "-o", "json")).Json.GetProperty("partitions").GetArrayLength().ShouldBe(1);
        (await StreamctlAsync("transaction", "describe", "typo")).ExitCode.ShouldBe(ExitCode.NotFound);
    }

    private static IProducer<Null, string> StartConfluent(EmbeddedServer server)
    {
        ProducerConfig config = new() { BootstrapServers = server.Kafka, TransactionalId = "confluent" };
        IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).SetLogHandler(static (_, _) => { }).Build();
        producer.InitTransactions(Eventually.Limit);
        return producer;
    }

    private static async Task BeginAsync(IProducer<Null, string> producer, string value)
    {
        producer.BeginTransaction();
        await producer.ProduceAsync("confluent", new Message<Null, string> { Value = value }, Ct);
    }
}
