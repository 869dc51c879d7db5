using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Registry;

/// <summary>The registry of several servers: a Raft cluster, and a fleet on PostgreSQL.</summary>
public sealed class RegistryServersTests(S3Gateway gateway)
{
    private const string Topic = "checked";

    [Fact]
    public async Task Nodes_of_a_cluster_share_their_ids_and_keep_them_without_one_node()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        await cluster.FoundAsync();
        await using StreamHouseClient a = cluster.Connect("a"), b = cluster.Connect("b"), c = cluster.Connect("c");

        int[] ids = await RegisterAtOnceAsync([.. cluster.Site.Seeds.Select(name => new Uri(cluster[name].Endpoints.Http))]);
        await cluster.StopAsync("a");

        (await b.Schemas.GetAsync(ids[0])).Definition.Text.ShouldBe(SchemaOf(0));
        (await c.Schemas.RegisterAsync("later", new(SchemaType.Avro, "\"int\""))).Schema.Id.ShouldBe(ids.Length + 1);
    }

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Fleet_takes_a_schema_of_another_server_at_once_and_keeps_answering_without_its_database()
    {
        await using S3Server s3 = new(gateway);
        await s3.InitializeAsync();

        // An append by reference would pass the leader's check.
        await using TestFleet fleet = await TestSite.Busy.With("Cluster:AppendsByReference=true").StartFleetAsync(s3, nodes: 1, apiServers: 1);
        (FleetNode leader, FleetNode api) = (fleet.Nodes[0], fleet.Nodes[1]);
        await using StreamHouseClient client = new(api.Grpc);
        await client.Admin.CreateTopicAsync(
            new(Topic) { Partitions = 1, Config = new Dictionary<string, string> { ["streamhouse.value.payload.validation"] = "true" } });
        await client.Schemas.ConfigureAsync($"{Topic}-value", new() { Compatibility = "NONE" });
        await fleet.UntilSettledAsync();
        int[] ids = await RegisterAtOnceAsync([leader.Http, api.Http]);
        using IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(
            new ProducerConfig { BootstrapServers = api.Kafka, EnableIdempotence = true, BatchNumMessages = 1 }).SetLogHandler((_, _) => { }).Build();
        using HttpClient http = new();

        // Each new id is followed by batches that the leader could accept before it.
        int known = await RegisterAsync(http, api.Http, $"{Topic}-value", 100);
        for (int round = 0; round < 3; round++)
        {
            int id = await RegisterAsync(http, api.Http, $"{Topic}-value", 101 + round);
            DeliveryResult<Null, byte[]>[] written = await Task.WhenAll(new[] { id, known, known }.Select(ProduceAsync));
            written.Select(w => w.Offset.Value).ShouldBe([3 * round, (3 * round) + 1, (3 * round) + 2]);
        }
        (await PostAsync(await RegisterAsync(http, api.Http, $"{Topic}-value", 200))).ShouldBe(200);
        (await PostAsync(250)).ShouldBe(400);
        (await Should.ThrowAsync<ProduceException<Null, byte[]>>(ProduceAsync(ids[0]))).Error.Code.ShouldBe(ErrorCode.InvalidRecord);

        api.Database.Refuse();
        api.Database.Reset();
        (await RegisterAsync(http, api.Http, $"{Topic}-value", 100)).ShouldBe(known);
        (await http.GetStringAsync(new Uri(api.Http, $"/schemas/ids/{known}/schema"))).ShouldBe(SchemaOf(100));
        using HttpResponseMessage unknown = await http.GetAsync(new Uri(api.Http, "/schemas/ids/250"));
        ((int)unknown.StatusCode).ShouldBe(500, "Another server may have the id, so it must not be 'not found'.");
        api.Database.Accept();

        Task<DeliveryResult<Null, byte[]>> ProduceAsync(int id) => producer.ProduceAsync(Topic, new() { Value = [0, 0, 0, 0, (byte)id, 7] });

        async Task<int> PostAsync(int id)
        {
            using HttpResponseMessage response = await http.PostAsJsonAsync(
                new Uri(api.Http, $"/v1/topics/{Topic}/records?encoding=base64"),
                new { records = new[] { new { value = new byte[] { 0, 0, 0, 0, (byte)id, 7 } } } });
            return (int)response.StatusCode;
        }
    }

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Fleet_stores_a_batch_with_a_new_id_in_its_place_although_its_producer_never_retries()
    {
        await using S3Server s3 = new(gateway);
        await s3.InitializeAsync();

        // With acks=0, a change of the leader loses records. A busy machine must not cause one.
        await using TestFleet fleet = await TestSite.Busy.With("Cluster:SessionTimeToLive=60s").StartFleetAsync(s3, nodes: 2);
        await fleet.UntilSettledAsync();
        await using StreamHouseClient client = new(fleet.Nodes[0].Grpc);
        await client.Admin.CreateTopicAsync(
            new(Topic) { Partitions = 1, Config = new Dictionary<string, string> { ["confluent.value.schema.validation"] = "true" } });
        await client.Schemas.ConfigureAsync($"{Topic}-value", new() { Compatibility = "NONE" });
        await fleet.UntilSettledAsync();
        ProducerConfig config = new() { BootstrapServers = fleet.Bootstrap, Acks = Confluent.Kafka.Acks.None, BatchNumMessages = 1, LingerMs = 0 };
        using IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(config).SetLogHandler((_, _) => { }).Build();
        using HttpClient http = new();
        List<int> sent = [];

        // Every second id is registered at the server that does not lead.
        for (int round = 0; round < 10; round++)
        {
            int[] ids = [await RegisterAsync(http, fleet.Nodes[round % 2].Http, $"{Topic}-value", round), 1];
            await Task.WhenAll(ids.Select(id => producer.ProduceAsync(Topic, new() { Value = [0, 0, 0, 0, (byte)id, 7] })));
            sent.AddRange(ids);
        }

        await using Consumer consumer = client.CreateConsumer(new());
        consumer.Assign(Topic, ConsumerStart.Earliest);
        (await TestCluster.ReadAsync(consumer, sent.Count)).Select(value => (int)value[4]).ShouldBe(sent);
    }

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Registration_in_a_fleet_survives_a_kill_of_its_server_and_of_PostgreSQL_right_after_the_response()
    {
        await using S3Server s3 = new(gateway);
        await s3.InitializeAsync();
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, nodes: 1, ownsPostgres: true);
        FleetNode node = fleet.Nodes[0];
        using HttpClient before = new(), after = new();

        int id = await RegisterAsync(before, node.Http, "s", 1);
        await Task.WhenAll(node.KillAsync(), fleet.RestartDatabaseAsync());

        await node.StartAsync();
        (await after.GetStringAsync(new Uri(node.Http, $"/schemas/ids/{id}/schema"))).ShouldBe(SchemaOf(1));
        (await RegisterAsync(after, node.Http, "t", 2)).ShouldBe(id + 1);
    }

    [Fact]
    [Long("It restarts a process and waits for its clients. CI tests this feature with fewer starts.")]
    public async Task Registration_in_a_cluster_survives_a_kill_of_all_nodes_right_after_the_response_and_the_loss_of_the_one_that_answered()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 3);
        using HttpClient http = new();
        await using ServerProcess a = Launch("a"), b = Launch("b"), c = Launch("c");
        await Task.WhenAll(a.WaitUntilReadyAsync(), b.WaitUntilReadyAsync(), c.WaitUntilReadyAsync());

        int id = await RegisterAsync(http, a.Http, "s", 1);
        await Task.WhenAll(a.KillAsync(), b.KillAsync(), c.KillAsync());

        await cluster.StartAllAsync("b", "c");
        (await http.GetStringAsync(new Uri(new Uri(cluster["b"].Endpoints.Http), $"/schemas/ids/{id}/schema"))).ShouldBe(SchemaOf(1));
        (await RegisterAsync(http, new Uri(cluster["c"].Endpoints.Http), "t", 2)).ShouldBe(id + 1);

        ServerProcess Launch(string name) => cluster.Site.NodeOf(name).LaunchProcess();
    }

    private static string SchemaOf(int number) => $$"""{"type":"fixed","name":"F{{number}}","size":1}""";

    // All servers register the same twenty schemas at the same time, each beginning with another.
    private static async Task<int[]> RegisterAtOnceAsync(Uri[] servers)
    {
        const int Count = 20;
        using HttpClient http = new();
        int[][] ids = await Task.WhenAll(servers.Select(async (server, first) =>
        {
            int[] found = new int[Count];
            foreach (int number in Enumerable.Range(7 * first, Count).Select(n => n % Count))
            {
                found[number] = await RegisterAsync(http, server, $"s{first}-{number}", number);
            }
            return found;
        }));
        ids.ShouldAllBe(found => found.SequenceEqual(ids[0]));
        ids[0].ShouldBe(Enumerable.Range(1, Count), ignoreOrder: true);
        return ids[0];
    }

    private static async Task<int> RegisterAsync(HttpClient http, Uri server, string subject, int number)
    {
        using HttpResponseMessage response = await http.PostAsJsonAsync(
            new Uri(server, $"/subjects/{subject}/versions"), new { schema = SchemaOf(number) });
        string text = await response.Content.ReadAsStringAsync();
        response.IsSuccessStatusCode.ShouldBeTrue(text);
        return System.Text.Json.JsonElement.Parse(text).GetProperty("id").GetInt32();
    }
}
