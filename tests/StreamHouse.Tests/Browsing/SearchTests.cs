using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Records;
using StreamHouse.Services.Browsing;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;
using static StreamHouse.Tests.Browsing.BrowsingRig;

namespace StreamHouse.Tests.Browsing;

[Collection(typeof(BrowsingTests))]
public sealed class SearchTests(BrowsingRig rig)
{
    /// <summary>Compares pages of any size with a plain list, over batches of any size, in objects and in memory.</summary>
    [Fact]
    public async Task Pages_return_each_match_once_in_the_order_of_time()
    {
        Random random = new(16);
        string topic = await rig.NewTopicAsync(3);
        List<(int Partition, long Offset, long Ms, bool IsRare)> all = [];
        long[] ends = new long[3];
        while (all.Count < 1500)
        {
            int partition = random.Next(3);
            List<TestRecord> batch = [];
            for (int left = random.Next(1, 60); left > 0; left--)
            {
                all.Add((partition, ends[partition]++, all.Count, random.Next(30) == 0));
                batch.Add(new TestRecord(Utf8((all[^1].IsRare ? "rare" : "").PadRight(random.Next(4, 900))), TimestampMs: all[^1].Ms));
            }
            await rig.AppendAsync(topic, partition, batch, random.Next(2) == 0 ? CompressionCodec.Lz4 : CompressionCodec.None);
            if (random.Next(12) == 0)
            {
                await rig.Server.Engine.TierAsync(rig.Server.Engine.Broker.Topics.Find(topic)!, partition);
            }
        }

        for (int round = 0; round < 24; round++)
        {
            (bool isNewest, bool isRare) = (round % 2 == 0, round % 4 < 2);
            (long since, long until) = round % 3 == 0 ? (random.Next(700), random.Next(701, 1600)) : (0, 9999);
            (int? partition, long? offset) = round % 5 == 0 ? (random.Next(3), random.Next(500)) : default((int?, long?));
            RecordQuery query = new(topic)
            {
                Order = isNewest ? RecordOrder.Newest : RecordOrder.Oldest, Text = isRare ? "rare" : null, Limit = random.Next(1, isRare ? 9 : 500),
                Since = DateTimeOffset.FromUnixTimeMilliseconds(since), Until = DateTimeOffset.FromUnixTimeMilliseconds(until),
                Partitions = partition is null ? [] : [partition.Value], Offset = offset,
            };
            RecordPosition[] expected =
            [
                .. all.Where(r => (r.IsRare || !isRare) && r.Ms >= since && r.Ms < until && (partition ?? r.Partition) == r.Partition
                        && (offset is null || (isNewest ? r.Offset <= offset : r.Offset >= offset)))
                    .OrderBy(r => isNewest ? -r.Ms : r.Ms).Select(r => new RecordPosition(r.Partition, r.Offset)),
            ];
            (await rig.FindAsync(query)).Select(record => record.Position).ShouldBe(expected, $"{query}");
        }
    }

    [Fact]
    public async Task Each_condition_selects_its_records()
    {
        string topic = await rig.NewTopicAsync();
        await rig.AppendAsync(topic, 0,
        [
            new(Utf8("""{"id":9007199254740993,"city":"Köln","items":[{"n":1},{"n":7.5}]}"""), "anna", 1, new RecordHeader("trace", Utf8("abc"))),
            new(Utf8("""{"id":9007199254740992,"city":"K\u00f6ln","a b":null}"""), "hannah", 2, new RecordHeader("trace", null)),
            new(Utf8("Timeout after 30 s")), new([0xff, 0xfe, .. "Köln"u8]), new(null, "bob"), new(Utf8("""{"city":"\ud800", broken""")),
        ]);
        RecordQuery all = new(topic) { Order = RecordOrder.Oldest };
        (RecordQuery, long[])[] cases =
        [
            (all with { Key = "anna" }, [0, 1]), (all with { Key = "anna", Header = "trace=b" }, [0]), (all with { Header = "trace" }, [0, 1]),
            (all with { Header = "tra" }, []), (all with { Text = "Köln" }, [0, 1, 3]), (all with { Regex = @"(?i)^timeout.*\d+" }, [2]),
            (all with { JsonPath = "$.city == \"Köln\"" }, [0, 1]), (all with { JsonPath = "$.id == 9007199254740993" }, [0]),
            (all with { JsonPath = "$.items[*].n > 7" }, [0]), (all with { JsonPath = "$.items[0].n > 7" }, []),
            (all with { JsonPath = "$..n <= 1" }, [0]), (all with { JsonPath = "$['a b'] == null" }, [1]), (all with { JsonPath = "$.items" }, [0]),
            (all with { JsonPath = "$.n" }, []), (all with { JsonPath = "$.id != 9007199254740993" }, [1]),
            (all with { JsonPath = "$.* < 'L'" }, [0, 1]),
        ];
        foreach ((RecordQuery query, long[] expected) in cases)
        {
            (await rig.OffsetsAsync(query)).ShouldBe(expected, $"{query}");
        }
        (await rig.FindAsync(all)).Select(r => r.Format)
            .ShouldBe([ValueFormat.Json, ValueFormat.Json, ValueFormat.Text, ValueFormat.Binary, ValueFormat.Null, ValueFormat.Text]);
    }

