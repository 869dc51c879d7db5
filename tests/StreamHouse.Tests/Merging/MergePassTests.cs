using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using static StreamHouse.Tests.Merging.MergeRig;

namespace StreamHouse.Tests.Merging;

/// <summary>How a pass packs runs into objects, and what it does with slices that it cannot merge.</summary>
public sealed class MergePassTests
{
    [Fact]
    public async Task Partitions_share_objects_although_retention_cuts_each_into_ten_runs()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Merging = ByHand.Merging with { MergedSlicesMax = 64 } });
        TopicDescription topic = await rig.CreateTopicAsync("t", 20, Durability.Object, ("retention.ms", "600000"));
        await rig.FillAsync(topic, 21);
        await rig.ExecuteAsync("UPDATE segments SET committed_at = 1000000 + base_offset * 40000");

        await rig.MergeAsync();

        rig.Segments().Count(key => key.Contains("/merged/", StringComparison.Ordinal)).ShouldBe(10);
    }

    [Fact]
    public async Task A_slice_that_is_too_large_to_merge_again_keeps_no_expired_or_replaced_slice_in_the_store()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Merging = ByHand.Merging with { MemoryBytesMax = 128 << 10 } });
        TopicDescription forever = await rig.CreateTopicAsync("forever", 2, Durability.Object, ("retention.ms", "-1"));
        TopicDescription small = await rig.CreateTopicAsync("small", 1, Durability.Object, ("retention.ms", "-1"));
        TopicDescription day = await rig.CreateTopicAsync("day", 1, Durability.Object, ("retention.ms", "86400000"));
        await rig.FillAsync(forever, 3, new string('x', 9000));
        await rig.FillAsync(day, 3, new string('x', 9000));
        await rig.FillAsync(small, 3);

        await rig.MergeAsync();

        string key = (await rig.RowsAsync(forever))[0].Key;
        (await rig.RowsAsync(forever, 1))[0].Key.ShouldBe(key);
        (await rig.RowsAsync(day))[0].Key.ShouldNotBe(key);
        (await rig.RowsAsync(small))[0].Key.ShouldNotBe(key);
    }

    [Fact]
    public async Task Small_slices_between_large_ones_end_in_no_object_with_another_retention()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription kept = await rig.CreateTopicAsync("kept", 1, Durability.Object, ("retention.ms", "-1"));
        TopicDescription brief = await rig.CreateTopicAsync("brief", 1, Durability.Object, ("retention.ms", "86400000"));
        TopicDescription other = await rig.CreateTopicAsync("other", 1, Durability.Object);
        string large = new('x', 600_000);
        foreach (string value in (string[])[large, "v", "v", large])
        {
            await rig.FillAsync(kept, 1, value);
            await rig.FillAsync(brief, 1, value);
        }

        // The third topic starts the last level.
        for (int round = 0; round < 4; round++)
        {
            await rig.FillAsync(other, 3);
            await rig.MergeAsync();
        }

        (await rig.EndsAsync(other))[0].ShouldBe(8);
        (await rig.RowsAsync(kept))[1].Key.ShouldNotBe((await rig.RowsAsync(brief))[1].Key);
    }

    [Fact]
    public async Task The_slices_before_a_missing_object_are_merged()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        await rig.FillAsync(topic, 10);
        await rig.Stored.DeleteAsync((await rig.RowsAsync(topic))[6].Key, Ct);
        await rig.RestartAsync();

        await rig.MergeAsync();
        await rig.MergeAsync();

        (await rig.EndsAsync(topic)).ShouldBe([6, 7, 9, 10]);
    }

    [Fact]
    public async Task An_object_that_the_store_refuses_stops_no_other_merge_and_is_tried_again()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        TopicDescription other = await rig.CreateTopicAsync("other", 1, Durability.Object);
        await rig.FillAsync(topic, 10);
        await rig.FillAsync(other, 10);
        SegmentRow refused = (await rig.RowsAsync(topic))[6];
        await rig.RestartAsync();
        rig.Stored.BeforeRead = (key, _) => key == refused.Key ? throw new ObjectStoreException("403") : Task.CompletedTask;

        await rig.MergeAsync();

        (await rig.EndsAsync(other)).ShouldBe([9, 10]);
        (await rig.EndsAsync(topic)).ShouldBe([6, 7, 9, 10]);

        rig.Stored.BeforeRead = null;
        await rig.FillAsync(topic, 2);
        await rig.MergeAsync();
        await rig.CollectAsync();

        (await rig.EndsAsync(topic)).ShouldBe([11, 12]);
        (await rig.ReadAllAsync(topic)).Count.ShouldBe(12);
    }

    [Fact]
    public async Task A_pass_gives_up_soon_when_the_store_refuses_every_GET()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        await rig.FillAsync(await rig.CreateTopicAsync("t", 1, Durability.Object), 60);
        await rig.RestartAsync();
        int gets = rig.Stored.Reads;
        rig.Stored.BeforeRead = (_, _) => throw new ObjectStoreException("503");

        await Should.ThrowAsync<ObjectStoreException>(rig.MergeAsync);

        (rig.Stored.Reads - gets).ShouldBeLessThan(30);
    }

    [Fact]
    public async Task A_pass_that_merges_nothing_is_not_repeated_at_once()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Merging = ByHand.Merging with { Enabled = false } });
        await rig.FillAsync(await rig.CreateTopicAsync("t", 1, Durability.Object), 1000);
        rig.NextOptions = ByHand;
        await rig.RestartAsync();

        // The list grows like this while the producer state cannot be read.
        await rig.ExecuteAsync($"UPDATE partition_leases SET state_slices = ',{string.Join(',', Enumerable.Range(1, 998))},'");

        (await rig.MergeAsync()).ShouldBeFalse();
    }

    // Otherwise a restored copy of the metadata could refer to deleted objects, and no start would notice or repair that.
    [Fact]
    public void Milestones_cannot_be_so_rare_that_replaced_objects_are_deleted_between_two()
    {
        LifecycleOptions options = new() { MilestoneInterval = TimeSpan.FromDays(1) };

        (options.MilestoneInterval * 1.25).ShouldBeLessThan(options.DeleteDelay);
    }
}
