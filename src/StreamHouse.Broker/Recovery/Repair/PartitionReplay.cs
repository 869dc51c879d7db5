using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Recovery.Repair;

/// <summary>
/// Adds the found slices of one partition to the manifest. First, merged slices replace the rows whose objects may be gone. Then the log grows slice
/// by slice, until no slice begins at its end. Each slice is one transaction, and a repeated replay makes the same choices. Use it once.
/// </summary>
internal sealed class PartitionReplay(MetadataRepair repair, FoundSlices found)
{
    private const int ProbedRowsMax = 1000;

    private readonly IMetadataStore _metadata = repair.Ports.Metadata;

    // The lease as the manifest has it now. Its epoch is the lowest that the next slice may have.
    private Lease _log = found.Lease;
    private bool _followsLogStart;
    private int _adopted;

    /// <summary>Returns the number of slices that it has added.</summary>
    public async Task<int> RunAsync(CancellationToken ct)
    {
        if (_log.EndOffset > 0 && await _metadata.ListSegmentsAsync(_log.Partition, _log.EndOffset - 1, 1, ct) is [SegmentRow last])
        {
            // An interrupted replay may have reached a later epoch.
            _log = _log with { Epoch = Math.Max(_log.Epoch, last.Epoch) };
        }
        List<FoundSlice> merged = [.. found.ChooseMerged()];
        Invariant.Check(
            merged.Zip(merged.Skip(1)).All(p => p.First.Slice.EndOffset <= p.Second.Slice.BaseOffset), "Merged slices do not overlap.", repair.Latch);
        foreach (FoundSlice slice in merged.Where(s => s.Slice.EndOffset <= found.Lease.EndOffset))
        {
            await TryAdoptAsync(slice, ct);
        }
        _followsLogStart = await HasLostOldRecordsAsync(ct);

        // A fenced upload may begin where its successor has committed a shared object.
        List<FoundSlice> later =
            [.. merged.Concat(found.Slices.Where(s => !s.IsMerged && !found.HasShared)).Where(s => s.Slice.EndOffset > _log.EndOffset)];
        await TryBestAsync(later.Where(s => s.Slice.BaseOffset < _log.EndOffset), ct);
        ILookup<long, FoundSlice> byBase = later.ToLookup(s => s.Slice.BaseOffset);
        while (await TryBestAsync(byBase[_log.EndOffset], ct) || await TrySkipDeletedAsync(later, ct))
        {
            ct.ThrowIfCancellationRequested();
        }
        Invariant.Check(_log.EndOffset >= found.Lease.EndOffset && _log.Epoch >= found.Lease.Epoch, "A replay takes no log back.", repair.Latch);
        Report(later);
        return _adopted;
    }

    // A log without records has only its newest slice, which a move has emptied.
    private static bool BeginsLog(FoundSlice found, long logStart) => found.Slice.BaseOffset <= logStart
        && (logStart < found.Slice.EndOffset || (logStart == found.Slice.EndOffset && SegmentKeys.IsMoved(found.Stored.Key)));

    private bool IsCurrent(FoundSlice slice) => slice.Slice.Epoch >= _log.Epoch;

    // The highest epoch wins. A leader begins at the committed end, so a slice of an earlier leader at the same offset was never committed.
    private async Task<bool> TryBestAsync(IEnumerable<FoundSlice> rivals, CancellationToken ct, long logStart = 0)
    {
        foreach (FoundSlice slice in rivals.OrderByDescending(s => s.Slice.Epoch).ThenByDescending(s => s.IsMerged).ToList())
        {
            if (!IsCurrent(slice))
            {
                return false;
            }
            if (await TryAdoptAsync(slice, ct, logStart))
            {
                return true;
            }

            // Only another copy of the same records may stand in for a damaged slice.
            _log = _log with { Epoch = Math.Max(_log.Epoch, slice.Slice.BatchEpochs is [var first, ..] ? first.Epoch : slice.Slice.Epoch) };
        }
        return false;
    }

    // Each slice knows the log start of its time. A gap below that offset is the work of retention, and has lost nothing.
    private async Task<bool> TrySkipDeletedAsync(List<FoundSlice> later, CancellationToken ct)
    {
        List<FoundSlice> beyond = later.FindAll(s => s.Slice.BaseOffset > _log.EndOffset && IsCurrent(s));
        long logStart = beyond.Count == 0 ? 0 : beyond.Max(s => s.Slice.LogStartOffset);
        bool hasSkipped = await TryBestAsync(beyond.Where(s => BeginsLog(s, logStart)), ct, logStart);
        _followsLogStart |= hasSkipped;
        return hasSkipped;
    }