    [Fact]
    public async Task Mistakes_are_explained()
    {
        RecordQuery query = new(await rig.TopicWithAsync([1], [2]));
        string other = (await rig.Records.SearchAsync(new RecordQuery(await rig.TopicWithAsync([1], [2])) { Limit = 1 }).FirstAsync()).Cursor!;
        (RecordQuery, string)[] cases =
        [
            (query with { Regex = @"(a)\1" }, "Backreferences"), (query with { Regex = "((a{99}){99}){99}" }, "repetitions"),
            (query with { Regex = "(" }, "Not enough )"), (query with { JsonPath = "city" }, "begins with $"),
            (query with { JsonPath = "$.a == Köln" }, "not a comparison"), (query with { Text = new string('x', 1001) }, "1000 characters"),
            (query with { Partitions = [1] }, "no partition 1"), (query with { Limit = 501 }, "from 1 to 500"),
            (query with { Cursor = "AAAA" }, "Begin the search again"), (query with { Cursor = other }, "Begin the search again"),
            (query with { Topic = "nothing" }, "does not exist"), (query with { Offset = -1 }, "negative"),
        ];
        foreach ((RecordQuery wrong, string words) in cases)
        {
            await ShouldRefuseAsync(rig.FindAsync(wrong), words);
        }
    }

    /// <summary>A backtracking engine would need longer than the age of the universe.</summary>
    [Fact]
    public async Task Regular_expression_is_never_catastrophic()
    {
        string topic = await rig.TopicWithAsync(Utf8(new string('a', 100_000) + "!"), Utf8("aaa"));
        (await rig.OffsetsAsync(new RecordQuery(topic) { Regex = "^(a|aa|a+)+$" })).ShouldBe([1]);
    }

    [Full]
    [Fact]
    public async Task Record_of_50_MB_is_cut_and_can_be_searched()
    {
        byte[] large = new byte[50_000_000];
        large.AsSpan().Fill((byte)'x');
        "ö"u8.CopyTo(large.AsSpan(999));
        "needle"u8.CopyTo(large.AsSpan(49_000_000));
        string topic = await rig.NewTopicAsync(1, ("max.message.bytes", "60000000"));
        await rig.AppendAsync(topic, 0, [new(large, Headers: [.. Enumerable.Repeat(new RecordHeader("", null), 10_000)])], CompressionCodec.Zstd);

        BrowsedRecord found = (await rig.FindAsync(new RecordQuery(topic) { Text = "needle", BytesMax = 1000 })).ShouldHaveSingleItem();
        (found.ValueBytes, found.Value!.Value.Length, found.IsValueCut, found.Format).ShouldBe((50_000_000, 999, true, ValueFormat.Text));
        found.Headers.Count.ShouldBeLessThan(100);
        RecordPage page = await rig.Records.SearchAsync(new RecordQuery(topic) { Regex = "needle" }).SingleAsync();
        (page.Records.Count, page.PartlySearched).ShouldBe((0, 1));
    }

    [Theory]
    [InlineData(5000, new long[] { 2, 0, 110_003 })]
    [InlineData(500, new long[] { 110_003, 2, 0 })]
    public async Task Time_range_finds_late_records_and_is_not_ended_by_one_wrong_clock(long laterMs, long[] offsets)
    {
        string topic = await rig.NewTopicAsync();
        await rig.AppendAsync(topic, 0, [new([1], TimestampMs: 1000), new([1], TimestampMs: 9000), new([1], TimestampMs: 1500)]);
        for (int i = 0; i < 11; i++)
        {
            await rig.AppendAsync(topic, 0, Enumerable.Repeat(new TestRecord([1], TimestampMs: laterMs), 10_000));
        }
        await rig.AppendAsync(topic, 0, [new([1], TimestampMs: 1200)]);
        RecordQuery query = new(topic) { Since = DateTimeOffset.UnixEpoch.AddSeconds(1), Until = DateTimeOffset.UnixEpoch.AddSeconds(2) };

        List<RecordPage> pages = await rig.Records.SearchAsync(query).ToListAsync();

        pages.SelectMany(page => page.Records).Select(record => record.Position.Offset).ShouldBe(offsets);
        pages.Sum(page => page.Scanned).ShouldBe(110_004);
    }

