using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Browsing.Decoding;
using StreamHouse.Services.Browsing.Scanning;

namespace StreamHouse.Registry.Following;

/// <summary>Finds the schemas that the newest values of a topic name. That is the only sign of a registry which a link does not know.</summary>
internal static class RecordSample
{
    private const int PartitionsMax = 16, OffsetsMax = 100, BytesMax = 256 << 10;

    /// <summary>Names a schema that the catalog lacks. Null if any value names no schema: the others may then begin with a zero by chance.</summary>
    /// <exception cref="BrokerException">A partition cannot be read.</exception>
    public static async Task<string?> FindUnknownAsync(IBroker broker, TopicId topic, Catalog catalog, CancellationToken ct)
    {
        HashSet<SchemaKey> named = [];
        using RecordBatchReader reader = new(broker.Server.Limits.DecompressedBatchBytesMax);
        foreach ((int partition, PartitionStatus log) in (await broker.Partitions.ReadAsync(topic, ct)).Index()
            .Where(static p => p.Item.HighWatermark > p.Item.LogStartOffset).Take(PartitionsMax))
        {
            FetchPartition newest = new(new TopicPartition(topic, partition), Math.Max(log.LogStartOffset, log.HighWatermark - OffsetsMax), BytesMax);
            using FetchResult result = await broker.Partitions.FetchAsync(new([newest], 1, BytesMax, TimeSpan.Zero) { ReadsAsFollower = true }, ct);
            ChunkReader.ThrowIfFailed(result.Partitions[0]);
            if (!TryAdd(result.Partitions[0], reader, named))
            {
                return null;
            }
        }
        return named.Where(key => !catalog.FindAll(key).Any()).Select(static key => key.ToString()).FirstOrDefault();
    }

    private static bool TryAdd(PartitionFetch fetch, RecordBatchReader reader, HashSet<SchemaKey> named)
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
                if (records.Current.IsValueNull)
                {
                    continue;
                }

                // A number of eight bytes often begins with a zero. A guid in front of a value is too weak a sign.
                SchemaFraming framing = RecordFraming.Of(records.Current, isKey: false);
                if (!framing.Key.IsPossible || (!framing.IsInHeader && (framing.Key.Id == 0 || records.Current.Value.Span.Length == sizeof(long))))
                {
                    return false;
                }
                named.Add(framing.Key);
            }
        }
        return true;
    }
}
