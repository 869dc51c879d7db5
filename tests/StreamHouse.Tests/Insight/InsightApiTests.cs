using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Security;

namespace StreamHouse.Tests.Insight;

/// <summary>The real engine behind all front ends, on the real clock.</summary>
public sealed class InsightApiTests
{
    [Fact]
    public async Task Appends_of_every_front_end_count_once()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.Engine.CreateTopicAsync("kafka");
        await rig.Engine.CreateTopicAsync("http", durability: Contracts.Topics.Durability.Object);
        await rig.Engine.CreateTopicAsync("stream");
        await rig.Engine.CreateTopicAsync("unary");
        StreamHouseClient client = rig.ClientOf("admin");
        HttpClient http = rig.HttpOf("admin");

        await (await rig.ConnectAsync("admin")).ProduceAsync("kafka", EngineRig.Batch(["a"]));
        (await http.PostAsJsonAsync("/v1/topics/http/records", JsonNode.Parse("""{"records":[{"value":"a"}]}"""), Ct)).EnsureSuccessStatusCode();
        await using (Producer producer = client.CreateProducer())
        {
            await producer.EnqueueAsync("stream", "k"u8.ToArray(), "a"u8.ToArray(), ct: Ct);
        }
        await new ProducerService.ProducerServiceClient(rig.Grpc.Channel).ProduceAsync(
            new ProduceRequest { Topic = "unary", Records = new() { Records = { new StreamHouse.Rpc.V1.Record() } } },
            [new("authorization", $"{SecuredRig.Basic("admin", "admin-secret")}")], cancellationToken: Ct);

        await Eventually.TrueAsync(async () => (await client.Insight.GetLatencyAsync(15, ct: Ct)).Appends >= 4);
        LatencyInfo latency = await client.Insight.GetLatencyAsync(15, ct: Ct);
        latency.Appends.ShouldBe(4);
        latency.Slowest.Select(a => a.Partition.Topic).ShouldBe(["kafka", "http", "stream", "unary"], ignoreOrder: true);
        latency.Slowest.ShouldAllBe(a => a.Durability == RecordDurability.Local ? a.Times.LogSync > TimeSpan.Zero : a.Times.Commit > TimeSpan.Zero);
        (await client.Insight.GetLatencyAsync(15, RecordDurability.Object, Ct)).Slowest.ShouldHaveSingleItem().Partition.Topic.ShouldBe("http");
        JsonNode slow = (await http.GetFromJsonAsync<JsonNode>("/v1/latency?durability=object", Ct))!["slowest"]![0]!;
        $"{slow["topic"]} {slow["durability"]} {slow["agent"]} {slow["ms"]!["logSync"]}".ShouldBe("http object unified 0");

        foreach (string path in (string[])["latency?minutes=0", "latency/events?durability=disk", "overview/events?minutes=16", "rates?limit=10001"])
        {
            using HttpResponseMessage response = await http.GetAsync($"/v1/{path}", Ct);
            (response.StatusCode, response.Content.Headers.ContentType!.MediaType).ShouldBe((HttpStatusCode.BadRequest, "application/problem+json"));
        }
        (await Should.ThrowAsync<StreamHouseException>(client.Insight.GetOverviewAsync(-1, Ct))).Message.ShouldContain("from 0 to 15");
    }

    [Fact]
    public async Task Rates_show_only_the_topics_that_the_user_may_describe()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        Contracts.Topics.TopicDescription mine = await rig.Engine.CreateTopicAsync("mine"), secret = await rig.Engine.CreateTopicAsync("secret");
        await rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Topic, "mine"));
        ClusterInsight admin = rig.ClientOf("admin").Insight, alice = rig.ClientOf("alice").Insight;
        HttpClient http = rig.HttpOf("alice");

        // Rates last ten seconds. On a busy machine that may not be enough for all calls.
        string expected = "secret mine, mine, mine, , mine", seen = "";
        await Eventually.TrueAsync(async () =>
        {
            await rig.Engine.AppendAsync(secret, new string('x', 1000));
            await rig.Engine.AppendAsync(mine, "x");
            JsonArray overHttp = (await http.GetFromJsonAsync<JsonNode>("/v1/rates", Ct))!["topics"]!.AsArray();
            seen = string.Join(", ", await NamesAsync(admin, ["secret", "mine"]), await NamesAsync(admin, ["mine", "none"]),
                await NamesAsync(alice, null, limit: 1), await NamesAsync(alice, ["secret"]), string.Join(' ', overHttp.Select(t => t!["topic"])));
            seen[seen.IndexOf(',')..].ShouldNotContain("secret");
            return seen == expected;
        });

        static async Task<string> NamesAsync(ClusterInsight insight, string[]? topics, int limit = 10) =>
            string.Join(' ', (await insight.GetTopicRatesAsync(topics, limit, Ct)).Select(r => r.Topic));
    }

    [Full]
    [Fact]
    public async Task Event_stream_sends_each_point_once_and_ends_when_its_user_loses_the_right()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Cluster));
        await using Stream stream = await rig.HttpOf("alice").GetStreamAsync("/v1/overview/events", Ct);
        List<DateTime> times = [];

        await foreach (SseItem<string> item in SseParser.Create(stream).EnumerateAsync(Ct))
        {
            JsonNode overview = JsonNode.Parse(item.Data)!;
            $"{overview["servers"]![0]!["agent"]} {overview["servers"]![0]!["state"]}".ShouldBe("unified running");
            times.AddRange(overview["history"]!.AsArray().Select(p => (DateTime)p!["time"]!));
            if (times.Count >= 2)
            {
                await rig.SetAclsAsync();
            }
        }

        times.Count.ShouldBeGreaterThanOrEqualTo(2);
        times.Zip(times.Skip(1), (a, b) => (b - a).TotalSeconds).ShouldAllBe(seconds => seconds == 2);
    }
}
