using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Merging;
using static StreamHouse.Tests.Compaction.CompactionRig;

namespace StreamHouse.Tests.Compaction;

/// <summary>Compaction stays within the limits of readers and of memory, whatever producers send.</summary>
public sealed class CompactionLimitTests
{
    private const int DecompressedBytesMax = 1 << 20;

    private static readonly RecordBatchOptions Zstd = new() { Codec = CompressionCodec.Zstd };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_batch_at_the_limit_for_decompression_stays_readable(bool hasForgedHorizon)
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { DecompressedBatchBytesMax = DecompressedBytesMax });
        TopicDescription topic = await rig.CreateCompactedAsync();
        int overhead = Batch($"big={new string('x', 1_000_000)} gone").Length - RecordBatchLayout.Records - 1_000_000;
        string value = new('x', DecompressedBytesMax - overhead);
        byte[] full = Batch($"big={value} gone", Zstd);
        full[RecordBatchLayout.Attributes + 1] |= (byte)(hasForgedHorizon ? RecordBatchLayout.DeleteHorizonFlag : 0);
        RecordBatchStamp.UpdateCrc(full);
        await rig.WriteAsync(topic, "gone=1");
        await rig.WriteAsync(topic, full);

        foreach (string batch in new[] { "z=1", "z=2" })
        {
            await rig.WriteAsync(topic, batch);
            await rig.CompactAsync();
        }

        (await rig.LogAsync(topic)).Replace(value, "x", StringComparison.Ordinal).ShouldBe("1:big=x 2:gone 4:z=2");
        OffsetResult found = await rig.Broker.Partitions.FindOffsetAsync(
            new(topic.Id, 0), OffsetQuery.ByTimestamp, 1001, ReadConsistency.Strong, default);
        (found.Offset, found.TimestampMs).ShouldBe((2, 1001));

        // The tombstone gets its time once its batch has room for that.
        await rig.ConfigureAsync(topic, "delete.retention.ms", "0");
        await rig.WriteAsync(topic, "big=small");
        await rig.CompactAsync();
        await rig.CompactAsync();
        (await rig.LogAsync(topic)).ShouldBe("4:z=2 5:big=small");
    }

    [Fact]
    public async Task A_pass_stops_at_a_slice_that_would_grow_many_times_over()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { DecompressedBatchBytesMax = DecompressedBytesMax });
        TopicDescription topic = await rig.CreateTopicAsync(config: ("cleanup.policy", "compact"));
        string value = string.Concat(Enumerable.Repeat("abcdefghijk", 80_000));
        for (int i = 0; i < 8; i++)
        {
            await rig.WriteAsync(topic, Batch($"k=old {i}={value} k=new", Zstd));
        }
        await rig.TierAsync(topic);

        // This level finds no repetitions. A producer gets the same effect with repetitions that are too far apart for the default level.
        await rig.ConfigureAsync(topic, "compression.type", "zstd");
        await rig.ConfigureAsync(topic, "compression.zstd.level", "-131072");
        await rig.CompactAsync();

        (await rig.RowsAsync(topic)).Sum(r => r.Length).ShouldBeLessThan(2 * DecompressedBytesMax);

        await rig.ConfigureAsync(topic, "compression.type", "producer");
        await rig.CompactAsync();
        (await rig.RowsAsync(topic)).Sum(r => r.Records).ShouldBe(9);
    }

    [Fact]
    public async Task A_compacted_slice_does_not_collect_all_producers_that_the_partition_ever_had()
    {
        const int ProducersMax = 100;
        const int EntryBytes = 35;
        await using EngineRig rig = await EngineRig.StartAsync(ByHand with { Tail = ByHand.Tail with { ProducersPerPartitionMax = ProducersMax } });
        TopicDescription topic = await rig.CreateTopicAsync(config: [("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0")]);

        for (int id = 1; id <= 400; id++)
        {
            await rig.WriteAsync(topic, Batch("k=v", new RecordBatchOptions { ProducerId = id, ProducerEpoch = 0, BaseSequence = 0 }));
            if (id % 5 == 0)
            {
                await rig.TierAsync(topic);
            }
            if (id % 50 == 0)
            {
                await rig.CompactAsync();
                SegmentRow first = (await rig.RowsAsync(topic))[0];
                SegmentTable table = await SegmentInspector.ReadTableAsync(rig.Objects, new(first.Key, first.ObjectBytes, default), default);
                table.Slices[0].SnapshotLength.ShouldBeLessThanOrEqualTo(sizeof(int) + (ProducersMax * EntryBytes));
            }
        }
    }

    [Fact]
    public async Task A_record_that_readers_cannot_see_yet_replaces_nothing()
    {
        await using EngineRig rig = await EngineRig.StartAsync(ByHand);
        TopicDescription topic = await rig.CreateCompactedAsync();
        await rig.WriteAsync(topic, "a=1", "b=1");
        TaskCompletionSource committed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
        rig.Metadata.BeforeCommit = async commit =>
        {
            rig.Metadata.BeforeCommit = null;
            await rig.Store.CommitAsync(commit, default);
            committed.SetResult();
            await reply.Task;
        };
        Task write = rig.WriteAsync(topic, "a=2");
        await committed.Task;

        try
        {
            await rig.CompactAsync();
            (await rig.LogAsync(topic)).ShouldBe("0:a=1 1:b=1");
        }
        finally
        {
            reply.SetResult();
            await write;
        }

        await rig.CompactAsync();
        (await rig.LogAsync(topic)).ShouldBe("1:b=1 2:a=2");
    }
}
