using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Services.Security;

namespace StreamHouse.Services.Browsing.Scanning;

/// <summary>Receives a record, which is valid only during the call. Returns false to stop after it.</summary>
internal delegate bool RecordVisitor(in Record record);

/// <summary>The result of one read.</summary>
/// <param name="First">The first offset.</param>
/// <param name="Next">The offset after the last one.</param>
/// <param name="Bytes">The size of the batches without compression.</param>
/// <param name="Time">How long the visitor took.</param>
internal readonly record struct Chunk(long First, long Next, long Bytes, TimeSpan Time);

/// <summary>Reads the committed records of a topic, wherever its partitions are led. It serves one request. Not thread-safe.</summary>
internal sealed class ChunkReader(IBroker broker, Caller caller, TopicDescription topic, IFetchBudget memory, TimeProvider clock, CancellationToken ct)
    : IDisposable
{
    public const int BytesMax = 1 << 20;

    /// <summary>A read stops after the current batch once its visitor has taken this long.</summary>
    public static readonly TimeSpan Time = TimeSpan.FromMilliseconds(100);

    // A batch of hostile values can take any time to decode or to match, and other requests wait for their turn meanwhile.
    private static readonly TimeSpan BatchTimeMax = TimeSpan.FromSeconds(20);

    public RecordBatchReader Reader { private get; init; } = ServerReaders.OfLogs(broker.Server.Limits.DecompressedBatchBytesMax);

    /// <summary>Fetches once, and visits the records.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="offset">Where to fetch.</param>
    /// <param name="range">The offsets to visit. It may begin below <paramref name="offset"/>, to include the whole first batch.</param>
    /// <param name="bytesMax">The size of the fetch.</param>
    /// <param name="visit">Receives the records.</param>
    /// <returns>The covered offsets. The range is empty if the partition ends at <paramref name="offset"/>.</returns>
    public async ValueTask<Chunk> ReadAsync(int partition, long offset, OffsetRange range, int bytesMax, RecordVisitor visit)
    {
        // A server that follows the partition reads its end from the metadata only if the fetch is not polled.
        for (bool isPolled = true; ; isPolled = false)
        {
            FetchRequest request = new([new FetchPartition(new TopicPartition(topic.Id, partition), offset, bytesMax)], 1, bytesMax, TimeSpan.Zero)
            {
                Budget = memory, Isolation = IsolationLevel.ReadCommitted, ReadsAsFollower = true, IsPolled = isPolled,
            };
            using FetchResult result = await new CheckedFetch(broker, caller).ReadAsync(request, ct);
            PartitionFetch fetch = result.Partitions[0];
            if (fetch.Error == BrokerErrorCode.OffsetOutOfRange && fetch.LogStartOffset > offset)
            {
                return new Chunk(offset, Math.Min(fetch.LogStartOffset, range.To), 0, TimeSpan.Zero);
            }
            ThrowIfFailed(fetch);
            if (fetch.Bytes > 0 || !isPolled)
            {
                try
                {
                    return Visit(fetch, offset, range, visit);
                }
                finally
                {
                    Reader.Clear();
                }
            }
        }
    }

    /// <summary>Visits the records at some offsets of a partition, in ascending order. Returns false if the visitor has stopped.</summary>
    public async ValueTask<bool> ReadAtAsync(int partition, IEnumerable<long> wanted, RecordVisitor visit)
    {
        long[] offsets = [.. wanted.Distinct().Order()];
        bool goesOn = true;
        for (int at = 0; goesOn && at < offsets.Length;)
        {
            long next;
            try
            {
                // Offsets that lie far apart get a small fetch each.
                int bytesMax = offsets[Math.Min(at + 1, offsets.Length - 1)] - offsets[at] is > 0 and < 100 ? BytesMax / 8 : 1;
                next = (await ReadAsync(partition, offsets[at], new(offsets[at], offsets[^1] + 1), bytesMax, Select)).Next;
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.OffsetOutOfRange)
            {
                break;
            }
            int found = Array.BinarySearch(offsets, next);
            at = next == offsets[at] ? offsets.Length : found >= 0 ? found : ~found;
        }
        return goesOn;

        bool Select(in Record record) => Array.BinarySearch(offsets, record.Offset) < 0 || (goesOn = visit(record));
    }

    public static void ThrowIfFailed(PartitionFetch fetch)
    {
        if (fetch.Error != BrokerErrorCode.None)
        {
            throw new BrokerException(fetch.Error, fetch.Message ?? $"Partition {fetch.Partition.Partition} cannot be read.");
        }
    }

    public void Dispose() => Reader.Dispose();

    private Chunk Visit(PartitionFetch fetch, long offset, OffsetRange range, RecordVisitor visit)
    {
        long began = clock.GetTimestamp();
        TimeSpan waited = TimeSpan.Zero;
        (long first, long next, long bytes) = (offset, offset, 0);
        using FetchedBytes fetched = new(fetch);
        RecordBatchWalker batches = new(fetched.Memory.Span);
        AbortedFilter filter = new(fetch.Aborted);

        // Compressed batches can be a thousand times smaller than their records.
        while (next < range.To && bytes < 4 * BytesMax && (next == offset || clock.GetElapsedTime(began) < Time) && batches.Read())
        {
            RecordBatchView batch = batches.Current;
            first = Math.Clamp(batch.BaseOffset, range.From, first);
            if (!filter.Hides(batch))
            {
                ThrowIfDamaged(Reader.TryOpen(batch.Bytes, out RecordReader records), fetch, batch.BaseOffset);
                bytes += records.PayloadBytes;
                long opened = clock.GetTimestamp();
                for (int count = 1; records.Read() && records.Current.Offset < range.To; count++)
                {
                    if (records.Current.Offset >= range.From && !visit(records.Current))
                    {
                        return new Chunk(first, records.Current.Offset + 1, bytes, clock.GetElapsedTime(began));
                    }
                    if (count % 16 == 1 && clock.GetElapsedTime(began) - waited > BatchTimeMax)
                    {
                        throw new BrokerException(
                            BrokerErrorCode.InvalidRequest,
                            $"The records at offset {batch.BaseOffset} of partition {fetch.Partition.Partition} take too long to search.");
                    }
                    ct.ThrowIfCancellationRequested();
                    if (Reader.IsInTheWay && clock.GetElapsedTime(opened) >= Time)
                    {
                        long left = clock.GetTimestamp();
                        records = GiveWay(batch.Bytes, count);
                        opened = clock.GetTimestamp();
                        waited += clock.GetElapsedTime(left, opened);
                    }
                }
                ThrowIfDamaged(records.Error, fetch, batch.BaseOffset);
            }
            next = Math.Clamp(batch.NextOffset, next, range.To);
        }
        ThrowIfDamaged(batches.Error, fetch, next);
        return new Chunk(first, next, bytes, clock.GetElapsedTime(began));
    }

    // Ends the turn for unpacking, and waits behind the other readers for the next one.
    private RecordReader GiveWay(ReadOnlySpan<byte> batch, int recordsRead)
    {
        RecordReader records = Reader.Open(batch);
        for (int i = 0; i < recordsRead; i++)
        {
            records.Read();
        }
        return records;
    }

    private static void ThrowIfDamaged(RecordBatchError error, PartitionFetch fetch, long offset)
    {
        if (error != RecordBatchError.None)
        {
            throw new BrokerException(
                BrokerErrorCode.DataDamaged,
                $"The batch at offset {offset} of partition {fetch.Partition.Partition} cannot be read: {RecordFormatException.Describe(error)}");
        }
    }
}
