using System.Text;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Merging;
using StreamHouse.Tests.Support;
using static StreamHouse.Tests.Compaction.CompactionRig;

namespace StreamHouse.Tests.Compaction;

/// <summary>What compaction keeps, and what readers see of it.</summary>
public sealed class CompactionTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(Durability.Local)]
    [InlineData(Durability.Object)]
    public async Task The_newest_value_of_each_key_stays_at_its_offset(Durability durability)
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, durability, ("cleanup.policy", "compact"));
        await rig.WriteAsync(topic, "a=1 b=1 c=1", "a=2", "a=3 d=", "c=2 c=3");
        await rig.TierAsync(topic);

        await rig.CompactAsync();

        (await rig.LogAsync(topic)).ShouldBe("1:b=1 4:a=3 5:d= 7:c=3");
        await rig.CollectAsync();
        await rig.RestartAsync();
        await rig.WriteAsync(topic, "b=2");
        (await rig.LogAsync(topic)).ShouldBe("1:b=1 4:a=3 5:d= 7:c=3 8:b=2");
        foreach (SegmentRow row in (await rig.RowsAsync(topic)).Where(r => r.BaseOffset < 8))
        {
            (await SegmentInspector.InspectAsync(rig.Objects, row.Key, default)).Problems.ShouldBeEmpty();
        }
    }

    [Fact]
    public async Task A_topic_that_is_compacted_late_shrinks_and_keeps_its_records_without_a_key()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        await rig.WriteAsync(topic, [.. Enumerable.Range(0, 30).Select(i => i == 7 ? "=none k=7" : $"k=old k={i}")]);
        await rig.MergeAsync();
        await rig.CompactAsync();
        (await rig.RowsAsync(topic)).Sum(r => r.Records).ShouldBe(60);

        await rig.ConfigureAsync(topic, "cleanup.policy", "compact");
        await rig.CompactAsync();

        (await rig.LogAsync(topic)).ShouldBe("14:=none 59:k=29");
        (await rig.RowsAsync(topic)).Sum(r => r.Length).ShouldBeLessThan(300);
    }

    [Theory]
    [InlineData(CompressionCodec.None, "CreateTime")]
    [InlineData(CompressionCodec.None, "LogAppendTime")]
    [InlineData(CompressionCodec.Gzip, "CreateTime")]
    [InlineData(CompressionCodec.Snappy, "CreateTime")]
    [InlineData(CompressionCodec.Lz4, "CreateTime")]
    [InlineData(CompressionCodec.Zstd, "LogAppendTime")]
    public async Task Records_keep_their_timestamps_and_headers_and_batches_their_codec(CompressionCodec codec, string timestamps)
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateCompactedAsync(("message.timestamp.type", timestamps));
        using RecordBatchBuilder builder = new();
        builder.Add(9000, "old"u8, "1"u8);
        builder.Add(-1, "kept"u8, new byte[500], [new RecordHeader("h", "x"u8.ToArray()), new RecordHeader("none", null)]);
        builder.Add(5, "tombstone"u8, default, [new RecordHeader("why", "gone"u8.ToArray())]);
        builder.Add(7000, "old"u8, "2"u8);
        await rig.WriteAsync(
            topic, builder.Build(new RecordBatchOptions { Codec = codec, ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0 }).ToArray());
        byte[] untouched = Batch("old=3", new RecordBatchOptions { Codec = codec, CompressAlways = true });
        await rig.WriteAsync(topic, untouched);
        byte[] before = await FetchAsync(rig.Broker, new(topic.Id, 0), 0);

        await rig.CompactAsync();

        byte[] after = await FetchAsync(rig.Broker, new(topic.Id, 0), 0);
        List<string> all = Describe(before);
        Describe(after).ShouldBe([all[1], all[2], all[4]]);
        after[^untouched.Length..].ShouldBe(before[^untouched.Length..]);
        (await rig.RowsAsync(topic))[0].Compression!.Value.CodecBits.ShouldBe(1 << (int)codec);
    }

    [Fact]
    public async Task A_reader_at_any_offset_gets_the_next_record_and_reaches_the_end()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateCompactedAsync(("delete.retention.ms", "0"));
        await rig.WriteAsync(topic, "a=1", "a=2", "b=1 a=3 a=4", "a=5", "c=1", "a=6", "c", "a");

        await rig.CompactAsync();
        await rig.CompactAsync();

        for (int offset = 0; offset < 10; offset++)
        {
            (await rig.LogAsync(topic, offset, bytesMax: 1)).ShouldBe(offset <= 2 ? "2:b=1 9:a" : "9:a");
        }
    }

    [Fact]
    public async Task A_reader_passes_more_empty_slices_than_one_read_takes()
    {
        ManualTimeProvider clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(ByHand, clock);
        TopicDescription topic = await rig.CreateCompactedAsync(("cleanup.policy", "compact,delete"), ("retention.ms", "10"));
        for (int i = 0; i < 70; i++)
        {
            clock.Advance(TimeSpan.FromMilliseconds(1));
            await rig.WriteAsync(topic, $"k={i}");
        }

        await rig.CompactAsync();

        (await rig.RowsAsync(topic)).Count(r => r.Records == 0).ShouldBe(69, "slices that expire at different times stay apart");
        (await rig.LogAsync(topic)).ShouldBe("69:k=69");
    }

    [Fact]
    public async Task A_search_by_time_finds_the_next_record_that_is_left()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateCompactedAsync();
        await rig.WriteAsync(topic, Batch("a=1", timestamp: 9000));
        await rig.WriteAsync(topic, Batch("a=2 b=1 a=3", timestamp: 2000));
        await rig.WriteAsync(topic, Batch("a=4", timestamp: 3000));
        await rig.WriteAsync(topic, Batch("c=1", timestamp: 100));

        await rig.CompactAsync();

        (await FindAsync(OffsetQuery.ByTimestamp, 0)).ShouldBe((2, 2001));
        (await FindAsync(OffsetQuery.ByTimestamp, 2002)).ShouldBe((4, 3000));
        (await FindAsync(OffsetQuery.ByTimestamp, 3001)).ShouldBe((-1, -1));
        (await FindAsync(OffsetQuery.MaxTimestamp, -1)).ShouldBe((4, 3000));
        (await FindAsync(OffsetQuery.Earliest, -1)).ShouldBe((0, -1));

        async Task<(long, long)> FindAsync(OffsetQuery query, long timestamp)
        {
            OffsetResult found = await rig.Broker.Partitions.FindOffsetAsync(new(topic.Id, 0), query, timestamp, ReadConsistency.Strong, default);
            return (found.Offset, found.TimestampMs);
        }
    }

    [Fact]
    public async Task A_tombstone_goes_delete_retention_after_its_first_compaction_even_in_a_quiet_topic()
    {
        ManualTimeProvider clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(ByHand, clock);
        TopicDescription topic = await rig.CreateCompactedAsync(("delete.retention.ms", "600000"));
        await rig.WriteAsync(topic, "a=1 b=1", "a c=1", "d=1");
        clock.Advance(60 * Minute);
        await rig.CompactAsync();

        clock.Advance((10 * Minute) - TimeSpan.FromMilliseconds(1));
        await rig.WriteAsync(topic, "c=2");
        await rig.RestartAsync();
        await rig.CompactAsync();
        await rig.CompactAsync();
        (await rig.LogAsync(topic)).ShouldBe("1:b=1 2:a 4:d=1 5:c=2");

        clock.Advance(TimeSpan.FromMilliseconds(1));
        await rig.CompactAsync();
        (await rig.LogAsync(topic)).ShouldBe("1:b=1 4:d=1 5:c=2");
    }

    [Fact]
    public async Task A_producer_cannot_shorten_the_life_of_its_tombstone()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateCompactedAsync();
        byte[] forged = Batch("a");
        forged[RecordBatchLayout.Attributes + 1] |= RecordBatchLayout.DeleteHorizonFlag;
        RecordBatchStamp.UpdateCrc(forged);
        await rig.WriteAsync(topic, forged);

        foreach (string batch in new[] { "b=1", "b=2" })
        {
            await rig.WriteAsync(topic, batch);
            await rig.CompactAsync();
        }

        (await rig.LogAsync(topic)).ShouldBe("0:a 2:b=2");
    }

    [Fact]
    public async Task No_tombstone_goes_after_a_jump_of_the_clock()
    {
        ManualTimeProvider clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(ByHand, clock);
        TopicDescription topic = await rig.CreateCompactedAsync();
        await rig.WriteAsync(topic, "a=1", "a", "b=1");
        await rig.CompactAsync();
        await rig.WriteAsync(topic, "c=1");

        clock.JumpWallClock(TimeSpan.FromDays(400));
        await rig.CompactAsync();

        (await rig.LogAsync(topic)).ShouldBe("1:a 2:b=1 3:c=1");
    }

    [Theory]
    [InlineData(1 << 10, 1)]
    [InlineData(1 << 10, 400)]
    [InlineData(1 << 20, 1)]
    public async Task Any_size_of_the_key_map_gives_the_same_log(int keyMapBytes, int keyLength)
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with
        {
            Compaction = AtOnce with { KeyMapBytesMax = keyMapBytes }, Merging = ByHand.Merging with { MemoryBytesMax = 128 << 10 },
        });
        TopicDescription topic = await rig.CreateCompactedAsync(("min.cleanable.dirty.ratio", "0.9"), ("delete.retention.ms", "0"));
        Random random = new(5);
        (string Key, int Offset)[] all = [.. Enumerable.Range(0, 400).Select(i => ($"{random.Next(120)}".PadLeft(keyLength, 'k'), i))];
        await rig.WriteAsync(
            topic, [.. all.Chunk(100).Select(batch => string.Join(' ', batch.Select(r => r.Offset % 5 == 0 ? r.Key : $"{r.Key}=v")))]);
        int passes = 0;
        rig.Metadata.OnCall = name => passes += name == nameof(rig.Store.ReadCompactionStateAsync) ? 1 : 0;

        await rig.CompactAsync();
        (passes > 1).ShouldBe(keyMapBytes == 1 << 10);
        await rig.CompactAsync();

        (await rig.LogAsync(topic)).ShouldBe(string.Join(
            ' ', all.GroupBy(r => r.Key, (_, g) => g.Last()).Where(r => r.Offset % 5 != 0)
                .OrderBy(r => r.Offset).Select(r => $"{r.Offset}:{r.Key}=v")));
    }

    [Fact]
    public async Task A_large_slice_without_changes_keeps_its_object()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Merging = ByHand.Merging with { MemoryBytesMax = 128 << 10 } });
        TopicDescription topic = await rig.CreateCompactedAsync();
        string large = $"large={new string('x', 20_000)}";
        await rig.WriteAsync(topic, "a=1", "b=1", large, "a=2", "a=3", "c=1");
        Guid before = (await rig.RowsAsync(topic))[2].ObjectId;

        await rig.CompactAsync();

        (await rig.EndsAsync(topic)).ShouldBe([2, 3, 5, 6]);
        (await rig.RowsAsync(topic))[1].ObjectId.ShouldBe(before);
        (await rig.LogAsync(topic)).ShouldBe($"1:b=1 2:{large} 4:a=3 5:c=1");
    }

    [Fact]
    public async Task A_slice_that_is_larger_than_the_memory_for_it_is_read_in_pieces()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Merging = ByHand.Merging with { MemoryBytesMax = 128 << 10 } });
        TopicDescription topic = await rig.CreateTopicAsync(config: ("cleanup.policy", "compact"));
        (string small, string large) = (new string('x', 9000), new string('y', 100_000));
        await rig.WriteAsync(topic, [.. Enumerable.Range(0, 20).Select(i => $"{i % 2}={(i % 9 == 0 ? large : small)}")]);
        await rig.TierAsync(topic);
        (await rig.EndsAsync(topic)).ShouldBe([20]);

        await rig.CompactAsync();

        (await rig.LogAsync(topic)).ShouldBe($"18:0={large} 19:1={small}");
    }

    [Fact]
    public async Task Producers_are_recognized_after_their_batches_are_gone()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Tail = MergeRig.ByHand.Tail });
        TopicDescription topic = await rig.CreateCompactedAsync();
        byte[][] batches = [.. Enumerable.Range(0, 23).Select(i =>
            Batch("k=old k=new", new RecordBatchOptions { ProducerId = i, ProducerEpoch = 0, BaseSequence = 0 }))];
        foreach (byte[] batch in batches)
        {
            await rig.WriteAsync(topic, batch);
        }
        (await rig.Store.FindProducerStatesAsync([new(topic.Id, 0)], default))[0]!.Older.ShouldNotBeEmpty();

        await rig.CompactAsync();
        await rig.CollectAsync();
        await rig.RestartAsync();

        for (int i = 0; i < batches.Length; i++)
        {
            (await rig.WriteAsync(topic, batches[i])).ShouldBe(2 * i);
        }
        (await rig.LogAsync(topic)).ShouldBe("45:k=new");
    }

    private static List<string> Describe(byte[] batches)
    {
        List<string> records = [];
        using RecordBatchReader reader = new();
        foreach (RecordBatchView batch in new RecordBatchWalker(batches))
        {
            foreach (StreamHouse.Records.Record record in reader.Open(batch.Bytes))
            {
                StringBuilder text = new($"{batch.Codec} {batch.ProducerId} {batch.BaseSequence} {batch.BaseOffset}..{batch.LastOffset} ");
                text.Append($"{batch.PartitionLeaderEpoch} {record.Offset} {record.Timestamp} {Convert.ToHexString(record.BytesFromKey)}");
                records.Add(text.ToString());
            }
        }
        return records;
    }
}
