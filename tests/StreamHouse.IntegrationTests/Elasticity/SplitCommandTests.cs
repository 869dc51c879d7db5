using System.Net;
using System.Text;
using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Regions;
using StreamHouse.Records.Partitioning;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Elasticity;

/// <summary>Splits through streamctl and HTTP.</summary>
public sealed class SplitCommandTests
{
    /// <summary>With these settings, no child opens while a test runs.</summary>
    internal static readonly string[] SlowSplits = ["Splits:QuietTime=5m", "Splits:AcceptTimeMax=10m"];

    private static readonly string[] Keys = [.. Enumerable.Range(0, 40).Select(i => $"key-{i}")];

    [Fact]
    public async Task Topic_is_checked_split_and_described_and_its_producers_follow_the_partitioner()
    {
        await using Region server = new("east", TestSite.Quiet);
        await server.StartAsync();
        await server.RunAsync("topic create orders --partitions 2");
        await server.RunAsync($"produce orders --partitioner crc32 --key-separator : {string.Join(' ', Keys.Select(key => $"{key}:old"))}");
        await server.SendAsync("""PUT /v1/groups/billing/offsets {"offsets":[{"topic":"orders","partition":0,"offset":0}]}""");
        int moved = Keys.Count(key => HomeOf(key, 4) >= 2), first = Keys.Count(key => HomeOf(key, 2) == 0);

        await server.RunAsync("topic split orders --dry-run", 0, "Can split orders from 2 to 4", $"follow crc32. The split moves {moved} of 40.");
        (await server.SendAsync("""POST /v1/topics/orders/splits {"dryRun":true}""")).GetRawText().ShouldEndWith(
            $$""","executed":false,"partitionsBefore":2,"partitions":4,"partitioner":"crc32","sampledKeys":40,"movedKeys":{{moved}}}""");
        (await AnswerAsync(server, "n", "topic split orders")).ShouldBe((1, true));
        (await server.SendAsync("GET /v1/topics/orders/splits")).GetRawText().ShouldBe("""{"topic":"orders","state":"active","children":[]}""");
        await server.RunAsync("topic split orders", 0, "cannot be undone", "Split orders from 2 to 4 partitions.");

        await server.RunAsync("topic describe orders", 0, "state       active\n", "SPLIT OFFSET");
        JsonElement child = (await server.RunAsync("topic describe orders -o json")).Json.GetProperty("children")[0];
        (Number(child, "partition"), Number(child, "parent"), Number(child, "splitOffset")).ShouldBe((2, 0, first));
        (await server.SendAsync("GET /v1/topics/orders")).GetProperty("split").GetRawText()
            .ShouldBe("""{"partitioner":"crc32","children":2,"openChildren":2}""");

        await server.RunAsync("group describe billing", 0, "orders/2", $"the group has committed offset {first} in partition 0");
        await server.RunAsync("group diagnose billing --for 1ms", 0, "orders/2 comes from a split.");
        (await server.SendAsync("GET /v1/groups/billing")).GetProperty("waiting")[0].GetRawText()
            .ShouldBe($$"""{"topic":"orders","partition":2,"parent":0,"splitOffset":{{first}}}""");
        await server.SendAsync($$"""PUT /v1/groups/billing/offsets {"offsets":[{"topic":"orders","partition":0,"offset":{{first}}}]}""");
        (await server.RunAsync("group describe billing")).Output.ShouldNotContain("orders/2");

        // Neither producer names a partitioner.
        await server.RunAsync($"produce orders --key-separator : {string.Join(' ', Keys.Select(key => $"{key}:{key}"))}");
        await server.SendAsync($"POST /v1/topics/orders/records {BodyOf(Keys)}");
        string[] third = [.. Keys.Where(key => HomeOf(key, 4) == 3)];
        (await server.ReadAsync("orders", 3)).ShouldBe([.. third, .. third]);
        (await server.RunAsync("consume orders --group audit -o raw")).Lines.Length.ShouldBe(3 * Keys.Length);
        (await server.SendAsync($"POST /v1/topics/orders/records?partitioner=murmur2 {BodyOf(Keys)}", HttpStatusCode.BadRequest))
            .GetProperty("detail").GetString().ShouldNotBeNull().ShouldContain("was split by crc32");
        await server.RunAsync($"produce orders --partition 1 --key {third[0]} misplaced", 1, "orders", "Leave out --partition");
        await server.RunAsync("produce orders --partitioner murmur2 --key any misplaced", 2, "was split by crc32");
        await server.RunAsync("produce orders --partitioner crc32 --key any placed");
    }

    [Fact]
    public async Task Wait_for_a_split_fails_when_another_topic_has_taken_the_name()
    {
        await using Region server = new("east", TestSite.Quiet);
        await server.StartAsync(SlowSplits);
        await server.RunAsync("topic create orders --partitions 2");
        SplitPlanInfo split = await server.Client.Splits.StartAsync("orders", KeyHash.Crc32, Ct);
        await server.RunAsync("topic delete orders --yes");
        await server.RunAsync("topic create orders --partitions 8");

        StreamHouseException error = await Should.ThrowAsync<StreamHouseException>(() => server.Client.Splits.WaitAsync(split, ct: Ct));

        error.Code.ShouldBe(StreamHouseErrorCode.UnknownTopic);
        error.Message.ShouldContain("was deleted during its split");
    }

