using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Monitoring;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Replicas;

/// <summary>Quorum topics through streamctl, HTTP, the .NET client and Prometheus.</summary>
public sealed class ReplicaApiTests(ReplicaCluster cluster) : IClassFixture<ReplicaCluster>, IAsyncLifetime
{
    private StreamHouseClient Client => cluster.Client;

    public async ValueTask InitializeAsync() => await cluster.StartAsync("b", "c", "d");

    public async ValueTask DisposeAsync()
    {
        await foreach (TopicInfo topic in Client.Admin.ListTopicsAsync())
        {
            await Client.Admin.DeleteTopicAsync(topic.Name);
        }
    }

    [Fact]
    public async Task Factor_is_chosen_shown_and_changed()
    {
        (await cluster.RunAsync("topic create f -p 2 --replication-factor 2 --dry-run")).Output.ShouldContain("durability quorum, 3 replicas.");
        (await cluster.RunAsync("topic create f -p 2 --replication-factor 1")).Output.ShouldContain("durability quorum, 1 replica.");
        (await cluster.RunAsync("topic alter f --replication-factor 3")).Output.ShouldContain("3 replicas");
        await cluster.UntilAsync(new("f", 1), p => p.State == ReplicationState.Active && p.Replicas.Count(r => r is { IsInSync: true, Lag: 0 }) == 3);

        (await cluster.RunAsync("topic describe f -o json")).Json.GetProperty("replicationFactor").GetInt32().ShouldBe(3);
        // The lags are unknown if the leader takes two seconds to report them.
        (await Eventually.ValueAsync(() => cluster.RunAsync("partition replicas f/1"), run => Regex.IsMatch(run.Output, @"leader +\w+ +\d")))
            .Output.ShouldMatch(@"f/1 +active +(\w) +zone-\1 +leader +yes +0");
        JsonNode page = await SendAsync("GET /v1/cluster/replicas?topic=f&skip=1");
        ((int)page["total"]!, (int)page["partitions"]!.AsArray().Single()!["partition"]!).ShouldBe((2, 1));
        (await AnswerAsync("no", "from 3 replicas to 1. One lost disk", "topic alter f --replication-factor 1")).ShouldBe(1);
        (await AnswerAsync("no", "[y/N]", "partition reassign f/1 --to a")).ShouldBe(1);
        using LogLines log = new();
        await using StreamHouseClient logging = new(new() { Addresses = [cluster["a"].Grpc], CallTimeout = Eventually.Limit }, log);
        await logging.Replicas.MoveAsync(new("f", 0), ["a"]);
        log.All.ShouldContain(line => line.StartsWith("Warning: f/0: The replication factor falls from 3 to 1", StringComparison.Ordinal));
        (await AnswerAsync("no", "from 3 replicas to 1", "topic alter f --replication-factor 1")).ShouldBe(1, "Partition 1 still has three.");
        using HttpClient http = new();
        using HttpResponseMessage undone = await http.DeleteAsync(new Uri(cluster["a"].Http, "/v1/cluster/replicas/f/1/last-move"));
        undone.Headers.GetValues("StreamHouse-Warning").Single().ShouldContain("falls from 3 to 1");
        ((int)(await SendAsync("""PUT /v1/cluster/replicas/f {"replicationFactor":1}"""))["replicationFactor"]!).ShouldBe(1);
        await cluster.UntilAsync(new("f", 0), p => p.Replicas.Count == 1);
        ((int)(await SendAsync("GET /v1/topics/f"))["replicationFactor"]!).ShouldBe(1);
    }

