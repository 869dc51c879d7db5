using System.Text;
using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.Records;
using StreamHouse.Services.Queues;
using StreamHouse.Tests.Handlers;

namespace StreamHouse.Tests.Http;

public sealed class QueueEndpointTests : HandlerRig
{
    [Fact]
    public async Task Records_are_received_and_each_is_settled_its_own_way()
    {
        await SendAsync(5, keys: 5, partition: 1);
        (await CallAsync("PUT q", 201))["settings"]!["share.isolation.level"]!.ToString().ShouldBe("read_committed");
        await CallAsync("PUT q");

        JsonArray records = (await CallAsync("""POST q/receive?encoding=json {"max":4,"lock":"10m"}"""))["records"]!.AsArray();
        records.Select(r => $"{r!["partition"]}@{r["offset"]} {r["key"]} {r["value"]!["id"]} {r["deliveries"]} {r["lockMs"]}")
            .ShouldBe(Enumerable.Range(0, 4).Select(i => $"1@{i} {i} {i} 1 600000"));
        string[] receipts = [.. records.Select(r => r!["receipt"]!.ToString())];
        (await SettleAsync("q/ack", [receipts[0], receipts[0]])).ShouldBe("ok ok");
        (await SettleAsync("q/release", [receipts[1], receipts[0]], ""","delay":"1h" """)).ShouldBe("ok InvalidRecordState");
        (await SettleAsync("q/reject", [receipts[2]])).ShouldBe("ok");
        (await SettleAsync("q/renew", [receipts[3]], ""","lock":"1h" """)).ShouldBe("ok");

        await Eventually.TrueAsync(async () => (await Client.Queues.DescribeAsync("orders", "q", Ct)).Counts.Rejected == 0);
        JsonNode queue = (await CallAsync("GET /v1/queues"))["queues"]![0]!;
        "ready held waiting rejected dead expired lag".Split(' ').Select(name => (int)queue[name]!).ShouldBe([1, 1, 1, 0, 1, 0, 3]);
        ((int)(await CallAsync("""POST q/discard {"partition":1,"lastOffset":1}"""))["discarded"]!).ShouldBe(0);
        (await CallAsync("POST q/redrive")).ToJsonString().ShouldBe("""{"redriven":1,"stillDead":0}""");
        ((int)(await CallAsync("""POST q/reset {"partition":1,"offset":3}"""))["ready"]!).ShouldBe(2);
        (await SettleAsync("q/ack", [receipts[3]])).ShouldBe("InvalidRecordState");
    }

    [Fact]
    public async Task Redrive_says_what_it_has_left_and_how_to_reach_it()
    {
        await SendAsync(2, keys: 2, partition: 1);
        await CallAsync("""PUT q {"settings":{"errors.deadletterqueue.topic.name":""}}""", 201);
        (await SettleAsync("q/reject", [await ReceiveAsync("q"), await ReceiveAsync("q")])).ShouldBe("ok ok");
        await Client.Admin.DeleteRecordsAsync("orders", new Dictionary<int, long> { [1] = 1 }, Ct);

        JsonNode outcome = await CallAsync("POST q/redrive");

        ((int)outcome["redriven"]!, (int)outcome["stillDead"]!).ShouldBe((1, 1));
        outcome["warning"]!.ToString().ShouldMatch("because they are out of reach.* a queue on their letters");
    }

    [Fact]
    public async Task Only_the_receipt_of_the_present_lock_settles_a_record()
    {
        await SendAsync(1, keys: 1);
        await CallAsync("PUT q", 201);
        await CallAsync("PUT other", 201);
        (string late, string foreign) = (await ReceiveAsync("q"), await ReceiveAsync("other"));
        Server.Clock.Advance(TimeSpan.FromMinutes(11));
        string valid = await ReceiveAsync("q");
        Receipt parsed = Receipt.Parse(valid, "q")!.Value;

        (await SettleAsync("q/ack", [late, (parsed with { Holder = 1 }).Format("q"), (parsed with { Offset = long.MaxValue }).Format("q")]))
            .ShouldBe("InvalidRecordState InvalidRecordState InvalidRecordState");
        (await SettleAsync("q/ack", [foreign, "", new('!', 54), new('_', 54), (parsed with { Partition = default }).Format("q"), valid]))
            .ShouldBe("InvalidRequest InvalidRequest InvalidRequest InvalidRequest InvalidRequest ok");
    }

