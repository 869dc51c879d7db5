using StreamHouse.Client;
using StreamHouse.Records;
using static StreamHouse.Tests.Browsing.BrowsingRig;

namespace StreamHouse.Tests.Browsing;

[Collection(typeof(BrowsingTests))]
public sealed class LetterMaskTests(BrowsingRig rig)
{
    private const string Person = """{"email":"secret","phone":"0815"}""";

    [Theory]
    [InlineData(DeadLetterHeaders.Topic, "")]
    [InlineData(DeadLetterHeaders.EarlierTopics, "other,")]
    [InlineData("__dlq.errors.topic", "")]
    [InlineData("__dlq.errors.earlier.topics", "other,")]
    [InlineData("__connect.errors.topic", "", "__connect.errors.exception.message")]
    [InlineData("__streams.errors.topic", "", "__streams.errors.stacktrace")]
    [InlineData("kafka_dlt-original-topic", "", "kafka_dlt-exception-message")]
    public async Task Letter_gets_the_present_masks_of_its_origin_also_after_a_replay(
        string header, string before, string error = DeadLetterHeaders.Error)
    {
        (string origin, string letters, string replayed) = (await rig.NewTopicAsync(), await rig.NewTopicAsync(), await rig.NewTopicAsync());
        RecordHeader[] headers = [RecordHeader.FromText(header, before + origin), RecordHeader.FromText(error, "secret is bad")];
        await rig.AppendAsync(letters, 0, [new(Utf8(Person), "secret", 1000, headers), new(Utf8("""{"email":"open"}"""))]);

        await rig.Records.SetMasksAsync(origin, new RecordMasks { Paths = ["$.email"], Key = true });
        await rig.Records.ReplayAsync(letters, [new(0, 0), new(0, 1)], replayed);

        foreach (string topic in (string[])[letters, replayed])
        {
            List<BrowsedRecord> shown = await rig.AllAsync(topic);
            shown.Select(r => Text(r.Value)).ShouldBe(["""{"email":"***","phone":"0815"}""", """{"email":"open"}"""]);
            shown[0].ToJson().ShouldNotContain("secret");
            (await rig.OffsetsAsync(new RecordQuery(topic) { Text = "secret" })).ShouldBeEmpty();
            (await rig.OffsetsAsync(new RecordQuery(topic) { Key = "secret" })).ShouldBeEmpty();
            (await rig.OffsetsAsync(new RecordQuery(topic) { Header = $"{error}=secret" })).ShouldBeEmpty();
        }
    }

    [Theory]
    [InlineData(1, """{"email":"***","phone":"***"}""")]
    [InlineData(32, """{"***":"***","***":"***"}""")]
    public async Task Letter_also_has_the_masks_of_its_own_topic_and_shows_nothing_if_they_are_too_many(int own, string expected)
    {
        (string origin, string letters) = (await rig.NewTopicAsync(), await rig.NewTopicAsync());
        await rig.AppendAsync(letters, 0, [new(Utf8(Person), null, 1000, RecordHeader.FromText(DeadLetterHeaders.Topic, origin))]);

        await rig.Records.SetMasksAsync(origin, new RecordMasks { Paths = ["$.email"] });
        await rig.Records.SetMasksAsync(letters, new RecordMasks { Paths = ["$.phone", .. Enumerable.Range(1, own - 1).Select(n => $"$.f{n}")] });

        Text((await rig.AllAsync(letters)).Single().Value).ShouldBe(expected);
    }
}
