using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using static StreamHouse.Tests.Merging.MergeRig;

namespace StreamHouse.Tests.Merging;

public sealed class MergerTests
{
    [Fact]
    public async Task Small_objects_become_one_mixed_object_without_a_GET()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 3, Durability.Object);
        await rig.FillAsync(topic, 20);
        (int gets, int puts) = (rig.Stored.Reads, rig.Objects.Puts);

        await rig.MergeAsync();

        (rig.Stored.Reads, rig.Objects.Puts).ShouldBe((gets, puts + 1));
        await rig.CollectAsync();
        rig.Segments().Count.ShouldBeLessThanOrEqualTo(4);
        for (int partition = 0; partition < 3; partition++)
        {
            (await rig.RowsAsync(topic, partition)).Select(r => r.EndOffset).ShouldBe([19, 20]);
            (await rig.ReadAllAsync(topic, 0, partition)).Count.ShouldBe(20);
        }
        (await SegmentInspector.InspectAsync(rig.Objects, (await rig.RowsAsync(topic))[0].Key, Ct)).Problems.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_record_is_written_at_most_three_times()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        for (int round = 0; round < 12; round++)
        {
            await rig.FillAsync(topic, 5, $"round {round}.");
            await rig.MergeAsync();
        }

        (await rig.EndsAsync(topic)).ShouldBe([14, 29, 44, 59, 60]);
        rig.Segments().Sum(key => rig.Stored[key].AsSpan().Count("round 0."u8)).ShouldBe(3 * 5);
    }

    [Fact]
    public async Task Merging_begins_by_itself_and_leaves_local_topics_alone()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Merging = ByHand.Merging with { ObjectsMax = 10 } });
        TopicDescription local = await rig.CreateTopicAsync("local");
        for (int i = 0; i < 4; i++)
        {
            await rig.AppendAsync(local, "v");
            await rig.TierAsync(local);
        }
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);

        await rig.FillAsync(topic, 10);

        await Eventually.TrueAsync(async () => (await rig.RowsAsync(topic)).Count <= 4);
        (await rig.EndsAsync(local)).ShouldBe([1, 2, 3, 4]);
    }

    [Fact]
    public async Task The_next_leader_reads_each_object_once_and_then_rests()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 8, Durability.Object);
        await rig.FillAsync(topic, 10);
        await rig.RestartAsync();
        (int gets, int objects) = (rig.Stored.Reads, rig.Segments().Count);

        await rig.MergeAsync();

        (await rig.EndsAsync(topic)).ShouldBe([9, 10]);
        (rig.Stored.Reads - gets).ShouldBeLessThanOrEqualTo(objects);
        rig.Metadata.OnCall = name => name.ShouldNotContain("Slices");
        await rig.MergeAsync();
    }

    [Fact]
    public async Task A_new_leader_does_not_wait_a_whole_interval()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        await rig.FillAsync(topic, 10);
        rig.NextOptions = ByHand with { Merging = ByHand.Merging with { Interval = TimeSpan.FromSeconds(40) } };

        await rig.RestartAsync();

        await Eventually.TrueAsync(async () => (await rig.RowsAsync(topic)).Count == 2);
    }

    [Fact]
    public async Task A_large_run_gets_its_own_object_and_is_not_merged_again()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Merging = ByHand.Merging with { MemoryBytesMax = 128 << 10 } });
        TopicDescription topic = await rig.CreateTopicAsync("t", 2, Durability.Object);
        await rig.FillAsync(topic, 13, new string('x', 9000));

        await rig.MergeAsync();

        (await rig.EndsAsync(topic)).ShouldBe([4, 8, 12, 13]);
        rig.Segments().Count(key => key.Contains("/merged/", StringComparison.Ordinal)).ShouldBe(6);
    }

    [Fact]
    public async Task A_reader_with_an_old_manifest_goes_on_after_the_small_objects_are_deleted()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        await rig.FillAsync(topic, 30);
        await rig.RestartAsync();
        (await rig.FetchAsync(topic, 0, bytesMax: 1, ct: Ct)).Dispose();

        await rig.MergeAsync();
        await rig.CollectAsync();

        (await rig.ReadAllAsync(topic, 1)).Count.ShouldBe(29);
    }

    [Fact]
    public async Task Retries_are_recognized_after_a_merge_and_the_objects_alone_have_all_producers()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        for (int producer = 0; producer < 60; producer++)
        {
            await rig.Append(topic, EngineRig.Batch(["v"], producer, 0));
        }

        await rig.MergeAsync();
        await rig.CollectAsync();
        await rig.RestartAsync();

        (await rig.RowsAsync(topic)).Count.ShouldBeLessThan(10);
        for (int producer = 0; producer < 60; producer++)
        {
            (await rig.Append(topic, EngineRig.Batch(["v"], producer, 0))).BaseOffset.ShouldBe(producer);
        }
        ProducerTable table = new(1000);
        foreach (SegmentRow row in await rig.RowsAsync(topic))
        {
            ProducerSnapshot snapshot = (await SegmentInspector.InspectAsync(rig.Objects, row.Key, Ct)).Slices[0].Producers!;
            table = snapshot.IsPartial ? table : new ProducerTable(1000);
            table.Load(snapshot);
            table.Count.ShouldBe((int)row.EndOffset);
        }
    }

    [Theory]
    [InlineData("flipped")]
    [InlineData("cut")]
    [InlineData("missing")]
    public async Task A_damaged_object_stays_and_merging_continues_after_it(string damage)
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        await rig.FillAsync(topic, 10);
        SegmentRow row = (await rig.RowsAsync(topic))[1];
        byte[] bytes = rig.Stored[row.Key];
        bytes[row.Position + row.Length - 2] ^= 1;
        rig.Stored[row.Key] = damage == "cut" ? bytes[..100] : bytes;
        await (damage == "missing" ? rig.Stored.DeleteAsync(row.Key, Ct) : Task.CompletedTask);
        await rig.RestartAsync();

        await rig.MergeAsync();
        await rig.MergeAsync();

        (await rig.EndsAsync(topic)).ShouldBe([1, 2, 9, 10]);
    }

    [Fact]
    public async Task A_failed_PUT_and_a_lost_reply_change_no_record()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        await rig.FillAsync(topic, 10);

        rig.Objects.Failing = (new ObjectStoreException("503"), AfterTheAct: true);
        await Should.ThrowAsync<ObjectStoreException>(rig.MergeAsync);
        rig.Objects.Failing = null;
        rig.Metadata.LosesReplyOf = nameof(IMergeStore.CommitMergeAsync);
        await Should.ThrowAsync<MetadataUnavailableException>(rig.MergeAsync);
        await rig.MergeAsync();
        await rig.CollectAsync();

        (await rig.EndsAsync(topic)).ShouldBe([9, 10]);
        (await rig.ReadAllAsync(topic)).Count.ShouldBe(10);
    }

    [Fact]
    public async Task Appends_do_not_wait_for_a_merge()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        await rig.FillAsync(topic, 5);
        rig.Objects.BeforePut = (_, _) =>
        {
            rig.Objects.BeforePut = null;
            return rig.FillAsync(topic, 2);
        };

        await rig.MergeAsync();

        (await rig.EndsAsync(topic)).ShouldBe([4, 5, 6, 7]);
    }

    [Fact]
    public async Task A_merged_slice_has_at_most_a_tenth_of_what_the_topic_retains()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Merging = ByHand.Merging with { MergedSlicesMax = 2 } });
        TopicDescription bySize = await rig.CreateTopicAsync("size", 1, Durability.Object, ("retention.bytes", "35000"));
        TopicDescription byAge = await rig.CreateTopicAsync("age", 1, Durability.Object, ("retention.ms", "600000"));
        await rig.FillAsync(bySize, 7, new string('x', 1000));
        await rig.FillAsync(byAge, 7);
        await rig.ExecuteAsync("UPDATE segments SET committed_at = 1000000 + base_offset * 40000");

        await rig.MergeAsync();

        (await rig.EndsAsync(bySize)).ShouldBe([3, 6, 7]);
        (await rig.EndsAsync(byAge)).ShouldBe([2, 4, 6, 7]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task An_old_copy_of_the_metadata_keeps_its_records_although_their_objects_were_merged(int laterMerges)
    {
        string[] tables = ["cluster", "segments", "objects", "partition_leases", "leader_epochs"];
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 2, Durability.Object);
        await rig.FillAsync(topic, 5);
        await rig.MergeAsync();
        await rig.Append(topic, EngineRig.Batch(["mine"], producer: 7, sequence: 0));
        List<string> before = await rig.ReadAllAsync(topic);
        await rig.ExecuteAsync([.. tables.Select(t => $"CREATE TABLE saved_{t} AS SELECT * FROM {t}")]);
        await rig.RestartAsync();
        for (int i = 0; i < laterMerges; i++)
        {
            await rig.FillAsync(topic, 5);
            await rig.MergeAsync();
        }
        await rig.CollectAsync();

        rig.NextOptions = ByHand with { AcceptOldMetadata = true };
        await rig.RestartAsync(
            () => rig.ExecuteAsync([.. tables.SelectMany(t => new[] { $"DELETE FROM {t}", $"INSERT INTO {t} SELECT * FROM saved_{t}" })]));

        List<string> after = await rig.ReadAllAsync(topic);
        after[..before.Count].ShouldBe(before);
        (await rig.Append(topic, EngineRig.Batch(["mine"], producer: 7, sequence: 0))).BaseOffset.ShouldBe(5);
        (await rig.AppendAsync(topic, "new")).ShouldBe(after.Count);
    }
}