    [Fact]
    public async Task Bad_requests_say_what_is_wrong_and_create_nothing()
    {
        await CallAsync("PUT q", 201);
        (string Request, int Status, string Text)[] cases =
        [
            ("POST none/receive?wait=60s", 404, "no queue"), ("POST none/redrive", 404, "no queue"), ("DELETE none", 404, "no queue"),
            ("""POST none/reset {"to":"earliest"}""", 404, "no queue"), ("PUT /v1/topics/none/queues/q", 404, "does not exist"),
            ("""PUT none {"streamhouse.order":"key"}""", 400, "'streamhouse.order' is unknown. The body has the fields settings."),
            ("""PUT none {"settings":{"streamhouse.ordre":"key"}}""", 400, "Did you mean 'streamhouse.order'?"),
            ("""PUT none {"settings":{"streams.num.standby.replicas":1}}""", 400, "Queues have no setting"),
            ("""PUT none {"settings":{"share.delivery.count.limit":1}}""", 400, "from 2 to 10"),
            ("POST q/receive?max=0", 400, "from 1 to 10000"), ("POST q/receive?lock=2h", 400, "3600 s"), ("POST q/receive?lock=0", 400, "1 ms"),
            ("POST q/receive?lock=30", 400, "needs a unit"), ("""POST q/release {"receipts":[],"delay":"60"}""", 400, "needs a unit"),
            ("POST q/receive?limit=1", 400, "max, wait, lock"), ("POST q/ack {}", 400, "receipts"),
            ("""POST q/ack {"receipts":[null]}""", 400, "null"), ("""POST q/ack {"receipts":[],"delay":"1s"}""", 400, "Only a release"),
            ("""POST q/reset {"offset":0}""", 400, "Name the partition"), ("""POST q/reset {"partition":0,"offset":1}""", 400, "from 0 to 0"),
            ("""POST q/redrive {"partition":2}""", 404, "0 to 1"), ("POST q/reset {}", 400, "exactly one"),
        ];

        foreach ((string request, int status, string text) in cases)
        {
            (await CallAsync(request, status))["detail"]!.ToString().ShouldContain(text);
        }
        await CallAsync("POST q/receive", 403, origin: "null");
        (await Client.Queues.ListAsync(ct: Ct)).Single().Group.ShouldBe("q");
    }

    [Fact]
    public async Task Last_queue_takes_its_group_and_settings_along()
    {
        await Server.CreateTopicAsync("second", 1, Ct);
        (await CallAsync("""PUT a%2Fb {"settings":{"streamhouse.order":"key"}}""", 201))["group"]!.ToString().ShouldBe("a/b");
        await Client.Queues.CreateAsync("second", "a/b", ct: Ct);

        await CallAsync("DELETE a%2Fb", 204);
        (await Client.Queues.DescribeAsync("second", "a/b", Ct)).Settings["streamhouse.order"].ShouldBe("key");
        await Client.Queues.DeleteAsync("second", "a/b", Ct);

        Server.Broker!.Cluster.Settings.Groups.Groups.ShouldBeEmpty();
        await Client.Admin.CommitGroupOffsetsAsync("a/b", [new("orders", 0, 0)], ct: Ct);
        (await CallAsync("""PUT a%2Fb {"settings":{"streamhouse.order":"key"}}""", 409))["detail"]!.ToString().ShouldContain("consumer group");
        Server.Broker.Cluster.Settings.Groups.RowsOf("a/b").ShouldBeEmpty();
    }

    [Fact]
    public async Task Null_resets_a_setting_to_the_default_of_a_new_queue()
    {
        await CallAsync("""PUT q {"settings":{"streamhouse.order":"key","share.isolation.level":"read_uncommitted"}}""", 201);

        JsonNode settings = (await CallAsync("""PUT q {"settings":{"streamhouse.order":null,"share.isolation.level":null}}"""))["settings"]!;

        $"{settings["streamhouse.order"]} {settings["share.isolation.level"]}".ShouldBe("none read_committed");
        Server.Broker!.Cluster.Settings.Groups.Of("q").Keys.ShouldNotContain("streamhouse.order");
        await Server.CreateTopicAsync("second", 1, Ct);
        await CallAsync("""PUT q {"settings":{"streamhouse.order":"key"}}""");
        await CallAsync("""PUT /v1/topics/second/queues/q {"settings":{"streamhouse.order":null,"streamhouse.delay.max.ms":null}}""", 201);
        (await CallAsync("""PUT q {"settings":{"streamhouse.ordre":null}}""", 400))["detail"]!.ToString().ShouldContain("Did you mean");
    }

