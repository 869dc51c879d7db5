using System.Text;
using StreamHouse.Broker;
using StreamHouse.Broker.Compaction;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Merging;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Compaction;

/// <summary>Steps of the tests that compact topics. A record is "key=value", a tombstone is "key", and one without a key is "=value".</summary>
internal static class CompactionRig
{
    /// <summary>The engine compacts only when the test calls <see cref="CompactAsync"/>, and however few bytes are dirty.</summary>
    public static CompactionOptions AtOnce { get; } = new() { Interval = TimeSpan.FromDays(1), DirtyBytesMin = 0, BytesPerSecondMax = int.MaxValue };

    public static BrokerOptions ByHand { get; } = MergeRig.ByHand with { Compaction = AtOnce, Tail = EngineRig.Options.Tail };

    public static Task CompactAsync(this EngineRig rig) => rig.Broker.Compactor!.RunAsync(CancellationToken.None);

    /// <summary>Creates an object topic that is compacted whenever it has a dirty record.</summary>
    public static Task<TopicDescription> CreateCompactedAsync(this EngineRig rig, params (string, string)[] config) =>
        rig.CreateTopicAsync("t", 1, Durability.Object, [("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0"), .. config]);

    public static Task ConfigureAsync(this EngineRig rig, TopicDescription topic, string name, string value) =>
        rig.Broker.TopicAdmin.SetConfigAsync(topic.Id, rig.Broker.Topics.Find(topic.Id)!.Config.With(name, value), CancellationToken.None);

    /// <summary>Appends batches, one at a time. Spaces separate the records of a batch.</summary>
    public static async Task WriteAsync(this EngineRig rig, TopicDescription topic, params string[] batches)
    {
        foreach (string batch in batches)
        {
            await rig.WriteAsync(topic, Batch(batch));
        }
    }

    public static async Task<long> WriteAsync(this EngineRig rig, TopicDescription topic, byte[] batch)
    {
        Task<AppendResult> append = rig.Append(topic, batch);

        // An upload may wait for a clock that only the test moves.
        await Eventually.TrueAsync(() =>
        {
            if (topic.Durability != Durability.Object || append.IsCompleted)
            {
                return true;
            }
            rig.Broker.Uploads.Objects.Flush();
            return append.IsCompleted;
        });
        AppendResult result = await append;
        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
        return result.BaseOffset;
    }

    public static byte[] Batch(string records, RecordBatchOptions? options = null, long timestamp = 1000) => TestBatch.Of(
        records.Split(' ').Select(record => record.Split('='))
            .Select((pair, i) => new TestRecord(TestBatch.Utf8(pair.ElementAtOrDefault(1)), pair[0].Length == 0 ? null : pair[0], timestamp + i)),
        options);

    /// <summary>Reads the log, as "offset:record" with spaces between them.</summary>
    public static Task<string> LogAsync(this EngineRig rig, TopicDescription topic, long offset = 0, int bytesMax = 1 << 20) =>
        LogAsync(rig.Broker, new TopicPartition(topic.Id, 0), offset, bytesMax);

    /// <summary>Does the same through any server. Each response must begin with a batch that has records.</summary>
    public static async Task<string> LogAsync(LocalBroker broker, TopicPartition partition, long offset = 0, int bytesMax = 1 << 20)
    {
        long end = (await broker.Partitions.FindOffsetAsync(partition, OffsetQuery.Latest, -1, ReadConsistency.Strong, default)).Offset;
        List<string> log = [];
        while (offset < end)
        {
            offset = Describe(await FetchAsync(broker, partition, offset, bytesMax), offset, log);
        }
        offset.ShouldBe(end);
        return string.Join(' ', log);
    }

    public static async Task<byte[]> FetchAsync(LocalBroker broker, TopicPartition partition, long offset, int bytesMax = 1 << 20)
    {
        using FetchResult read = await broker.Partitions.FetchAsync(new([new(partition, offset, bytesMax)], 1, bytesMax, TimeSpan.Zero), default);
        read.Partitions[0].Bytes.ShouldBeGreaterThan(0, read.Partitions[0].Message);
        return [.. read.Partitions[0].Slices.SelectMany(s => s.Memory.ToArray())];
    }

    private static long Describe(byte[] batches, long offset, List<string> log)
    {
        new RecordBatchView(batches).RecordCount.ShouldBePositive();
        using RecordBatchReader reader = new();
        foreach (RecordBatchView batch in new RecordBatchWalker(batches))
        {
            RecordBatchValidator.ValidateRecords(batch.Bytes, RecordBatchOrigin.Log, reader, out _).ShouldBe(RecordBatchError.None);
            foreach (StreamHouse.Records.Record record in reader.Open(batch.Bytes))
            {
                if (record.Offset >= offset)
                {
                    log.Add($"{record.Offset}:{Describe(record, batch.IsControl)}");
                }
            }
            offset = batch.NextOffset;
        }
        return offset;
    }

    private static string Describe(in StreamHouse.Records.Record record, bool isControl) =>
        isControl && ControlRecord.TryParse(record, out ControlRecord marker) == RecordBatchError.None
            ? marker.Type.ToString()
            : Encoding.UTF8.GetString(record.Key.Span) + (record.IsValueNull ? "" : $"={Encoding.UTF8.GetString(record.Value.Span)}");
}
