using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Compaction;

/// <summary>Decides which records a pass keeps, and copies them. Not thread-safe.</summary>
internal sealed class BatchFilter(TopicConfig config, CompactionState state, IReplacedRecords replaced, CompactionServices services) : IDisposable
{
    private readonly RecordBatchReader _reader = ServerReaders.OfLogs(services.DecompressedBytesMax);
    private readonly RecordBatchRewriter _rewriter = new(ServerReaders.LimitOfLogs(services.DecompressedBytesMax));
    private bool[] _keep = [];

    /// <summary>The end of the records that the pass compacts.</summary>
    public long End { get; } = replaced.End;

    /// <summary>Tombstones from this offset on do not expire.</summary>
    public long TombstoneFence { get; init; } = long.MaxValue;

    /// <summary>While clocks disagree, tombstones expire by the earlier one, and get their time from the later. That one leads by this much.</summary>
    public long StampLeadMs { get; init; }

    /// <summary>
    /// Adds the kept records of the first batches to <paramref name="output"/>, and removes those batches from <paramref name="batches"/>.
    /// <see cref="PrepareAsync"/> must follow each call.
    /// </summary>
    /// <returns>The bytes processed.</returns>
    /// <exception cref="RecordFormatException">A batch cannot be read.</exception>
    public long Filter(ref ReadOnlyMemory<byte> batches, AbortedBatches aborted, long nowMs, CompactedSlice output)
    {
        long bytes = 0;
        int position = 0;
        RecordBatchWalker walker = new(batches.Span);
        while (bytes < ReadPace.StepBytes && walker.MoveNext())
        {
            RecordBatchView batch = walker.Current;
            if (batch.RecordCount == 0 || (batch.NextOffset <= End && aborted.Contains(batch)))
            {
                output.Skip(batch);
                bytes += batch.Bytes.Length;
            }
            else if (replaced.TryPrepare(batch))
            {
                bytes += FilterRecords(batch, nowMs, output);
            }
            else
            {
                break;
            }
            position = walker.NextPosition;
        }

        // A pass pauses between its steps, and other readers may wait for the memory of a large batch.
        _reader.Clear();
        _rewriter.Clear();
        batches = batches[position..];
        return bytes;
    }

    /// <summary>Loads what the next call of <see cref="Filter"/> needs.</summary>
    public ValueTask PrepareAsync(CancellationToken ct) => replaced.LoadAsync(ct);

    public void Dispose()
    {
        _reader.Dispose();
        _rewriter.Dispose();
    }

    private static bool IsCommitMarker(in Record record) =>
        ControlRecord.TryParse(record, out ControlRecord marker) == RecordBatchError.None && marker.Type == ControlRecordType.Commit;

    private int FilterRecords(in RecordBatchView batch, long nowMs, CompactedSlice output)
    {
        RecordReader records = _reader.Open(batch.Bytes);
        int bytes = RecordBatchLayout.Records + records.PayloadBytes;

        // A producer can set the flag too. So trust it only if an earlier pass has checked the batch and removed all older values.
        long? stamped = batch.HasDeleteHorizon && batch.NextOffset <= state.CompactedOffset ? batch.BaseTimestamp : null;
        bool isExpired = CompactionPolicy.TombstonesDueAt(stamped, config) <= nowMs && batch.NextOffset <= TombstoneFence;
        int kept = Choose(records, batch.IsControl, isExpired, out bool hasTombstones);
        long? since = hasTombstones && batch.NextOffset <= End ? stamped ?? nowMs + StampLeadMs : null;
        if (kept == 0)
        {
            output.Skip(batch);
        }
        else if (kept == batch.RecordCount && (since is null || since == stamped))
        {
            output.Add(batch, bytes, isExpired ? null : since, isChanged: false, removed: 0);
        }
        else
        {
            int? level = batch.Codec == config.Compression && config.CompressionLevel != -1 ? config.CompressionLevel : null;
            RecordBatchView copy = new(_rewriter.Rewrite(batch, records, _keep, since, level));

            // A batch may have no room for the time. Its tombstones then wait until it has lost other records.
            bool isChanged = kept < batch.RecordCount || copy.HasDeleteHorizon || batch.HasDeleteHorizon;
            output.Add(copy, _rewriter.UncompressedBytes, isExpired || !copy.HasDeleteHorizon ? null : since, isChanged, batch.RecordCount - kept);
        }
        return bytes;
    }

    // Fills _keep, and returns the number of records that stay. A commit marker is treated as a tombstone. An abort marker always stays, because
    // readers find the end of an aborted transaction by it.
    private int Choose(RecordReader records, bool isControl, bool isExpired, out bool hasTombstones)
    {
        int kept = 0;
        hasTombstones = false;
        for (int i = 0; MoveNext(ref records, i); i++)
        {
            ref readonly Record record = ref records.Current;
            bool isTombstone = isControl ? IsCommitMarker(record) : record.IsValueNull && !record.IsKeyNull;

            // The last record of the log stays. Otherwise a reader in the gap would get no record, and some clients would never reach the end.
            bool stays = record.Offset >= End || record.Offset == state.EndOffset - 1
                || (!(isTombstone && isExpired) && (isControl || IsNewest(record)));
            if (i == _keep.Length)
            {
                Array.Resize(ref _keep, Math.Max(256, 2 * i));
            }
            _keep[i] = stays;
            kept += stays ? 1 : 0;
            hasTombstones |= stays && isTombstone;
        }
        return kept;
    }

    private bool MoveNext(ref RecordReader records, int index)
    {
        if (index % KeyMap.PrefetchedRecords == 0)
        {
            replaced.Prefetch(records);
        }
        return records.MoveNext();
    }

    // A record without a key is from before the topic was compacted. No later record replaces it, so its removal would be a loss.
    private bool IsNewest(in Record record) => record.IsKeyNull || !replaced.Contains(record);
}