    [Fact]
    public async Task Waiting_receive_gets_the_records_of_a_new_partition()
    {
        await CallAsync("""PUT q {"settings":{"streamhouse.delay.max.ms":"7200000"}}""", 201);
        await Producer.SendAsync("orders", new Order(1), deliverAt: Server.Clock.GetUtcNow().AddHours(1));
        Task<JsonNode> waiting = CallAsync("POST q/receive?wait=60s");
        await Eventually.TrueAsync(async () => (await Client.Queues.DescribeAsync("orders", "q", Ct)).Counts.Waiting == 1);

        await CallAsync("""PATCH /v1/topics/orders {"partitions":3}""");
        await CallAsync("""POST /v1/topics/orders/records {"records":[{"value":"new","partition":2}]}""");
        Server.Clock.Advance(TimeSpan.FromSeconds(6));

        (await waiting)["records"]!.AsArray().Select(r => $"{r!["partition"]} {r["value"]}").ShouldBe(["2 new"]);
    }

    [Fact]
    public async Task Compressed_records_beyond_a_response_return_at_once_and_use_up_no_delivery()
    {
        await using Producer packing = Client.CreateProducer(new ProducerOptions { Compression = CompressionCodec.Zstd });
        for (int i = 0; i < 20; i++)
        {
            await packing.SendAsync("orders", OptionalBytes.Null, new byte[1_000_000], [new("empty", null)], partition: i % 2, ct: Ct);
        }
        await CallAsync("PUT q", 201);

        IReadOnlyList<ReceivedRecord> first = await Client.Queues.ReceiveAsync("orders", "q", 20, lockDuration: TimeSpan.FromHours(1), ct: Ct);

        first.Count.ShouldBeInRange(1, 4, "Most gRPC clients refuse more than 4 MiB.");
        first.ShouldAllBe(r => r.Record.Key == null && r.Record.Headers[0].Value == null);
        (await Client.Queues.DescribeAsync("orders", "q", Ct)).Counts.ShouldBe(new(20 - first.Count, first.Count, 0, 0, 0, 0));
        List<int> deliveries = [];
        while ((await CallAsync("POST q/receive?max=20&lock=1h"))["records"]!.AsArray() is [_, ..] records)
        {
            deliveries.AddRange(records.Select(r => (int)r!["deliveries"]!));
        }
        deliveries.ShouldBe(Enumerable.Repeat(1, 20 - first.Count));
    }

    private async Task<string> ReceiveAsync(string group) =>
        (await CallAsync($"POST {group}/receive?wait=60s&lock=10m"))["records"]![0]!["receipt"]!.ToString();

    private async Task<string> SettleAsync(string path, string[] receipts, string more = "")
    {
        JsonArray results = (await CallAsync($$"""POST {{path}} {"receipts":{{new JsonArray([.. receipts])}}{{more}} }"""))["results"]!.AsArray();
        results.Select(r => r!["receipt"]!.ToString()).ShouldBe(receipts);
        return string.Join(' ', results.Select(r => (bool)r!["ok"]! ? "ok" : r["error"]!["code"]!.ToString()));
    }

    private async Task<JsonNode> CallAsync(string request, int status = 200, string? origin = null)
    {
        string[] parts = request.Split(' ', 3);
        using HttpClient http = new() { BaseAddress = new Uri(new Uri(Server.HttpAddress), "/v1/topics/orders/queues/") };
        using HttpRequestMessage message = new(new HttpMethod(parts[0]), parts[1]);
        message.Content = parts.Length > 2 ? new StringContent(parts[2], Encoding.UTF8, "application/json") : null;
        if (origin is not null)
        {
            message.Headers.Add("Origin", origin);
        }
        using HttpResponseMessage response = await http.SendAsync(message, Ct);
        string text = await response.Content.ReadAsStringAsync(Ct);
        ((int)response.StatusCode).ShouldBe(status, $"{request}: {text}");
        return JsonNode.Parse(text is "" ? "{}" : text)!;
    }
}