    [Fact]
    public async Task Large_records_come_in_small_pages_also_after_small_records()
    {
        string topic = await rig.NewTopicAsync();
        for (int i = 0; i < 14; i++)
        {
            await rig.AppendAsync(topic, 0, i < 12 ? [new(new byte[900_000])] : Enumerable.Repeat(new TestRecord([1]), 5), CompressionCodec.Lz4);
        }
        List<RecordPage> pages = await rig.Records.SearchAsync(new RecordQuery(topic) { BytesMax = 1 << 20 }).ToListAsync();

        pages.SelectMany(page => page.Records).Select(r => (int)r.Position.Offset).ShouldBe(Enumerable.Range(0, 22).Reverse());
        pages.ShouldAllBe(page => page.Records.Sum(r => r.ValueBytes) < 3 << 20);
        pages.Sum(page => page.Scanned).ShouldBe(22);
        RecordPosition[] wanted = [new(0, 11), new(0, 99), new(0, 3), new(0, 20), new(0, 4), new(0, 0)];
        (await rig.Records.LookupAsync(topic, wanted).Select(r => r.Position.Offset).ToArrayAsync()).ShouldBe([11, 3, 20, 4, 0]);
    }

    [Fact]
    public async Task Search_passes_all_of_very_many_partitions_but_a_tail_needs_a_choice()
    {
        string topic = await rig.NewTopicAsync(1000);
        int[] filled = [0, 255, 256, 999];
        await Task.WhenAll(filled.Select(partition => rig.AppendAsync(topic, partition, [new([1])])));

        List<RecordPage> pages = await rig.Records.SearchAsync(new RecordQuery(topic)).ToListAsync();
        pages.SelectMany(page => page.Records).Select(r => r.Position.Partition).ShouldBe(filled, ignoreOrder: true);
        pages.Select(page => page.PartitionsLeft).Distinct().ShouldBe([744, 488, 232, 0]);
        await ShouldRefuseAsync(rig.FindAsync(new RecordQuery(topic) { Order = RecordOrder.Live }), "at most 256 partitions");
    }

    [Fact]
    public async Task Aborted_and_open_transactions_and_markers_are_not_shown()
    {
        string topic = await rig.NewTopicAsync();
        await using Producer producer = rig.Admin.CreateProducer(new ProducerOptions { TransactionalId = topic });
        await producer.InitTransactionsAsync();
        foreach (string value in new[] { "first", "aborted", "second", "aborted" })
        {
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
            await producer.SendAsync(topic, OptionalBytes.Null, Utf8(value));
            await (value == "aborted" ? transaction.AbortAsync() : transaction.CommitAsync());
        }
        await using ProducerTransaction open = await producer.BeginTransactionAsync();
        await producer.SendAsync(topic, OptionalBytes.Null, Utf8("open"));

        (await rig.FindAsync(new RecordQuery(topic) { Limit = 1 })).Select(r => Text(r.Value)).ShouldBe(["second", "first"]);
        (await rig.AllAsync(topic)).Select(r => Text(r.Value)).ShouldBe(["first", "second"]);
        RecordPosition[] every = [.. Enumerable.Range(0, 9).Select(offset => new RecordPosition(0, offset))];
        (await rig.Records.LookupAsync(topic, every).CountAsync()).ShouldBe(2);
        (await rig.Records.ReplayAsync(topic, every, await rig.NewTopicAsync())).Replayed.ShouldBe(2);
    }

    [Theory]
    [InlineData(RecordOrder.Newest, new long[] { 9, 8, 7 })]
    [InlineData(RecordOrder.Oldest, new long[] { 0, 7, 8, 9 })]
    public async Task Search_goes_on_when_records_are_deleted_under_it(RecordOrder order, long[] expected)
    {
        RecordQuery query = new(await rig.TopicWithAsync([.. Enumerable.Repeat<byte[]>([1], 10)])) { Order = order, Limit = 1 };
        RecordPage first = await rig.Records.SearchAsync(query).FirstAsync();
        await rig.Server.Engine.Broker.Partitions.DeleteRecordsAsync(new(rig.Server.Engine.Broker.Topics.Find(query.Topic)!.Id, 0), 7, default);

        (await rig.OffsetsAsync(query with { Cursor = first.Cursor })).Prepend(first.Records[0].Position.Offset).ShouldBe(expected);
    }

