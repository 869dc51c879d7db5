using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>Reads records from objects: it finds the slice in the manifest and reads its bytes through the cache.</summary>
internal sealed class TieredReader(IManifestStore manifest, ManifestCache rows, SegmentReader segments, DamagedObjects damaged, ReadBarrier barrier)
{
    public required SliceLoader Loader { get; init; }

    /// <summary>Adds the partition's next slice to its response, as far as it fits.</summary>
    /// <param name="read">The partition. If an error comes before any record, its response becomes a refusal.</param>
    /// <param name="bytesMax">Most bytes of the partition's whole response.</param>
    /// <param name="wholeFirst">Whether to return the first batch even if it exceeds the limit.</param>
    /// <param name="ct">Cancels the read.</param>
    /// <returns>Whether the slice was read to its end.</returns>
    public async ValueTask<bool> ReadSliceAsync(ObjectRead read, int bytesMax, bool wholeFirst, CancellationToken ct)
    {
        PartitionFetch fetch = read.Fetch;
        while (true)
        {
            long offset = read.Offset;
            SegmentRow? row = rows.FindCached(fetch.Partition, offset);
            if (fetch.Hold is { Room: 0 } full && !wholeFirst && (row is null || !Loader.IsInAnswer(row, fetch.IsScattered)))
            {
                return full.Cut();
            }
            try
            {
                bool wasListed = row is not null;
                row ??= await rows.FindAsync(fetch.Partition, offset, ct);
                if (row is null || row.BaseOffset > offset)
                {
                    read.Fetch = fetch.Bytes > 0 ? fetch : await ExplainAsync(read.Source, offset, fetch, ct);
                    return false;
                }
                int left = bytesMax - fetch.Bytes;

                // At least one block, because a read holds that much anyway.
                int room = fetch.Hold is { } hold ? Math.Min(left, Math.Max(hold.Room, segments.BlockBytes)) : left;

                // The rounds know neither of new rows, nor of the slices that compaction has emptied.
                if (!wasListed || fetch is { Bytes: 0, Records: > 0 })
                {
                    Loader.Load([new SliceWish(fetch.Partition, offset, room, fetch.IsScattered, fetch.TakesPinned)], room, fetch.Hold?.Room ?? long.MaxValue);
                }
                SegmentReadResult slice = await segments.ReadAsync(row, offset, room, wholeFirst, fetch, ct, read.End);
                fetch.Count(slice.NextOffset - offset);
                bool isWhole = slice.NextOffset >= row.EndOffset;
                if (!isWhole && room < left)
                {
                    fetch.Hold!.Cut();
                }
                read.Slices += slice.Bytes > 0 ? 1 : 0;
                return isWhole;
            }
            catch (Exception e) when (e is BrokerException { Code: BrokerErrorCode.DataDamaged } && !read.IsRefreshed)
            {
                // The cached row may refer to an object that was deleted after retention, a merge or compaction. Read the manifest again.
                read.IsRefreshed = true;
                rows.Forget(fetch.Partition);
            }
            catch (Exception e) when (e is BrokerException or IOException)
            {
                ReportIfDamaged(row, e);
                read.Fetch = fetch.Bytes > 0 ? fetch : Failed(fetch, (e as BrokerException)?.Code ?? BrokerErrorCode.StorageFailed, e.Message);
                return false;
            }
        }
    }

