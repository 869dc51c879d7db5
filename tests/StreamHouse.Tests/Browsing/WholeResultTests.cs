using StreamHouse.Client;
using StreamHouse.Tests.Support;
using static StreamHouse.Tests.Browsing.BrowsingRig;

namespace StreamHouse.Tests.Browsing;

/// <summary>Searches, replays and masks, when times are out of order or have a form of their own.</summary>
[Collection(typeof(BrowsingTests))]
public sealed class WholeResultTests(BrowsingRig rig)
{
    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public async Task Late_record_is_found_although_retention_runs_between_the_pages(long deleted)
    {
        string topic = await rig.NewTopicAsync();
        TestRecord wanted = new([1], TimestampMs: 1000), other = new([1], TimestampMs: 5000);
        await rig.AppendAsync(topic, 0, [wanted]);
        for (int batch = 0; batch < 10; batch++)
        {
            await rig.AppendAsync(topic, 0, Enumerable.Repeat(other, 10_000));
        }
        await rig.AppendAsync(topic, 0, [.. Enumerable.Repeat(other, 4), wanted, .. Enumerable.Repeat(other, 100)]);
        RecordQuery query = new(topic) { Until = DateTimeOffset.UnixEpoch.AddSeconds(2) };

        RecordPage first = await rig.Records.SearchAsync(query).FirstAsync(Ct);
        await rig.Server.Engine.Broker.Partitions.DeleteRecordsAsync(new(rig.Server.Engine.Broker.Topics.Find(topic)!.Id, 0), deleted, Ct);
        long[] later = first.Cursor is null ? [] : await rig.OffsetsAsync(query with { Cursor = first.Cursor });

        first.Records.Select(record => record.Position.Offset).Concat(later).ShouldBe([0, 100_005], ignoreOrder: true);
    }

    [Theory]
    [InlineData(500)]
    [InlineData(9000)]
    public async Task Replay_keeps_the_order_of_a_key_whatever_time_another_key_has(long otherMs)
    {
        (string topic, string target) = (await rig.NewTopicAsync(2), await rig.NewTopicAsync());
        await rig.AppendAsync(topic, 0, [new(Utf8("other"), "b", otherMs), new(Utf8("created"), "a", 1000)]);
        await rig.AppendAsync(topic, 1, [new(Utf8("paid"), "a", 2000), new(Utf8("shipped"), "a", 3000)]);

        await rig.Records.ReplayAsync(topic, [new(0, 0), new(0, 1), new(1, 0), new(1, 1)], target, Ct);

        (await rig.AllAsync(target)).Where(r => Text(r.Key) == "a").Select(r => Text(r.Value)).ShouldBe(["created", "paid", "shipped"]);
    }

    [Theory]
    [InlineData("$.born")]
    [InlineData("$.born.seconds")]
    [InlineData("$.born.*")]
    [InlineData("$..seconds")]
    public async Task Mask_of_a_part_of_a_timestamp_hides_the_time(string path)
    {
        const string Schema = """
            syntax = "proto3";
            import "google/protobuf/timestamp.proto";
            message Person { google.protobuf.Timestamp born = 1; }
            """;

        // 86,400 seconds.
        string topic = await rig.TopicWithAsync([[0x0a, 4, 0x08, 0x80, 0xa3, 0x05]]);
        await rig.Records.SetSchemaAsync(topic, new RecordSchema(SchemaType.Protobuf, Schema), Ct);
        await rig.Records.SetMasksAsync(topic, new RecordMasks { Paths = [path] }, Ct);

        Text((await rig.AllAsync(topic)).ShouldHaveSingleItem().Value)!.ShouldNotContain("1970-01-02");
    }
}