    [Fact]
    public async Task Bad_requests_are_explained_and_change_nothing()
    {
        ((int)(await SendAsync("""POST /v1/topics {"name":"q","partitions":1,"replicationFactor":3}""", 201))["replicationFactor"]!).ShouldBe(3);
        await cluster.RunAsync("topic create o --durability object");
        await cluster.UntilAsync(new("q", 0), p => p.State == ReplicationState.Active);
        string[] before = [.. (await Client.Replicas.DescribeAsync(new("q", 0))).Replicas.Select(r => r.Agent)];
        (string Line, int ExitCode, string Words)[] commands =
        [
            ("topic create x --replication-factor 5", 2, "5 replicas"), ("topic create x --replication-factor 0", 2, "1 to 5 replicas"),
            ("topic create x --durability object --replication-factor 3", 2, "Only quorum topics"),
            ("topic alter q --replication-factor 6", 2, "not 6"), ("topic alter o --replication-factor 3", 2, "Only quorum topics"),
            ("partition reassign q/0 --to a,b,z", 2, "no agent 'z'"), ("partition reassign q/0 --to a,b,a", 2, "'a' is listed twice"),
            ("partition reassign q/7 --to a", 3, "no partition 7"), ("partition reassign q/0 --cancel", 1, "move"),
            ("partition rollback q/0", 1, "move"), ("partition replicas x", 3, "'x'"), ("partition recover q/0 --yes", 1, "Nothing was changed"),
        ];
        foreach ((string line, int exitCode, string words) in commands)
        {
            (await cluster.RunAsync(line, exitCode)).Error.ShouldContain(words);
        }
        (string Request, int Status, string Code)[] requests =
        [
            ("""PUT /v1/cluster/replicas/q/0/move {"agents":[]}""", 400, "InvalidReplicaAssignment"),
            ("""PUT /v1/cluster/replicas/q/0/move {"agents":[null]}""", 400, "InvalidRequest"),
            ("DELETE /v1/cluster/replicas/q/0/move", 409, "NoMoveInProgress"), ("POST /v1/cluster/replicas/q/0/recover {}", 400, "InvalidRequest"),
            ("GET /v1/cluster/replicas?partition=0", 400, "InvalidRequest"), ("GET /v1/cluster/replicas?filter=odd", 400, "InvalidRequest"),
        ];
        foreach ((string request, int status, string code) in requests)
        {
            ((string?)(await SendAsync(request, status))["code"]).ShouldBe(code);
        }
        await cluster.UntilOnAsync(new("q", 0), before);
    }

    [Fact]
    public async Task Clients_see_no_error_in_moves_elections_and_rollbacks()
    {
        TopicPartition partition = await cluster.CreateAsync("m", "b", "a", "c");
        // Without idempotence, an append with an unknown outcome would fail or appear twice.
        await using Producer producer = Client.CreateProducer(new() { Idempotent = false });
        await using Consumer consumer = Client.CreateConsumer();
        consumer.Assign("m", ConsumerStart.Earliest);
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator();

        Task moves = MoveAsync();
        for (long i = 0; !moves.IsCompleted; i++)
        {
            RecordMetadata sent = await producer.SendAsync("m", default, BitConverter.GetBytes(i));
            (sent.Offset, sent.Durability).ShouldBe((i, RecordDurability.Quorum));
            (await records.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit)).ShouldBeTrue();
            BitConverter.ToInt64(records.Current.Value!.Value.Span).ShouldBe(i);
        }
        await moves;