    /// <summary>Searches a partition's slices for an offset by timestamp.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="logStart">Ignore records below this offset.</param>
    /// <param name="end">Ignore slices that begin at or after this offset.</param>
    /// <param name="query">The first record at a time or later, or the one with the largest timestamp.</param>
    /// <param name="timestampMs">The time, in ms since 1970.</param>
    /// <param name="ct">Cancels the search.</param>
    /// <returns>Null if no record matches.</returns>
    public async Task<OffsetResult?> FindAsync(
        TopicPartition partition, long logStart, long end, OffsetQuery query, long timestampMs, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                return await FindInRowsAsync(partition, logStart, end, query, timestampMs, ct);
            }
            catch (RowReplacedException)
            {
                // Its object was deleted after a move, a merge, compaction or retention. The manifest has the new row.
            }
        }
    }

    private async Task<OffsetResult?> FindInRowsAsync(
        TopicPartition partition, long logStart, long end, OffsetQuery query, long timestampMs, CancellationToken ct)
    {
        const int RowsPerPage = 1000;
        SegmentRow? best = null;
        long from = logStart;
        while (true)
        {
            IReadOnlyList<SegmentRow> page = await manifest.ListSegmentsAsync(partition, from, RowsPerPage, ct);
            foreach (SegmentRow row in page)
            {
                if (row.BaseOffset >= end)
                {
                    break;
                }
                if (query == OffsetQuery.ByTimestamp && row.MaxTimestamp >= timestampMs
                    && await ReportingAsync(row, segments.FindTimestampAsync(row, timestampMs, logStart, ct), ct) is { } found)
                {
                    return found;
                }
                if (query == OffsetQuery.MaxTimestamp && row.MaxTimestamp > (best?.MaxTimestamp ?? -1))
                {
                    best = row;
                }
            }
            if (page.Count < RowsPerPage || page[^1].EndOffset >= end)
            {
                return best is null ? null : await ReportingAsync(best, segments.FindMaxTimestampAsync(best, logStart, ct), ct);
            }
            from = page[^1].EndOffset;
        }
    }

    private async ValueTask<T> ReportingAsync<T>(SegmentRow row, ValueTask<T> read, CancellationToken ct)
    {
        try
        {
            return await read;
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.DataDamaged)
        {
            if (await manifest.ListSegmentsAsync(row.Partition, row.BaseOffset, 1, ct) is not [{ } present] || present.ObjectId != row.ObjectId)
            {
                throw new RowReplacedException();
            }
            ReportIfDamaged(row, e);
            throw;
        }
    }

    private void ReportIfDamaged(SegmentRow? row, Exception e)
    {
        if (row is not null && e is BrokerException { Code: BrokerErrorCode.DataDamaged })
        {
            damaged.Report(row, e.Message);
        }
    }

    // Before reporting damage, check the log start: a response to a change of it may have been lost, or another leader has moved it.
    private async ValueTask<PartitionFetch> ExplainAsync(IFetchSource partition, long offset, PartitionFetch fetch, CancellationToken ct)
    {
        long start = partition.Describe().LogStartOffset;
        if (offset >= start)
        {
            IReadOnlyDictionary<TopicPartition, Lease> rows = await barrier.ReadAsync([partition.Partition], ct);
            if (ReadBarrier.FindRefusal(partition, rows) is { } refusal)
            {
                return Failed(fetch, refusal.Error, refusal.Message);
            }
            start = rows[partition.Partition].LogStartOffset;
            partition.SetLogStart(start);
        }
        return offset < start
            ? Failed(fetch, BrokerErrorCode.OffsetOutOfRange, ExplainDeleted(offset), start)
            : Failed(fetch, BrokerErrorCode.DataDamaged, $"No slice in the manifest contains offset {offset} of {fetch.Partition}.");
    }

    /// <summary>The message for a reader whose offset has been deleted during its fetch.</summary>
    public static string ExplainDeleted(long offset) => $"Offset {offset} was deleted, by retention or by request. Seek to the log start.";

    /// <summary>Creates a refusal with the marks of a fetch.</summary>
    public static PartitionFetch Failed(PartitionFetch fetch, BrokerErrorCode code, string message, long logStart = -1) => new()
    {
        Partition = fetch.Partition,
        Error = code,
        Message = message,
        HighWatermark = fetch.HighWatermark,
        LastStableOffset = fetch.LastStableOffset,
        LogEndOffset = fetch.LogEndOffset,
        LogStartOffset = Math.Max(logStart, fetch.LogStartOffset),
        LeaderEpoch = fetch.LeaderEpoch,
    };

    private sealed class RowReplacedException : Exception;
}