    [Fact]
    public async Task Live_tail_gets_new_matches_also_of_new_partitions_until_the_right_is_gone()
    {
        string topic = await rig.TopicWithAsync(Utf8("match old"));
        await rig.Server.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.Read, ResourceType.Topic, topic));
        await using IAsyncEnumerator<RecordPage> tail =
            rig.Server.ClientOf("alice").Records.SearchAsync(new RecordQuery(topic) { Order = RecordOrder.Live, Text = "match" })
                .GetAsyncEnumerator();
        await tail.MoveNextAsync();
        tail.Current.Records.ShouldBeEmpty();

        Task<string?> next = NextAsync();
        await rig.AppendAsync(topic, 0, [new(Utf8("other")), new(Utf8("match 1"))]);
        (await next).ShouldBe("match 1");
        await rig.Admin.Admin.AlterTopicAsync(topic, new TopicChanges { Partitions = 2 });
        await rig.AppendAsync(topic, 1, [new(Utf8("match 2"))]);
        (await NextAsync()).ShouldBe("match 2");

        next = NextAsync();
        await rig.Server.SetAclsAsync();
        await rig.AppendAsync(topic, 0, [new(Utf8("match 3"))]);
        await ShouldRefuseAsync(next, "lacks the right");

        async Task<string?> NextAsync()
        {
            do
            {
                (await tail.MoveNextAsync()).ShouldBeTrue();
            }
            while (tail.Current.Records.Count == 0);
            return Text(tail.Current.Records.ShouldHaveSingleItem().Value);
        }
    }

    [Fact]
    public async Task Http_sends_the_same_records_as_pages_events_and_lines()
    {
        string topic = await rig.TopicWithAsync(Utf8("{\n\"a\":1}"), [0xff], Utf8("</script>\n\ndata: x"));
        string[] expected = [.. (await rig.FindAsync(new RecordQuery(topic))).Select(record => record.ToJson())];
        HttpClient http = rig.Server.HttpOf("admin");
        string path = $"/v1/topics/{topic}/records";

        JsonNode page = JsonNode.Parse(await http.GetStringAsync($"{path}?limit=2"))!;
        ((long)page["remaining"]!, (string?)page["records"]![1]!["valueBase64"]).ShouldBe((1, "/w=="));
        (await http.GetStringAsync($"{path}?cursor={page["cursor"]}")).ShouldContain(expected[2]);
        (await http.GetStringAsync($"{path}/lines?limit=1")).ShouldBe(string.Concat(expected.Select(line => line + "\n")));

        using HttpRequestMessage resumed =
            new(HttpMethod.Get, $"{path}/events?limit=1") { Headers = { { "Last-Event-ID", (string?)page["cursor"] } } };
        (await (await http.SendAsync(resumed)).Content.ReadAsStringAsync()).ShouldBe(
            $$"""data: {"records":[{{expected[2]}}],"scanned":1,"remaining":0,"partitionsLeft":0,"partlySearched":0}"""
            + "\n\nevent: end\ndata: {}\n\n");
        (await http.GetAsync($"{path}/events?regex=(")).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await (await http.GetAsync($"{path}?txet=a")).Content.ReadAsStringAsync()).ShouldContain("Known here: partitions, order");
        (await http.GetStringAsync("/openapi/v1.json")).ShouldContain("\"name\": \"regex\"");

        using StreamReader live = new(await http.GetStreamAsync($"{path}/events?order=live"));
        await rig.AppendAsync(topic, 0, [new(Utf8("fresh"))]);
        await rig.Admin.Admin.DeleteTopicAsync(await ReadUntilAsync("fresh"));
        await ReadUntilAsync("event: problem");

        async Task<string> ReadUntilAsync(string text)
        {
            while (!(await live.ReadLineAsync()).ShouldNotBeNull().Contains(text, StringComparison.Ordinal))
            {
            }
            return topic;
        }
    }

    [Fact]
    public async Task Searches_take_turns_and_do_not_hold_up_browsing()
    {
        ManualTimeProvider clock = new();
        BrowsingTurns turns = new(new SearchOptions { ConcurrencyMax = 1 }, clock);
        BrowsingTurns.Turn first = await turns.TakeAsync(isSearch: true, default);
        using CancellationTokenSource cancel = new();
        Task<BrowsingTurns.Turn> cancelled = turns.TakeAsync(true, cancel.Token), second = turns.TakeAsync(true, default);
        Task third = turns.TakeAsync(true, default);

        (await turns.TakeAsync(isSearch: false, default)).Dispose();
        await cancel.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(cancelled);
        second.IsCompleted.ShouldBeFalse();
        first.Dispose();
        await second;
        clock.Advance(TimeSpan.FromSeconds(10));
        (await Should.ThrowAsync<BrokerException>(third)).Message.ShouldContain("Search:ConcurrencyMax");
    }
}
