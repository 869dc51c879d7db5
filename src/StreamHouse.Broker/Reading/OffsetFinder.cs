using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Reading;

/// <summary>Finds offsets by position or time.</summary>
internal sealed class OffsetFinder(TieredReader tiered, EpochHistory epochs, TimeProvider clock)
{
    /// <summary>Whether the result of a query depends on the newest records.</summary>
    public static bool NeedsNewest(OffsetQuery query) =>
        query is OffsetQuery.Latest or OffsetQuery.LatestStable or OffsetQuery.ByTimestamp or OffsetQuery.MaxTimestamp;

    /// <summary>See <see cref="IPartitions.FindOffsetAsync"/>.</summary>
    public async Task<OffsetResult> FindAsync(
        IReadablePartition partition, OffsetQuery query, long timestampMs, OffsetPatience patience, CancellationToken ct)
    {
        if (NeedsNewest(query))
        {
            await SeeAnsweredAsync(partition, patience, ct);
        }
        PartitionStatus status = partition.Describe();
        switch (query)
        {
            case OffsetQuery.Earliest:
                return await AtAsync(partition, status.LogStartOffset, ct);
            case OffsetQuery.Latest:
                return new OffsetResult(status.HighWatermark, -1, status.LeaderEpoch);
            case OffsetQuery.LatestStable:
                return status.LastStableOffset < status.HighWatermark
                    ? await AtAsync(partition, status.LastStableOffset, ct) : new OffsetResult(status.HighWatermark, -1, status.LeaderEpoch);
            case OffsetQuery.EarliestUntiered:
                return await AtAsync(partition, Math.Max(status.LogStartOffset, status.TieredEndOffset), ct);
            case OffsetQuery.LatestTiered:
                return status.TieredEndOffset > status.LogStartOffset
                    ? await AtAsync(partition, status.TieredEndOffset - 1, ct) : new OffsetResult(-1, -1, -1);
            case OffsetQuery.ByTimestamp or OffsetQuery.MaxTimestamp:
                return await SearchAsync(partition, query, timestampMs, ct);
            default:
                throw new BrokerException(BrokerErrorCode.InvalidRequest, $"Unknown offset query {(int)query}.");
        }
    }

    /// <summary>Searches by time in a partition that another process leads. Returns -1 if all records in its objects are older.</summary>
    public async Task<long> FindInObjectsAsync(PartitionStatus partition, long timestampMs, CancellationToken ct) =>
        partition.TieredEndOffset > partition.LogStartOffset
        && await tiered.FindAsync(partition.Partition, partition.LogStartOffset, partition.TieredEndOffset, OffsetQuery.ByTimestamp, timestampMs, ct)
            is { } found ? found.Offset : -1;

    // A program that produces with acks=1 and then asks for the end expects its records below that.
    private async ValueTask SeeAnsweredAsync(IReadablePartition partition, OffsetPatience patience, CancellationToken ct)
    {
        if (!partition.HidesAnswered)
        {
            return;
        }
        TimeSpan left = patience.Left(clock);
        if (left <= TimeSpan.Zero)
        {
            return;
        }
        using CancellationTokenSource limit = new(left, clock);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        try
        {
            await partition.WaitForAnsweredAsync(either.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // Answer with what is visible.
        }
    }

    // Include the epoch of the record (KIP-320). It lets a reader notice that the log before this offset has been replaced.
    private async Task<OffsetResult> AtAsync(IReadablePartition partition, long offset, CancellationToken ct) =>
        new(offset, -1, await epochs.FindAtAsync(partition, offset, ct));

    private async Task<OffsetResult> SearchAsync(IReadablePartition partition, OffsetQuery query, long timestampMs, CancellationToken ct)
    {
        while (true)
        {
            // Search the tail before the objects. Its batches may move into objects at any time: in the other order, both searches can miss them.
            OffsetResult? tail = SearchTail(partition, query, timestampMs, out PartitionStatus status);
            OffsetResult? stored = status.TieredEndOffset > status.LogStartOffset
                ? await tiered.FindAsync(partition.Partition, status.LogStartOffset, status.TieredEndOffset, query, timestampMs, ct)
                : null;
            bool isInTail = stored is null || (query == OffsetQuery.MaxTimestamp && tail?.TimestampMs > stored.Value.TimestampMs);
            OffsetResult found = (isInTail ? tail : stored) ?? new OffsetResult(-1, -1, -1);

            // Search again if the record was deleted during the search.
            if (found.Offset < 0 || found.Offset >= partition.Describe().LogStartOffset)
            {
                return found;
            }
        }
    }

    private static OffsetResult? SearchTail(IReadablePartition partition, OffsetQuery query, long timestampMs, out PartitionStatus status)
    {
        List<TailBatch> batches = partition.RetainUntiered(out status);
        using RecordBatchReader reader = ServerReaders.OfLogs(RecordBatchReader.DefaultDecompressedBytesMax);
        try
        {
            long wanted = query == OffsetQuery.MaxTimestamp ? Largest(batches) : timestampMs;
            foreach (TailBatch batch in batches)
            {
                if (batch.MaxTimestamp >= wanted && FindInBatch(reader, batch, wanted, status.LogStartOffset) is { } found)
                {
                    return found;
                }
            }
            return null;
        }
        finally
        {
            foreach (TailBatch batch in batches)
            {
                batch.Slice.Owner.Release();
            }
        }
    }

    private static long Largest(List<TailBatch> batches)
    {
        long largest = long.MinValue;
        foreach (TailBatch batch in batches)
        {
            largest = Math.Max(largest, batch.MaxTimestamp);
        }
        return largest;
    }

    private static OffsetResult? FindInBatch(RecordBatchReader reader, in TailBatch batch, long timestampMs, long logStart)
    {
        RecordReader records = reader.Open(batch.Slice.Span);
        while (records.Read())
        {
            ref readonly Record record = ref records.Current;
            if (record.Timestamp >= timestampMs && record.Offset >= logStart)
            {
                return new OffsetResult(record.Offset, record.Timestamp, batch.Epoch);
            }
        }
        return null;
    }
}
