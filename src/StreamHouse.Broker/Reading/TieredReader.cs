using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>Reads records from objects: it finds the slice in the manifest and reads its bytes through the cache.</summary>
internal sealed class TieredReader(IManifestStore manifest, ManifestCache rows, SegmentReader segments, DamagedObjects damaged, ReadBarrier barrier)
{
    /// <summary>Most slices that one read continues through.</summary>
    private const int SlicesPerReadMax = 64;

    /// <summary>Fills <paramref name="fetch"/> from objects.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="wanted">The offset and limits requested.</param>
    /// <param name="fetch">The response so far: the partition's offsets, no records.</param>
    /// <param name="bytesMax">Most bytes to return.</param>
    /// <param name="wholeFirst">Whether to return the first batch even if it exceeds the limit.</param>
    /// <param name="time">Ends the read after a slice.</param>
    /// <param name="ct">Cancels the read.</param>
    public async ValueTask<PartitionFetch> ReadAsync(
        IFetchSource partition, FetchPartition wanted, PartitionFetch fetch, int bytesMax, bool wholeFirst, ReadLimit time, CancellationToken ct)
    {
        long offset = wanted.Offset;
        bool refreshed = false;

        // Records that arrive during the read do not prolong it. A reader that is as fast as the producers would otherwise get each answer late.
        long end = Math.Min(partition.Describe().TieredEndOffset, fetch.ReadEnd);
        for (int slices = 0; slices < SlicesPerReadMax;)
        {
            bool first = wholeFirst && fetch.Bytes == 0;
            if (fetch.Hold is { Room: 0 } full && !first)
            {
                full.Cut();
                return fetch;
            }
            SegmentRow? row = null;
            try
            {
                row = await rows.FindAsync(wanted.Partition, offset, ct);
                if (row is null || row.BaseOffset > offset)
                {
                    return fetch.Bytes > 0 ? fetch : await ExplainAsync(partition, offset, fetch, ct);
                }
                int left = bytesMax - fetch.Bytes;

                // At least one block, because a read holds that much anyway.
                int room = fetch.Hold is { } hold ? Math.Min(left, Math.Max(hold.Room, segments.BlockBytes)) : left;
                if (segments.ReadAheadMax > 0 && slices % segments.ReadAheadMax == 0)
                {
                    ReadAhead(wanted.Partition, row, room, fetch.IsScattered);
                }
                SegmentReadResult read = await segments.ReadAsync(row, offset, room, first, fetch, ct, end);
                fetch.Count(read.NextOffset - offset);
                if (read.Bytes > 0 && row.Length >= segments.BlockBytes / 2 && fetch.Next is NextBlocks next)
                {
                    next.Following = rows.FindCached(wanted.Partition, row.EndOffset) is { } after && after.Length >= segments.BlockBytes / 2
                        ? after : null;
                }
                if (read.NextOffset < row.EndOffset && room < left)
                {
                    fetch.Hold!.Cut();
                }
                if (read.NextOffset < row.EndOffset || (fetch.Bytes >= bytesMax && read.Bytes > 0))
                {
                    return fetch;
                }
                offset = read.NextOffset;

                // Slices that compaction has emptied do not count. A response without records would not move the reader.
                slices += read.Bytes > 0 ? 1 : 0;
                if (offset >= end || time.IsReached(fetch.Bytes))
                {
                    return fetch;
                }
            }
            catch (Exception e) when (e is BrokerException { Code: BrokerErrorCode.DataDamaged } && !refreshed)
            {
                // The cached row may refer to an object that was deleted after retention, a merge or compaction. Read the manifest again.
                refreshed = true;
                rows.Forget(wanted.Partition);
            }
            catch (Exception e) when (e is BrokerException or IOException)
            {
                ReportIfDamaged(row, e);
                return fetch.Bytes > 0 ? fetch : Failed(fetch, e is BrokerException known ? known.Code : BrokerErrorCode.StorageFailed, e.Message);
            }
        }
        return fetch;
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
                    && await ReportingAsync(row, segments.FindTimestampAsync(row, timestampMs, logStart, ct)) is { } found)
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
                return best is null ? null : await ReportingAsync(best, segments.FindMaxTimestampAsync(best, logStart, ct));
            }
            from = page[^1].EndOffset;
        }
    }

    // A log of many small objects would take one round trip to the store after another.
    private void ReadAhead(TopicPartition partition, SegmentRow row, long bytesMax, bool isScattered)
    {
        long bytes = row.Length;
        for (int i = 0; i < segments.ReadAheadMax && bytes < bytesMax; i++)
        {
            if (rows.FindCached(partition, row.EndOffset) is not { } next || !segments.TryReadAhead(next, isScattered))
            {
                return;
            }
            bytes += next.Length;
            row = next;
        }
    }

    private async ValueTask<T> ReportingAsync<T>(SegmentRow row, ValueTask<T> read)
    {
        try
        {
            return await read;
        }
        catch (BrokerException e)
        {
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
}