    // Deleted records come back if their objects still exist. Otherwise the log start must move again, or readers would fail at the missing objects.
    private async Task<bool> HasLostOldRecordsAsync(CancellationToken ct)
    {
        long logStart = found.Slices.Count == 0 ? 0 : found.Slices.Max(s => s.Slice.LogStartOffset);
        for (long from = _log.LogStartOffset; from < Math.Min(logStart, _log.EndOffset);)
        {
            IReadOnlyList<SegmentRow> rows = await _metadata.ListSegmentsAsync(_log.Partition, from, ProbedRowsMax, ct);
            foreach (SegmentRow row in rows.Where(r => r.EndOffset <= logStart))
            {
                try
                {
                    await repair.Ports.Objects.ReadAsync(row.Key, 0, new byte[1], ct);
                }
                catch (ObjectNotFoundException)
                {
                    return true;
                }
            }
            from = rows is [.., var last] ? last.EndOffset : logStart;
        }
        return false;
    }

    private async Task<bool> TryAdoptAsync(FoundSlice candidate, CancellationToken ct, long logStart = 0)
    {
        SegmentSlice slice = candidate.Slice;
        Invariant.Check(slice.Partition == _log.Partition, "A replay only adopts slices of its own partition.", repair.Latch);
        Invariant.Check(
            slice.BaseOffset <= Math.Max(_log.EndOffset, logStart), "A replay only skips offsets that retention has deleted.", repair.Latch);
        SliceTransactions? transactions;
        try
        {
            // The markers of the transactions that are open before a gap may be in that gap.
            transactions = await SliceWalk.RunAsync(
                repair.Ports.Objects, candidate, slice.BaseOffset > _log.EndOffset ? _log with { OpenTransactions = [] } : _log, repair.Latch, ct);
        }
        catch (Exception e) when (e is SegmentFormatException or ObjectNotFoundException)
        {
            Log.Unreadable(repair.Logger, candidate.Stored.Key, e.Message);
            return false;
        }
        bool isLater = slice.EndOffset > _log.EndOffset;
        transactions = isLater ? transactions : null;

        // A moved slice lacks the batches below its log start.
        bool followsLogStart = _followsLogStart || (SegmentKeys.IsMoved(candidate.Stored.Key) && slice.BaseOffset < slice.LogStartOffset);
        Adoption adoption = new(
            new PendingObject(candidate.ObjectId, candidate.Stored.Key, candidate.Stored.Bytes),
            slice.ToCommit() with { Transactions = transactions }, candidate.IsMerged ? MergeLevel.Last : MergeLevel.Uploaded,
            candidate.Stored.LastModified)
        {
            LogStartOffset = Math.Max(logStart, followsLogStart ? slice.LogStartOffset : 0),
        };
        if (!await _metadata.AdoptAsync(repair.Milestone, adoption, ct))
        {
            return false;
        }
        _adopted++;
        if (isLater)
        {
            _log = _log with { EndOffset = slice.EndOffset, Epoch = slice.Epoch, OpenTransactions = transactions?.Open ?? _log.OpenTransactions };
        }
        return true;
    }

    private void Report(List<FoundSlice> later)
    {
        int partition = _log.Partition.Partition;
        if (_log.EndOffset > found.Lease.EndOffset)
        {
            Log.Replayed(repair.Logger, found.Lease.EndOffset, _log.EndOffset - 1, found.Topic, partition);
        }
        if (found.HasShared)
        {
            Log.OnlyMerged(repair.Logger, found.Topic, partition, _log.EndOffset);
            repair.Rebuild?.Lose($"{found.Topic}/{partition}", $"records that API servers appended by reference after offset {_log.EndOffset} are lost.");
        }
        if (later.Where(IsCurrent).Max(s => (long?)s.Slice.EndOffset) is { } end && end > _log.EndOffset)
        {
            Log.Gap(repair.Logger, found.Topic, partition, _log.EndOffset, end - 1);
            repair.Rebuild?.Lose($"{found.Topic}/{partition} at offset {_log.EndOffset}", $"a gap hides the records up to offset {end - 1}.");
        }
    }
}
