using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Browsing.Decoding;
using StreamHouse.Services.Browsing.Scanning;

namespace StreamHouse.Registry.Following;

/// <summary>Finds the schemas that the newest records of a topic name. That is the only sign of a registry which a link does not know.</summary>
internal static class RecordSample
{
    private const int PartitionsMax = 16, OffsetsMax = 100, BytesMax = 256 << 10;

    /// <summary>Names a schema that the catalog lacks. Keys or values count only if all name one: some begin with a zero by chance.</summary>
    /// <exception cref="BrokerException">A partition cannot be read.</exception>
    public static async Task<string?> FindUnknownAsync(IBroker broker, TopicId topic, Catalog catalog, CancellationToken ct)
    {
        Side[] sides = [new(isKey: false), new(isKey: true)];
        using RecordBatchReader reader = ServerReaders.OfLogs(broker.Server.Limits.DecompressedBatchBytesMax);
        foreach ((int partition, PartitionStatus log) in (await broker.Partitions.ReadAsync(topic, ct)).Index()
            .Where(static p => p.Item.HighWatermark > p.Item.LogStartOffset).Take(PartitionsMax))
        {
            FetchPartition newest = new(new TopicPartition(topic, partition), Math.Max(log.LogStartOffset, log.HighWatermark - OffsetsMax), BytesMax);
            using FetchResult result = await broker.Partitions.FetchAsync(new([newest], 1, BytesMax, TimeSpan.Zero) { ReadsAsFollower = true }, ct);
            ChunkReader.ThrowIfFailed(result.Partitions[0]);
            Add(result.Partitions[0], reader, sides);
            reader.Clear();
        }
        return sides.SelectMany(static side => side.Named ?? [])
            .Where(key => !catalog.FindAll(key).Any()).Select(static key => key.ToString()).FirstOrDefault();
    }

    private static void Add(PartitionFetch fetch, RecordBatchReader reader, Side[] sides)
    {
        using FetchedBytes fetched = new(fetch);
        AbortedFilter filter = new(fetch.Aborted);
        for (RecordBatchWalker batches = new(fetched.Memory.Span); batches.Read();)
        {
            if (filter.Hides(batches.Current) || reader.TryOpen(batches.Current.Bytes, out RecordReader records) != RecordBatchError.None)
            {
                continue;
            }
            while (records.Read())
            {
                foreach (Side side in sides)
                {
                    side.Add(records.Current);
                }
            }
        }
    }

    /// <summary>The keys or the values.</summary>
    private sealed class Side(bool isKey)
    {
        private const int WindowedKeyBytesMax = 3 * sizeof(long);

        /// <summary>Null after one that names no schema.</summary>
        public HashSet<SchemaKey>? Named { get; private set; } = [];

        public void Add(scoped in Record record)
        {
            if (Named is null || (isKey ? record.IsKeyNull : record.IsValueNull))
            {
                return;
            }

            // A guid in front of a payload is too weak a sign.
            SchemaFraming framing = RecordFraming.Of(record, isKey);
            if (!framing.Key.IsPossible || (!framing.IsInHeader && framing.Key.Id == 0))
            {
                Named = null;
            }
            else if (framing.IsInHeader || !MayBeNumber((isKey ? record.Key.Span : record.Value.Span).Length))
            {
                Named.Add(framing.Key);
            }
        }

        // A number often begins with a zero. Kafka Streams appends the times of a window to a key.
        private bool MayBeNumber(int bytes) => isKey ? bytes % sizeof(int) == 0 && bytes <= WindowedKeyBytesMax : bytes == sizeof(long);
    }
}
