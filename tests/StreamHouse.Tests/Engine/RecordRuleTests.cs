using System.Buffers.Binary;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>Rules for the records of a batch that depend on the topic and the clock. Refusals name the record and the setting.</summary>
public sealed class RecordRuleTests
{
    private const long HourMs = 3_600_000;

    private static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    [Fact]
    public async Task A_timestamp_more_than_an_hour_ahead_is_refused_and_its_record_named()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();

        AppendResult near = await rig.Append(topic, Batch(NowMs, NowMs + HourMs - 60_000));
        AppendResult far = await rig.Append(topic, Batch(NowMs, NowMs + HourMs + 60_000, NowMs * 1000));

        near.Error.ShouldBe(BrokerErrorCode.None, near.Message);
        far.Error.ShouldBe(BrokerErrorCode.InvalidTimestamp);
        far.Message!.ShouldStartWith("Record 1 of the batch has the timestamp");
        far.Message!.ShouldContain("ahead of the server's clock");
        far.Message!.ShouldContain("3600000 ms (message.timestamp.after.max.ms)");
        far.InvalidRecords!.Select(r => r.Index).ShouldBe([1, 2]);
        rig.Status(topic).LogEndOffset.ShouldBe(2);
    }

    [Fact]
    public async Task Both_limits_come_from_the_topic()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription strict = await rig.CreateTopicAsync("strict", config: ("message.timestamp.before.max.ms", "60000"));
        TopicDescription lenient = await rig.CreateTopicAsync("lenient", config: ("message.timestamp.after.max.ms", "9223372036854775807"));

        AppendResult old = await rig.Append(strict, Batch(NowMs, NowMs - HourMs));
        AppendResult none = await rig.Append(strict, Batch(-1));
        AppendResult anywhen = await rig.Append(lenient, Batch(0, long.MaxValue, -2));

        old.Error.ShouldBe(BrokerErrorCode.InvalidTimestamp);
        old.Message!.ShouldContain("behind the server's clock");
        old.Message!.ShouldContain("60000 ms (message.timestamp.before.max.ms)");
        none.Error.ShouldBe(BrokerErrorCode.None, "a record without a timestamp has none to refuse");
        anywhen.Error.ShouldBe(BrokerErrorCode.None, anywhen.Message);
    }

    [Fact]
    public async Task With_append_time_the_producers_timestamps_do_not_matter()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(
            "t", 1, Durability.Local, ("message.timestamp.type", "LogAppendTime"), ("message.timestamp.before.max.ms", "0"));

        (await rig.Append(topic, Batch(0, long.MaxValue, long.MinValue))).Error.ShouldBe(BrokerErrorCode.None);
        AppendResult marked = await rig.Append(topic, WithAttributes(Batch(NowMs), RecordBatchLayout.LogAppendTimeFlag));
        marked.Error.ShouldBe(BrokerErrorCode.InvalidTimestamp, "only the server may say that it has stamped a batch");
    }

    [Theory]
    [InlineData(RecordBatchLayout.LogAppendTimeFlag, 0)]
    [InlineData(RecordBatchLayout.LogAppendTimeFlag | 0x100, 0)]
    [InlineData(RecordBatchLayout.DeleteHorizonFlag, RecordBatchLayout.DeleteHorizonFlag)]
    [InlineData(0x7f80, 0x7f80)]
    public async Task Attributes_without_a_meaning_are_accepted_and_wrong_ones_corrected(int sent, int stored)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();

        AppendResult result = await rig.Append(topic, WithAttributes(Batch(1_000, 2_000), sent));

        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
        using FetchResult read = await rig.FetchAsync(topic, 0);
        RecordBatchView batch = new(read.Partitions[0].Slices[0].Span);
        ((int)batch.Attributes).ShouldBe(stored);
        batch.Crc.ShouldBe(batch.ComputeCrc());
    }

    [Fact]
    public async Task Records_without_a_key_are_refused_by_a_compacted_topic_and_named()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(config: ("cleanup.policy", "compact"));

        AppendResult result = await rig.Append(topic, EngineRig.Batch(["a", "b"]));

        result.Error.ShouldBe(BrokerErrorCode.InvalidRecord);
        result.InvalidRecords!.Select(r => r.Index).ShouldBe([0, 1]);
    }

    [Fact]
    public async Task The_limits_of_decompressed_batches_are_named_with_their_numbers()
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { DecompressedBatchBytesMax = 2 << 20 });
        TopicDescription topic = await rig.CreateTopicAsync();
        TopicDescription strict = await rig.CreateTopicAsync("strict", config: ("max.decompressed.message.bytes", "5000"));

        AppendResult server = await rig.Append(topic, Compressed(3 << 20));
        AppendResult own = await rig.Append(strict, Compressed(6_000));

        server.Error.ShouldBe(BrokerErrorCode.BatchTooLarge);
        server.Message!.ShouldContain("more than 2097152 bytes");
        server.Message!.ShouldContain("Broker:DecompressedBatchBytesMax");
        own.Error.ShouldBe(BrokerErrorCode.BatchTooLarge);
        own.Message!.ShouldContain("max.decompressed.message.bytes is 5000");
        (await rig.Append(topic, Compressed(1 << 20))).Error.ShouldBe(BrokerErrorCode.None);
        (await rig.Append(strict, Compressed(4_000))).Error.ShouldBe(BrokerErrorCode.None);
    }

    private static byte[] Batch(params long[] timestamps) => TestBatch.Of(timestamps.Select(at => new TestRecord("v"u8.ToArray(), TimestampMs: at)));

    private static byte[] Compressed(int bytes) => TestBatch.Of([new(new byte[bytes])], new() { Codec = CompressionCodec.Zstd });

    private static byte[] WithAttributes(byte[] batch, int attributes)
    {
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(RecordBatchLayout.Attributes), (short)attributes);
        RecordBatchStamp.UpdateCrc(batch);
        return batch;
    }
}
