using System.Text;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Tests.Engine;

/// <summary>The topic setting <c>compression.type</c>: the log has the topic's codec, and everything else stays as the producer sent it.</summary>
public sealed class StoredCompressionTests
{
    private static readonly string[] Types = ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"];

    public static TheoryData<string, CompressionCodec> Conversions =>
        [.. from type in Types from codec in Enum.GetValues<CompressionCodec>() select (type, codec)];

    [Theory]
    [MemberData(nameof(Conversions))]
    public async Task The_log_has_the_topics_codec_and_the_producers_records(string type, CompressionCodec sent)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(config: ("compression.type", type));
        byte[] batch = Batch(sent, producer: 4711, sequence: 5);
        List<string> records = RecordsOf(batch, baseOffset: 0);

        AppendResult first = await rig.Append(topic, batch.ToArray());
        AppendResult again = await rig.Append(topic, batch.ToArray());
        AppendResult next = await rig.Append(topic, Batch(sent, producer: 4711, sequence: 8));

        (first.Error, first.BaseOffset).ShouldBe((BrokerErrorCode.None, 0), first.Message);
        (again.Error, again.BaseOffset).ShouldBe((BrokerErrorCode.None, 0), "a retry is recognized by its sequence");
        (next.Error, next.BaseOffset).ShouldBe((BrokerErrorCode.None, 3));
        byte[] stored = await ReadFirstBatchAsync(rig, topic);
        RecordBatchView view = new(stored);
        view.Codec.ShouldBe(Array.IndexOf(Types, type) is var index and > 0 ? (CompressionCodec)(index - 1) : sent);
        view.Crc.ShouldBe(view.ComputeCrc());
        (view.ProducerId, view.ProducerEpoch, view.BaseSequence, view.MaxTimestamp).ShouldBe((4711, (short)2, 5, 1_020));
        RecordsOf(stored, baseOffset: 0).ShouldBe(records);
    }

    [Fact]
    public async Task The_level_of_the_topic_is_used()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription fast = await CreateAsync("fast", "1");
        TopicDescription small = await CreateAsync("small", "9");
        byte[] batch = EngineRig.Batch([.. Enumerable.Range(0, 2_000).Select(i => $"value {i * 7919 % 1000}")]);

        await rig.Append(fast, batch.ToArray());
        await rig.Append(small, batch.ToArray());

        int[] sizes = [(await ReadFirstBatchAsync(rig, fast)).Length, (await ReadFirstBatchAsync(rig, small)).Length];
        sizes[1].ShouldBeLessThan(sizes[0]);
        sizes[0].ShouldBeLessThan(batch.Length);

        Task<TopicDescription> CreateAsync(string name, string level) =>
            rig.CreateTopicAsync(name, 1, Durability.Local, ("compression.type", "gzip"), ("compression.gzip.level", level));
    }

    [Fact]
    public async Task Append_time_and_offsets_that_do_not_count_from_zero_are_converted_too()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(
            "t", 1, Durability.Local, ("compression.type", "zstd"), ("message.timestamp.type", "LogAppendTime"));
        byte[] batch = EngineRig.Batch(["a", "b", "c"]);
        batch[RecordBatchLayout.Records + 3] = 8; // the first record's offset delta becomes 4
        RecordBatchStamp.UpdateCrc(batch);

        AppendResult result = await rig.Append(topic, batch);

        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
        byte[] stored = await ReadFirstBatchAsync(rig, topic);
        new RecordBatchView(stored).IsLogAppendTime.ShouldBeTrue();
        new RecordBatchView(stored).Codec.ShouldBe(CompressionCodec.Zstd);
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:a", "1:b", "2:c"]);
        using RecordBatchReader reader = new();
        RecordBatchValidator.ValidateRecords(stored, RecordBatchOrigin.Producer, reader, out _).ShouldBe(RecordBatchError.None);
    }

    [Fact]
    public async Task A_batch_that_is_too_large_after_conversion_is_refused()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(
            "t", 1, Durability.Local, ("compression.type", "uncompressed"), ("max.message.bytes", "2000"));
        using RecordBatchBuilder builder = new();
        builder.Add(1_000, OptionalBytes.Null, new byte[3_000]);

        AppendResult result = await rig.Append(topic, builder.Build(new RecordBatchOptions { Codec = CompressionCodec.Lz4 }).ToArray());

        result.Error.ShouldBe(BrokerErrorCode.BatchTooLarge);
        result.Message!.ShouldContain("compression.type=uncompressed");
        result.Message!.ShouldContain("max.message.bytes is 2000");
        rig.Status(topic).LogEndOffset.ShouldBe(0);
    }

    [Fact]
    public async Task Converted_batches_keep_call_order_and_their_bytes_while_they_wait_for_the_log()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(config: ("compression.type", "lz4"));
        rig.Log.Close();

        Task<AppendResult>[] answers =
            [.. Enumerable.Range(0, 50).Select(i => rig.Append(topic, EngineRig.Batch([$"{i}", new string('x', 20_000)])))];
        rig.Log.Open();
        AppendResult[] results = await Task.WhenAll(answers).WaitAsync(Eventually.Limit);

        results.Select(r => r.BaseOffset).ShouldBe(Enumerable.Range(0, 50).Select(i => i * 2L));
        (await rig.ReadAllAsync(topic)).Where((_, i) => i % 2 == 0).ShouldBe(Enumerable.Range(0, 50).Select(i => $"{i * 2}:{i}"));
    }

    [Fact]
    public async Task The_manifest_knows_what_compression_saves_also_after_a_crash()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(config: ("compression.type", "zstd"));
        TopicDescription plain = await rig.CreateTopicAsync("plain");
        int uncompressed = Batch(CompressionCodec.None, producer: -1, sequence: -1).Length;

        await rig.Append(topic, Batch(CompressionCodec.Lz4, producer: -1, sequence: -1));
        await rig.Append(plain, Batch(CompressionCodec.None, producer: -1, sequence: -1));
        await rig.Append(plain, Batch(CompressionCodec.Gzip, producer: -1, sequence: -1));
        await rig.TierAsync(topic);
        await rig.TierAsync(plain);
        await rig.Append(topic, Batch(CompressionCodec.Snappy, producer: -1, sequence: -1));
        await rig.CrashAsync();
        await rig.TierAsync(topic);

        IReadOnlyList<SegmentRow> slices = await rig.Broker.Partitions.ListSegmentsAsync(new TopicPartition(topic.Id, 0), 0, 10, CancellationToken.None);
        slices.Select(s => s.Compression).ShouldBe([new SliceCompression(1 << 4, uncompressed), new SliceCompression(1 << 4, uncompressed)]);
        slices[0].Length.ShouldBeLessThan(uncompressed);
        SegmentRow mixed = (await rig.Broker.Partitions.ListSegmentsAsync(new TopicPartition(plain.Id, 0), 0, 10, CancellationToken.None)).ShouldHaveSingleItem();
        mixed.Compression!.Value.Names.ShouldBe(["none", "gzip"]);
        mixed.Compression!.Value.UncompressedLength.ShouldBe(2 * uncompressed);
    }

    private static byte[] Batch(CompressionCodec codec, long producer, int sequence)
    {
        using RecordBatchBuilder builder = new();
        RecordHeader[] headers = [new("trace", new byte[] { 1, 2 }), new("none", null), new("trace", Array.Empty<byte>())];
        builder.Add(1_010, "key"u8, Encoding.UTF8.GetBytes(new string('v', 500)), headers);
        builder.Add(1_020, OptionalBytes.Null, OptionalBytes.Null);
        builder.Add(1_000, ReadOnlySpan<byte>.Empty, ReadOnlySpan<byte>.Empty, headers.AsSpan(0, 1));
        return builder.Build(new RecordBatchOptions
        {
            Codec = codec,
            CompressAlways = true,
            ProducerId = producer,
            ProducerEpoch = (short)(producer < 0 ? -1 : 2),
            BaseSequence = sequence,
        }).ToArray();
    }

    private static List<string> RecordsOf(byte[] batch, long baseOffset)
    {
        using RecordBatchReader reader = new();
        List<string> records = [];
        foreach (StreamHouse.Records.Record record in reader.Open(batch))
        {
            StringBuilder text = new($"{record.Offset - baseOffset} {record.Timestamp} {Text(record.Key)}={Text(record.Value)}");
            foreach (RecordHeaderView header in record.Headers)
            {
                text.Append($" {header.KeyText}:{Text(header.Value)}");
            }
            records.Add(text.ToString());
        }
        return records;

        static string Text(OptionalBytes bytes) => bytes.IsNull ? "null" : Convert.ToHexString(bytes.Span);
    }

    private static async Task<byte[]> ReadFirstBatchAsync(EngineRig rig, TopicDescription topic)
    {
        using FetchResult result = await rig.FetchAsync(topic, 0, bytesMax: 1);
        return [.. result.Partitions[0].Slices.SelectMany(s => s.Span.ToArray())];
    }
}
