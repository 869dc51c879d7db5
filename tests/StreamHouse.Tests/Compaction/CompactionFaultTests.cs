using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Merging;
using StreamHouse.Tests.Support;
using static StreamHouse.Tests.Compaction.CompactionRig;

namespace StreamHouse.Tests.Compaction;

/// <summary>Compaction meets failures, and other changes of the partition.</summary>
public sealed class CompactionFaultTests
{
    private const string Whole = "0:a=1 1:b=1 2:a=2 3:a=3 4:c=1";
    private const string Compacted = "1:b=1 3:a=3 4:c=1";

    [Fact]
    public async Task A_pass_is_repeated_after_a_failed_put_and_after_a_lost_reply()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await FillAsync(rig);

        rig.Objects.Failing = (new ObjectStoreException("503"), AfterTheAct: true);
        await rig.CompactAsync();
        rig.Objects.Failing = null;
        (await rig.LogAsync(topic)).ShouldBe(Whole);
        rig.Metadata.LosesReplyOf = nameof(ICompactionStore.CommitCompactionAsync);
        await Should.ThrowAsync<MetadataUnavailableException>(rig.CompactAsync);
        (await rig.LogAsync(topic)).ShouldBe(Compacted);
        await rig.CompactAsync();
        await rig.CollectAsync();

        (await rig.LogAsync(topic)).ShouldBe(Compacted);
        (await rig.Store.ReadCompactionStateAsync(new(topic.Id, 0), 5, 0, default))!.CompactedOffset.ShouldBe(5);
    }

    [Theory]
    [InlineData("merge", Compacted)]
    [InlineData("policy", Whole)]
    [InlineData("lease", Whole)]
    public async Task A_change_before_the_commit_is_noticed(string change, string expected)
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await FillAsync(rig);
        rig.Objects.BeforePut = (_, _) =>
        {
            rig.Objects.BeforePut = null;
            return change switch
            {
                "merge" => rig.MergeAsync(),
                "policy" => rig.ConfigureAsync(topic, "cleanup.policy", "delete"),
                _ => rig.ExecuteAsync("UPDATE partition_leases SET epoch = epoch + 1"),
            };
        };

        await rig.CompactAsync();

        await rig.CollectAsync();
        await rig.RestartAsync();
        (await rig.LogAsync(topic)).ShouldBe(expected);
    }

    [Fact]
    public async Task A_merge_that_has_read_the_old_slices_does_not_bring_their_records_back()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await FillAsync(rig);
        rig.Objects.BeforePut = (_, _) =>
        {
            rig.Objects.BeforePut = null;
            return rig.CompactAsync();
        };

        await rig.MergeAsync();

        await rig.RestartAsync();
        (await rig.LogAsync(topic)).ShouldBe(Compacted);
    }

    [Fact]
    public async Task A_reader_that_has_listed_the_old_slices_does_not_pass_them_on_to_later_readers()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await FillAsync(rig);
        await rig.RestartAsync();
        rig.Metadata.AfterList = rig.CompactAsync;

        await FetchAsync(rig.Broker, new(topic.Id, 0), 0, bytesMax: 1);

        rig.Metadata.AfterList.ShouldBeNull();
        (await rig.LogAsync(topic)).ShouldBe(Compacted);
    }

    [Fact]
    public async Task A_missing_object_stops_only_its_partition_and_no_tombstone_after_it_goes()
    {
        using LogLines log = new() { LevelMin = LogLevel.Trace };
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Merging = ByHand.Merging with { Enabled = false } }, loggers: log);
        TopicDescription broken = await rig.CreateTopicAsync(
            "broken", 1, Durability.Object, ("cleanup.policy", "compact"), ("delete.retention.ms", "0"));
        await rig.WriteAsync(broken, "a=1", "a", "b=1");
        TopicDescription topic = await FillAsync(rig);
        SegmentRow lost = (await rig.RowsAsync(broken))[0];
        await rig.Stored.DeleteAsync(lost.Key, default);

        await rig.CompactAsync();
        await rig.CompactAsync();

        (await rig.LogAsync(topic)).ShouldBe(Compacted);
        (await rig.LogAsync(broken, 1)).ShouldBe("1:a 2:b=1");
        log.Lines.ShouldContain(l => l.Text.Contains("Cannot compact broken/0") && l.Text.Contains(lost.Key));
    }

    [Fact]
    public async Task An_old_copy_of_the_metadata_finds_the_newest_compacted_objects()
    {
        string[] tables = ["cluster", "segments", "objects", "partition_leases", "leader_epochs"];
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await FillAsync(rig);
        await rig.ExecuteAsync([.. tables.Select(t => $"CREATE TABLE saved_{t} AS SELECT * FROM {t}")]);
        await rig.RestartAsync();
        await rig.CompactAsync();
        await rig.CollectAsync();

        rig.NextOptions = ByHand with { AcceptOldMetadata = true };
        await rig.RestartAsync(
            () => rig.ExecuteAsync([.. tables.SelectMany(t => new[] { $"DELETE FROM {t}", $"INSERT INTO {t} SELECT * FROM saved_{t}" })]));

        (await rig.LogAsync(topic)).ShouldBe(Compacted);
        await rig.WriteAsync(topic, "b=2");
        await rig.CompactAsync();
        (await rig.LogAsync(topic)).ShouldBe("3:a=3 4:c=1 5:b=2");
    }

    private static async Task<TopicDescription> FillAsync(EngineRig rig)
    {
        TopicDescription topic = await rig.CreateCompactedAsync();
        await rig.WriteAsync(topic, "a=1 b=1", "a=2", "a=3", "c=1");
        return topic;
    }
}
