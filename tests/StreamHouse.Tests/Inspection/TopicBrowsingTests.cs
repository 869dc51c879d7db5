using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Inspection;

/// <summary>Pages of topics, partitions and objects, by the .NET client and by HTTP.</summary>
public sealed class TopicBrowsingTests(InspectionRig rig) : IClassFixture<InspectionRig>
{
    private TopicBrowser Topics => rig.Client.Topics;

    [Fact]
    public async Task Topics_are_searched_ordered_and_paged_on_the_server()
    {
        await rig.Server.Engine.CreateTopicAsync("list.Wide", 5);
        await rig.FillAsync("list.small", 1);
        await rig.FillAsync("list.large", 3);

        // gRPC and HTTP each keep the sizes for two seconds, and an earlier test may have asked either.
        await Eventually.TrueAsync(async () => (await Topics.SearchAsync("list.large")).Topics[0].Bytes > 0);
        await Eventually.TrueAsync(async () => (long?)(await rig.ReadAsync("/v1/topics?search=list.large"))["topics"]![0]!["bytes"] > 0);

        (await NamesAsync("LIST.", TopicOrder.Name)).ShouldBe(["list.Wide", "list.large", "list.small"]);
        (await NamesAsync("list.", TopicOrder.Size)).ShouldBe(["list.large", "list.small", "list.Wide"]);
        (await NamesAsync("t.w", TopicOrder.Name)).ShouldBe(["list.Wide"]);
        JsonNode page = await rig.ReadAsync("/v1/topics?search=list.&order=partitions&skip=1&limit=1");
        ((int)page["total"]!, (string?)page["topics"]!.AsArray().Single()!["name"]).ShouldBe((3, "list.large"));
        ((long)page["topics"]![0]!["bytes"]!).ShouldBeGreaterThan(0);

        async Task<IEnumerable<string>> NamesAsync(string search, TopicOrder order) =>
            (await Topics.SearchAsync(search, order)).Topics.Select(t => t.Topic.Name);
    }

    [Fact]
    public async Task Query_counts_records_and_finds_paused_topics()
    {
        Dictionary<string, string> paused = new() { ["streamhouse.cleanup.paused"] = "true", ["cleanup.policy"] = "compact" };
        await rig.Client.Admin.CreateTopicAsync(new NewTopic("query.paused") { Config = paused });
        await rig.Server.Engine.AppendAsync(await rig.Server.Engine.CreateTopicAsync("query.plain", 2), "a", "b");

        (await Topics.QueryAsync(new() { Search = "query.", WithRecords = true })).Topics.Select(t => (t.Records, t.Cleanup))
            .ShouldBe([(0, new(null, null, true, true)), (2, new(604_800_000, null, false, false))]);
        (await Topics.QueryAsync(new() { OnlyPaused = true })).Topics.ShouldHaveSingleItem().Topic.Name.ShouldBe("query.paused");
    }

    [Fact]
    public async Task Many_partitions_come_in_bounded_pages()
    {
        await rig.Server.Engine.CreateTopicAsync("many", 1200);

        (await rig.ReadAsync("/v1/topics/many/partitions"))["partitions"]!.AsArray().Count.ShouldBe(1000);
        (await rig.ReadAsync("/v1/topics/many/objects"))["partitions"]!.AsArray().Count.ShouldBe(32);
        PartitionPage last = await Topics.ListPartitionsAsync("many", skip: 1198, limit: 50);
        last.Partitions.Select(p => (p.Partition, p.Leader)).ShouldBe([(1198, "unified"), (1199, "unified")]);
        (await Topics.ListPartitionsAsync("many", skip: int.MaxValue)).Partitions.ShouldBeEmpty();
        await rig.Client.Admin.DeleteTopicAsync("many");
    }

    [Fact]
    public async Task Object_map_says_which_object_holds_which_offsets()
    {
        TopicDescription topic = await rig.FillAsync("mapped", 2);
        await rig.Server.Engine.TierAsync(topic, 0);
        await rig.Server.Engine.TierAsync(topic, 1);
        await rig.Server.Engine.AppendAsync(topic, "k", "l");
        await rig.Server.Engine.TierAsync(topic, 0);

        ObjectMapInfo map = await Topics.MapObjectsAsync("mapped");

        List<SegmentInfo> segments = await rig.Client.Admin.ListSegmentsAsync("mapped").ToListAsync();
        map.Partitions.SelectMany(lane => lane.Slices.Select(s => (lane.Partition, s.BaseOffset, s.EndOffset, map.Objects[s.ObjectIndex].Key)))
            .ShouldBe(segments.Select(s => (s.Partition, s.BaseOffset, s.EndOffset, s.ObjectKey)));
        map.Partitions.Select(lane => lane.TieredEndOffset).ShouldBe([12, 10]);
        (await Topics.MapObjectsAsync("mapped", slices: 1)).Partitions[0].Slices.ShouldHaveSingleItem().BaseOffset.ShouldBe(0);
        JsonNode later = await rig.ReadAsync("/v1/topics/mapped/objects?limit=1&from=11");
        ((long)later["partitions"]![0]!["slices"]!.AsArray().Single()!["endOffset"]!).ShouldBe(12);
        (await Topics.GetCostAsync("mapped")).Topics.ShouldHaveSingleItem().StoredBytes.ShouldBe(segments.Sum(s => s.Length));
        (await rig.ReadAsync("/v1/cost?topic=mapped"))["topics"]!.AsArray().Count.ShouldBe(1);
    }

    [Fact]
    public async Task Settings_have_defaults_help_and_their_effect()
    {
        await rig.FillAsync("set", 1);

        Dictionary<string, TopicSettingInfo> settings = (await Topics.ListSettingsAsync("set")).ToDictionary(s => s.Name);

        TopicSettingInfo retention = settings["retention.ms"];
        (retention.Value, retention.Default, retention.IsSet, retention.HasEffect).ShouldBe(("-1", "604800000", true, true));
        retention.Help.ShouldContain("Age in milliseconds");
        (settings["segment.bytes"].IsSet, settings["segment.bytes"].HasEffect).ShouldBe((false, false));
        (await rig.ReadAsync("/v1/topics/set/settings"))["settings"]!.AsArray().Count.ShouldBe(settings.Count);
    }

    [Theory]
    [InlineData("/v1/topics?limit=1001", "'limit' is 1001")]
    [InlineData("/v1/topics?skip=-1", "'skip' is -1")]
    [InlineData("/v1/topics?order=age", "name, size, partitions or traffic")]
    [InlineData("/v1/lag?limit=101", "from 1 to 100")]
    [InlineData("/v1/groups/g/lag?history=true&limit=101", "from 1 to 100")]
    public async Task Page_that_is_out_of_range_is_refused(string path, string words)
    {
        (int status, JsonNode? problem) = await rig.CallAsync(path);

        status.ShouldBe(400);
        ((string)problem!["detail"]!).ShouldContain(words);
    }
}
