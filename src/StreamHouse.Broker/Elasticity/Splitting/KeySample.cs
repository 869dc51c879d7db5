using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Broker.Elasticity.Splitting;

/// <summary>Compares the newest keys of a topic with the partitions in which they are.</summary>
internal sealed class KeySample(int partitions)
{
    private const int PartitionsMax = 16;
    private const int RecordsPerPartition = 100;
    private const int BytesPerPartitionMax = 1 << 20;

    private static readonly KeyHash[] Hashes = Enum.GetValues<KeyHash>();

    private readonly int[] _misplaced = new int[Hashes.Length];
    private readonly int[] _moved = new int[Hashes.Length];

    public int Keys { get; private set; }

    /// <summary>The hashes that explain all keys.</summary>
    public KeyHash[] Fitting => Array.FindAll(Hashes, hash => Misplaced(hash) == 0);

    /// <exception cref="BrokerException">A partition cannot be read now.</exception>
    public static async Task<KeySample> TakeAsync(TopicDescription topic, IPartitions source, int decompressedBytesMax, CancellationToken ct)
    {
        KeySample sample = new(topic.Partitions);
        using RecordBatchReader reader = ServerReaders.OfLogs(decompressedBytesMax);
        foreach (PartitionStatus log in (await source.ReadAsync(topic.Id, ct)).OrderByDescending(l => l.CountFrom(0)).Take(PartitionsMax))
        {
            // The keys that an earlier split has moved are no contradiction.
            long splitOffset = topic.Splits?.From(log.Partition.Partition).Max(split => split.SplitOffset) ?? 0;
            long from = Math.Max(Math.Max(log.LogStartOffset, splitOffset), log.HighWatermark - RecordsPerPartition);
            if (from >= log.HighWatermark)
            {
                continue;
            }
            FetchRequest request = new(
                [new FetchPartition(log.Partition, from, BytesPerPartitionMax)], 1, BytesPerPartitionMax, TimeSpan.FromSeconds(2))
            {
                ReadsAsFollower = true,
            };
            using FetchResult result = await source.FetchAsync(request, ct);
            PartitionFetch fetch = result.Partitions[0];
            if (fetch.Error is not (BrokerErrorCode.None or BrokerErrorCode.OffsetOutOfRange))
            {
                throw new BrokerException(fetch.Error, $"The keys of {topic.Name}/{log.Partition.Partition} cannot be sampled. {fetch.Message}");
            }
            sample.Add(fetch, from, reader);
            reader.Clear();
        }
        return sample;
    }

    /// <summary>The keys that this hash would place elsewhere.</summary>
    public int Misplaced(KeyHash hash) => _misplaced[(int)hash];

    /// <summary>The keys that a split by this hash moves.</summary>
    public int Moved(KeyHash hash) => _moved[(int)hash];

    private void Add(PartitionFetch fetch, long from, RecordBatchReader reader)
    {
        using FetchedBytes bytes = new(fetch);
        RecordBatchWalker batches = new(bytes.Memory.Span);
        while (batches.Read() && batches.Current.BaseOffset < from + RecordsPerPartition)
        {
            if (batches.Current.IsControl || reader.TryOpen(batches.Current.Bytes, out RecordReader records) != RecordBatchError.None)
            {
                continue;
            }
            while (records.Read() && records.Current.Offset < from + RecordsPerPartition)
            {
                if (records.Current.Offset >= from && !records.Current.Key.Span.IsEmpty)
                {
                    Add(records.Current.Key.Span, fetch.Partition.Partition);
                }
            }
        }
    }

    private void Add(ReadOnlySpan<byte> key, int partition)
    {
        Keys++;
        foreach (KeyHash hash in Hashes)
        {
            int next = KeyPartitioner.PartitionOf(key, 2 * partitions, hash);
            _misplaced[(int)hash] += next % partitions == partition ? 0 : 1;
            _moved[(int)hash] += next >= partitions ? 1 : 0;
        }
    }
}
