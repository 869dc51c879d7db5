using System.Text.Json;
using MessagePack;
using StreamHouse.Client;
using StreamHouse.Contracts.Security;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Tests.Sites;
using static StreamHouse.Tests.Browsing.BrowsingRig;

namespace StreamHouse.Tests.Browsing;

[Collection(typeof(BrowsingTests))]
public sealed class MaskTests(BrowsingRig rig)
{
    private static readonly RecordMasks Emails = new() { Paths = ["$..email", "$.cards[*]"], Headers = ["Authorization"], Key = true };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Dead_letter_has_a_copy_that_a_search_masks_whatever_masks_its_topic_has(bool hasMasks)
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await using StreamHouseClient client = new(server.Endpoints.Grpc);
        Dictionary<string, string> optIn = new() { ["errors.deadletterqueue.group.enable"] = "true" };
        await client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 1 });
        await client.Admin.CreateTopicAsync(new NewTopic("dead") { Partitions = 1, Config = optIn });
        await client.Records.SetMasksAsync("t", Emails);
        await (hasMasks ? client.Records.SetMasksAsync("dead", Emails) : Task.CompletedTask);
        await client.Queues.CreateAsync("dead", "letters");
        await client.Queues.CreateAsync("t", "g", new Dictionary<string, string>
        {
            ["errors.deadletterqueue.topic.name"] = "dead",
            ["errors.deadletterqueue.copy.record.enable"] = "true",
        });
        await using Producer producer = client.CreateProducer();
        await producer.SendAsync("t", Utf8("key"), Utf8("secret"));

        await client.Queues.RejectAsync("t", "g", [(await client.Queues.ReceiveAsync("t", "g"))[0].Receipt]);

        var letters = await Eventually.ValueAsync(() => client.Queues.ReceiveAsync("dead", "letters"), all => all.Count > 0);
        Text(letters[0].Record.Value).ShouldBe("secret");
        (await client.Records.LookupAsync("dead", [new(0, 0)]).SingleAsync(Ct)).ToJson().ShouldNotContain("secret");
    }

    [Fact]
    public async Task No_view_and_no_condition_reveals_what_is_masked()
    {
        const string Json = """{"id":1,"user":{"em\u0061il":"secret","email":{"at":["secret"]}},"cards":[4242,"secret"]}""";
        string topic = await rig.NewTopicAsync();
        await rig.AppendAsync(topic, 0,
        [
            new(Utf8(Json), "secret", 1, new RecordHeader("authorization", Utf8("secret")), new RecordHeader("trace", Utf8("abc")),
                new RecordHeader("streamhouse.merge", Utf8("secret"))),
            new(MessagePackSerializer.ConvertFromJson("""{"email":"secret"}""")), new(Utf8("""{"email":"secret", broken""")),
            new(Utf8("""{"a":1} {"email":"secret"}""")), new(Utf8("email=secret")), new([0xff, .. "secret"u8]), new([0xa6, .. "secret"u8]),
        ]);
        (await rig.OffsetsAsync(new RecordQuery(topic) { Text = "secret" })).Length.ShouldBe(7);
        await rig.Records.SetMasksAsync(topic, Emails);

        foreach (ValueDecoding decoding in Enum.GetValues<ValueDecoding>())
        {
            List<BrowsedRecord> shown = await rig.AllAsync(topic, decoding);
            shown.Select(r => Text(r.Value))
                .ShouldBe(
                    ["""{"id":1,"user":{"em\u0061il":"***","email":"***"},"cards":["***","***"]}""", """{"email":"***"}""", "", "", "", "", ""]);
            shown.ShouldAllBe(r => r.IsMasked && !r.ToJson().Contains("secret"));
            shown[0].Headers.Select(h => Text(h.Value)).Prepend(Text(shown[0].Key)).ShouldBe(["***", "***", "abc", "***"]);
            (await rig.Records.LookupAsync(topic, shown.Select(r => r.Position), decoding).Select(r => r.ToJson()).ToListAsync())
                .ShouldBe(shown.Select(r => r.ToJson()));

            RecordQuery query = new(topic) { Decoding = decoding };
            RecordQuery[] probes =
            [
                query with { Text = "secret" }, query with { Key = "s" }, query with { Header = "authorization=s" }, query with { Header = "=sec" },
                query with { Regex = "secr|4242" }, query with { JsonPath = "$.cards[0] > 0" }, query with { JsonPath = "$..at" },
            ];
            foreach (RecordQuery probe in probes)
            {
                (await rig.OffsetsAsync(probe)).ShouldBeEmpty($"{probe}");
            }
        }
        (await rig.Server.HttpOf("admin").GetStringAsync($"/v1/topics/{topic}/records/lines?decoding=none")).ShouldNotContain("secret");
    }

    [Fact]
    public async Task Patterns_see_through_escapes_and_schemas_do_not_fall_back_to_the_bytes()
    {
        string topic = await rig.TopicWithAsync(
            Utf8("""{"a@b.org":"to \"a\u0040b.org\"","card":4242424242}"""), Utf8("[info] from a@b.org"), Utf8("{\"to\":\"a\\u0040b.org\""),
            [0xff, .. "a@b.org"u8], DecodingTests.AvroOrder());
        await rig.Records.SetMasksAsync(topic, new RecordMasks { Patterns = [@"\w+@[\w.]+", @"\d{10}"] });
        (await rig.AllAsync(topic)).Select(r => Text(r.Value)).ShouldBe(["""{"***":"to \"***\"","card":"***"}""", "[info] from ***", "", "", ""]);

        await rig.Records.SetSchemaAsync(topic, new RecordSchema(SchemaType.Avro, DecodingTests.Order));
        List<BrowsedRecord> shown = await rig.AllAsync(topic, ValueDecoding.None);
        shown[..4].ShouldAllBe(r => r.Format == ValueFormat.Hidden);
        Text(shown[4].Value).ShouldNotBeNull().ShouldContain("\"email\":\"***\"");
    }

    [Fact]
    public async Task One_pattern_does_not_uncover_the_match_of_another()
    {
        string topic = await rig.TopicWithAsync(Utf8("card 4242424242429876, id 12 secret"), Utf8("""{"card":4242424242429876}"""));

        await rig.Records.SetMasksAsync(topic, new RecordMasks { Patterns = [@"\d{10}", @"\d{16}", @"id \d+", @"\d+ secret"] });

        (await rig.AllAsync(topic)).Select(r => Text(r.Value)).ShouldBe(["card ***, ***", """{"card":"***"}"""]);
    }

    [Fact]
    public async Task Rules_are_checked_stored_for_all_servers_and_audited()
    {
        string topic = await rig.NewTopicAsync();
        await ShouldRefuseAsync(rig.Records.SetMasksAsync(topic, new RecordMasks { Paths = ["$.a == 1"] }), "invalid at '== 1'");
        await ShouldRefuseAsync(rig.Records.SetMasksAsync(topic, new RecordMasks { Patterns = ["a*"] }), "empty text");
        await ShouldRefuseAsync(rig.Records.SetMasksAsync("nothing", Emails), "does not exist");
        await rig.Records.SetMasksAsync(topic, Emails);
        await rig.Records.SetSchemaAsync(topic, new RecordSchema(SchemaType.Avro, "\"string\""));

        using RuleKeeper other = new((IAccessStore)rig.Server.Engine.Store);
        (await other.ReadAsync(default)).Records[topic].Masks!.Paths.ShouldBe(Emails.Paths);
        await rig.Admin.Admin.DeleteTopicAsync(topic);
        await rig.Records.SetSchemaAsync(topic, null);
        await rig.Records.SetMasksAsync(topic, new RecordMasks());
        (await other.ReadAsync(default)).Records.Keys.ShouldNotContain(topic);
        await Eventually.TrueAsync(() => Events(topic).Count(e => e.StartsWith("change_", StringComparison.Ordinal)) == 4);
        Events(topic).ShouldContain(e => e.StartsWith("change_masks", StringComparison.Ordinal) && e.Contains("$..email"));
    }

    [Fact]
    public async Task Replay_copies_the_stored_bytes_but_only_into_a_topic_with_the_same_masks()
    {
        (string source, string target) = (await rig.NewTopicAsync(2), await rig.NewTopicAsync(5, ("max.message.bytes", "1000")));
        await rig.AppendAsync(source, 1, [new([0xff, 0], "anna", 77, new RecordHeader("h", null)), new(null), new(new byte[2000]), new([9])]);
        RecordPosition[] chosen = [new(1, 2), new(1, 0), new(1, 1), new(0, 5)];
        await rig.Records.SetMasksAsync(source, Emails);
        await ShouldRefuseAsync(rig.Records.ReplayAsync(source, chosen, target), "the same masks");

        await rig.Records.SetMasksAsync(target, Emails);
        ReplayResult result = await rig.Records.ReplayAsync(source, chosen, target);
        await rig.Records.SetMasksAsync(target, new RecordMasks());

        result.Replayed.ShouldBe(2);
        result.Failed.ShouldBe([new(0, 5), new(1, 2)]);
        List<BrowsedRecord> copies = await rig.AllAsync(target);
        copies.Select(r => r.Position.Partition).ShouldBe([KeyPartitioner.PartitionOf("anna"u8, 5), 1]);
        copies[0].ToJson().ShouldContain("""
            "timestamp":77,"key":"anna","valueBase64":"/wA=","headers":[{"key":"h","value":null}]
            """);
        (copies[1].Key, copies[1].Value).ShouldBe((null, null));
        await Eventually.TrueAsync(() => Events(target).Contains($"replay_records 2 of 3 records from {source}"));
    }

    [Fact]
    public async Task Large_replay_takes_several_calls_and_keeps_the_order()
    {
        (string source, string target) = (await rig.NewTopicAsync(), await rig.NewTopicAsync());
        for (int i = 0; i < 12; i++)
        {
            await rig.AppendAsync(source, 0, [new(new byte[800_000 + i])], CompressionCodec.Lz4);
        }
        (await rig.Records.ReplayAsync(source, Enumerable.Range(0, 12).Select(i => new RecordPosition(0, i)), target)).Replayed.ShouldBe(12);
        (await rig.AllAsync(target)).Select(r => r.ValueBytes).ShouldBe(Enumerable.Range(800_000, 12));
    }

    private string[] Events(string topic) =>
    [
        .. rig.Server.Audit.Where(e => Field(e, "resource") == topic && Field(e, "outcome") == "succeeded")
            .Select(e => $"{Field(e, "action")} {Field(e, "details")}"),
    ];

    private static string? Field(JsonElement line, string name) => line.GetProperty(name).GetString();
}