        async Task MoveAsync()
        {
            AgentsOf(await cluster.RunAsync("partition reassign m/0 --to d,a,c -o json")).ShouldBe(["d", "a", "c"]);
            await cluster.UntilOnAsync(partition, "d", "a", "c");
            await cluster.RunAsync("partition elect m");
            (await Client.Replicas.DescribeAsync(partition)).Leader.ShouldBe("d");
            AgentsOf(await cluster.RunAsync("partition rollback m/0 -o json")).ShouldBe(["b", "a", "c"]);
            await SendAsync("""PUT /v1/cluster/replicas/m/0/move {"agents":["c","d","a"]}""", 204);
            await cluster.UntilOnAsync(partition, "c", "d", "a");
            await SendAsync("DELETE /v1/cluster/replicas/m/0/last-move", 204);
            await cluster.UntilOnAsync(partition, "b", "a", "c");
        }
    }

    [Fact]
    public async Task Each_read_names_its_level()
    {
        TopicPartition partition = await cluster.CreateAsync("r", "b", "c", "d");
        await cluster.RunAsync("produce r one two");

        foreach (ReadConsistency level in Enum.GetValues<ReadConsistency>())
        {
            await Eventually.TrueAsync(async () => (await Client.Partitions.ReadAsync(partition, 0, level)).LastStableOffset == 2);
            PartitionRead read = await Client.Partitions.ReadAsync(partition, 1, level);
            (read.Consistency, ValuesOf(read), read.Records.NextOffset).ShouldBe((level, "two", 2));
            OffsetInfo end = (await Client.Admin.ListOffsetsAsync("r", OffsetSpec.Latest with { Consistency = level })).Single();
            (end.Consistency, end.Offset).ShouldBe((level, 2));
        }
        JsonNode offsets = await SendAsync("GET /v1/topics/r/offsets?consistency=eventual");
        ((string?)offsets["consistency"], (long?)offsets["offsets"]![0]!["offset"]).ShouldBe(("eventual", 2));

        await cluster.RunAsync("topic create plain -p 1 --durability object");
        await cluster.RunAsync("produce plain one");
        await cluster.StartAsync("api");
        using HttpCalls api = new(cluster["api"].Http);
        foreach ((string topic, string wait, string level) in new[] { ("r", "1s", "strong"), ("plain", "0s", "strong"), ("plain", "1s", "eventual") })
        {
            (await api.TextAsync($"/v1/topics/{topic}/partitions/0/records?wait={wait}")).ShouldContain($"\"consistency\":\"{level}\"");
        }
        (await Eventually.ValueAsync(() => api.TextAsync("/v1/cluster/replicas?topic=r"), text => Regex.IsMatch(text, "\"lag\":[0-9]")))
            .ShouldContain("\"lag\":0");
    }

    [Fact]
    public async Task Move_to_a_stopped_agent_waits_and_a_lost_majority_is_recovered_after_a_confirmation()
    {
        TopicPartition lost = await cluster.CreateAsync("lost", "b", "c", "d");
        await cluster.CreateAsync("w", "a", "b", "c");
        await cluster.RunAsync("produce lost one two");
        await cluster.StopAsync("d");

        await cluster.UntilAsync(lost, p => p.Replicas[2] is { Role: PartitionRole.Offline, IsInSync: false });
        (await cluster.RunAsync("partition replicas --under-replicated")).Output.ShouldMatch("lost/0 +active +d +zone-d +offline +no");
        await cluster.RunAsync("partition reassign w/0 --to a,b,d --no-wait");
        (await cluster.RunAsync("partition replicas --migrating")).Output.ShouldMatch("w/0 +migrating +d +zone-d +offline .* adding");
        ((string?)(await SendAsync("GET /v1/cluster/assignments?topic=w"))["assignments"]![0]!["state"]).ShouldBe("moving");
        AgentsOf(await cluster.RunAsync("partition reassign w/0 --cancel -o json")).ShouldBe(["a", "b", "c"]);

        await cluster.StopAsync("c");
        await cluster.UntilAsync(lost, p => p.State == ReplicationState.Offline && p.Replicas[1].Role == PartitionRole.Offline);
        (await cluster.RunAsync("partition recover lost/0 --dry-run")).Output.ShouldContain("would keep the records below offset 2");
        (await SendAsync("""POST /v1/cluster/replicas/lost/0/recover {"dryRun":true}"""))["missing"]!.ToJsonString().ShouldBe("""["c","d"]""");
        (await cluster.RunAsync("partition recover lost/0", 2)).Error.ShouldContain("Acknowledged records can be lost");
        (await AnswerRecoveryAsync("no")).ShouldBe(1);
        (await Client.Replicas.DescribeAsync(lost)).State.ShouldBe(ReplicationState.Offline);
        (await AnswerRecoveryAsync("yes")).ShouldBe(0);

        await cluster.RunAsync("produce lost three");
        (await cluster.RunAsync("consume lost -o raw")).Lines.ShouldBe(["one", "two", "three"]);
    }

    [Fact]
    public async Task Dashboard_has_data()
    {
        await cluster.CreateAsync("d", "a", "b", "c");
        await using PrometheusServer prometheus = new([cluster["a"].Http]);

        Dashboards.ReadQueries("replicas.json").ShouldNotBeEmpty();
        foreach (string query in Dashboards.ReadQueries("replicas.json"))
        {
            await prometheus.UntilAsync(query);
        }
        await prometheus.UntilAsync("streamhouse_replica_lag{topic='d',replica='b',zone='zone-b',role='follower',in_sync='true'} == 0");
    }

    private static IEnumerable<string?> AgentsOf(CliRun run) =>
        run.Json[0].GetProperty("replicas").EnumerateArray().Select(replica => replica.GetProperty("agent").GetString());

    private static string ValuesOf(PartitionRead read)
    {
        List<string> values = [];
        foreach (ref readonly StreamHouse.Records.Record record in read.Records)
        {
            values.Add(Encoding.UTF8.GetString(record.Value.Span));
        }
        return string.Join(' ', values);
    }

    private Task<int> AnswerRecoveryAsync(string answer) => AnswerAsync(answer, "Type 'yes' to recover 1 partition", "partition recover --all-offline");

    private async Task<int> AnswerAsync(string answer, string question, string line)
    {
        CliRun run = await CliRun.AnswerAsync(new Uri(cluster["a"].Grpc), $"{answer}\n", [.. line.Split(' '), "--timeout", "60s"]);
        run.Error.ShouldContain(question, customMessage: run.Error);
        return run.ExitCode;
    }

    private async Task<JsonNode> SendAsync(string request, int expected = 200)
    {
        string[] parts = request.Split(' ', 3);
        using HttpCalls http = new(cluster["a"].Http);
        (HttpStatusCode status, JsonNode? answer) = await http.SendAsync(new HttpMethod(parts[0]), parts[1], parts.ElementAtOrDefault(2));
        ((int)status).ShouldBe(expected, $"{request}: {answer}");
        return answer!;
    }
}