    [Fact]
    public async Task Requests_of_HTTP_and_replays_wait_for_closed_children()
    {
        await using Region server = new("east", TestSite.Quiet);
        await server.StartAsync();
        await server.RunAsync("topic create orders --partitions 1 --config max.message.bytes=200");
        await server.CreateAsync("source");
        await server.SendAsync($"POST /v1/topics/source/records {BodyOf(Keys[30..])}");
        string replay = JsonSerializer.Serialize(
            new { target = "orders", positions = Enumerable.Range(0, 10).Select(offset => new { partition = 0, offset }) });

        JsonElement begun = await server.SendAsync("""POST /v1/topics/orders/splits {"partitioner":"crc32"}""", HttpStatusCode.Accepted);
        await Task.WhenAll(
            server.SendAsync($"POST /v1/topics/orders/records {BodyOf(Keys[..20])}"),
            server.SendAsync($"POST /v1/topics/orders/records?acks=0 {BodyOf(Keys[20..30])}", HttpStatusCode.Accepted),
            server.SendAsync($"POST /v1/topics/source/records/replay {replay}"));

        Number(begun, "partitions").ShouldBe(2);
        string[] moved = [.. Keys.Where(key => HomeOf(key, 2) == 1)], stored = [];
        await Eventually.TrueAsync(async () => (stored = await server.ReadAsync("orders", 1)).Length >= moved.Length);
        new[] { Keys[..20], Keys[20..30], Keys[30..] }.SelectMany(request => stored.Where(request.Contains)).ShouldBe(moved);
    }

    [Fact]
    public async Task Refused_splits_say_why()
    {
        await using Region east = new("east", TestSite.Quiet), west = new("west", TestSite.Quiet);
        await east.StartAsync(west.Link);
        await west.StartAsync([east.Link, .. SlowSplits]);
        await east.CreateAsync("copied");
        await west.RunAsync("mirror create copied --link east");
        await west.RunAsync("topic create carts --regions east,west --merge lww --partitioner murmur2");
        await west.RunAsync("topic create profiles --config cleanup.policy=compact");
        await west.RunAsync("topic create keyed --partitions 4");
        await west.RunAsync($"produce keyed --partitioner crc32 --key-separator : {string.Join(' ', Keys.Select(key => $"{key}:1"))}");
        await west.RunAsync("topic create running --partitions 2");
        await west.RunAsync("topic split running --partitioner murmur2 --timeout 1ms", 1, "has not ended", "The split goes on");

        foreach ((string topic, string reason) in new[]
        {
            ("copied", "mirror"), ("carts", "active-active"), ("profiles", "compact"), ("keyed", "crc32"), ("running", "split"),
        })
        {
            await west.RunAsync($"topic split {topic} --partitioner murmur2", 2, reason);
            JsonElement problem = await west.SendAsync($$"""POST /v1/topics/{{topic}}/splits {"partitioner":"murmur2"}""", HttpStatusCode.BadRequest);
            problem.GetProperty("detail").GetString().ShouldNotBeNull().ShouldContain(reason);
        }
        await west.RunAsync("topic alter running --partitions 9", 2, "split");
        await west.RunAsync("topic alter running --config cleanup.policy=compact", 2, "split");
        await west.RunAsync("topic split keyd", 3, "'keyed'");
        await west.RunAsync("topic split keyed --partitioner md5", 2, "murmur2 or crc32");
        await west.SendAsync("""POST /v1/topics/keyed/splits {"partitioner":"md5"}""", HttpStatusCode.BadRequest);
        await west.SendAsync("""POST /v1/topics/keyed/splits {"dry_run":true}""", HttpStatusCode.BadRequest);
        await west.SendAsync("POST /v1/topics/missing/splits {}", HttpStatusCode.NotFound);

        (await west.Client.Admin.GetTopicAsync("keyed", Ct)).Topic.Partitions.ShouldBe(4);
        await west.RunAsync("topic list", 0, "splitting, 0 of 2 new partitions open");
        (await west.SendAsync("GET /v1/topics?search=running")).GetProperty("topics")[0].GetProperty("state").GetString().ShouldBe("splitting");
        (await west.RunAsync("topic split keyed --no-wait -o json")).Json.GetProperty("state").GetString().ShouldBe("splitting");

        // Records without a key do not wait.
        for (int i = 0; i < 4; i++)
        {
            JsonElement answer = await west.SendAsync("""POST /v1/topics/running/records {"records":[{"value":"x"}]}""");
            Number(answer.GetProperty("records")[0], "partition").ShouldBeLessThan(2);
        }
    }

    private static int HomeOf(string key, int partitions) => KeyPartitioner.PartitionOf(Encoding.UTF8.GetBytes(key), partitions, KeyHash.Crc32);

    private static int Number(JsonElement json, string name) => json.GetProperty(name).GetInt32();

    private static string BodyOf(string[] keys) => JsonSerializer.Serialize(new { records = keys.Select(key => new { key, value = key }) });

    private static async Task<(int ExitCode, bool HasAsked)> AnswerAsync(Region server, string answer, string line)
    {
        CliRun run = await CliRun.AnswerAsync(server.Grpc, $"{answer}\n", line.Split(' '));
        return (run.ExitCode, run.Error.Contains("Continue?", StringComparison.Ordinal));
    }
}
