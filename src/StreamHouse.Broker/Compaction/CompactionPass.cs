using StreamHouse.Broker.Compaction.Spilling;
using StreamHouse.Broker.Merging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Compaction;

/// <summary>
/// One pass over a partition. It finds the replaced records, and then rewrites the log from its start, one object after the other. The last commit
/// moves the compacted offset. A pass that ends early leaves a correct log, because only tombstones below that offset expire.
/// </summary>
/// <param name="writer">The partition.</param>
/// <param name="config">The topic's settings. The pass ends when they change.</param>
/// <param name="state">The range to compact. Without cleanable records, the pass only removes expired tombstones.</param>
/// <param name="services">The stores and limits.</param>
internal sealed class CompactionPass(PartitionWriter writer, TopicConfig config, CompactionState state, CompactionServices services) : IDisposable
{
    /// <summary>Merges and retention may replace rows during a pass. The pass ends after this many conflicts in a row.</summary>
    private const int ConflictsMax = 4;

    private readonly BrokerPorts _ports = services.Ports;
    private readonly long _began = services.Ports.Clock.GetTimestamp();
    private readonly SliceReader _reader = new(writer, services);
    private readonly long _tombstoneFence = writer.Merges.TombstoneFence;
    private readonly CompactedSlice _output = new(config, services);
    private int _conflicts;
    private bool _isObsolete;

    /// <summary>The number of dirty keys.</summary>
    public long Keys { get; private set; }

    /// <summary>See <see cref="BatchFilter.StampLeadMs"/>.</summary>
    public long StampLeadMs { get; init; }

    /// <summary>Takes the keys if they do not fit into memory. Without it, the pass ends where the memory is full.</summary>
    public IScratchSpace? Scratch { get; init; }

    // Use the store's clock, because all leaders of the partition share it.
    private long NowMs => state.NowMs + (long)_ports.Clock.GetElapsedTime(_began).TotalMilliseconds;

    // Once true, this stays true, because the search may be incomplete by then.
    private bool IsObsolete => _isObsolete |= !writer.IsOpen || !writer.Config.Equals(config);

    /// <summary>Runs the pass.</summary>
    /// <returns>The new compacted offset. Null if the pass has ended early.</returns>
    /// <exception cref="SpillException"><see cref="Scratch"/> has failed.</exception>
    public async Task<long?> RunAsync(CancellationToken ct)
    {
        await using ReplacedSearch search = new(state, _reader, services, () => IsObsolete);
        if (await search.RunAsync(Scratch, ct) is not { } replaced)
        {
            return null;
        }
        Keys = search.Keys;
        using BatchFilter filter = new(config, state, replaced, services) { TombstoneFence = _tombstoneFence, StampLeadMs = StampLeadMs };
        long from = state.LogStartOffset;
        while (_conflicts <= ConflictsMax)
        {
            switch (await RewriteAsync(filter, from, ct))
            {
                case CompactionOutcome.Committed:
                    return filter.End;
                case CompactionOutcome.Outdated:
                    _conflicts++;
                    from = _output.Replaced[0].Row.BaseOffset;
                    _output.Dispose();
                    break;
                default:
                    return null;
            }
        }
        return null;
    }

    public void Dispose()
    {
        _reader.Dispose();
        _output.Dispose();
    }

    // After a conflict, the output still names the rows that were not replaced.
    private async Task<CompactionOutcome> RewriteAsync(BatchFilter filter, long from, CancellationToken ct)
    {
        while (from < filter.End)
        {
            if (IsObsolete)
            {
                return CompactionOutcome.Fenced;
            }
            (List<CompactionSlice> slices, from) = await _reader.NextAsync(from, filter.End, MayChange, ct);
            foreach (CompactionSlice slice in slices)
            {
                if (!_output.CanTake(slice) && await CommitAsync(compactedOffset: 0, ct) is not CompactionOutcome.Committed and var refusal)
                {
                    return refusal;
                }
                await FilterAsync(filter, slice, ct);
            }
        }
        return await CommitAsync(filter.End, ct);
    }

    private bool MayChange(CompactionSlice slice) =>
        state.CleanableEnd > state.CompactedOffset || CompactionPolicy.TombstonesDueAt(slice.TombstonesSinceMs, config) <= NowMs;

    private async Task FilterAsync(BatchFilter filter, CompactionSlice slice, CancellationToken ct)
    {
        _output.Begin(slice);
        await _reader.ProcessAsync(slice.Row, (ref batches, aborted) => filter.Filter(ref batches, aborted, NowMs, _output), filter.PrepareAsync, ct);
        _output.End();
        if (!_output.HasLastChanged && slice.Row.Length >= services.Sizes.LargeSliceBytes)
        {
            _output.RemoveLast();
        }
    }

    private async Task<CompactionOutcome> CommitAsync(long compactedOffset, CancellationToken ct)
    {
        CompactedObject? stored = _output.IsWorthStoring ? await StoreAsync(ct) : null;
        if (IsObsolete)
        {
            Discard(stored);
            return CompactionOutcome.Fenced;
        }
        if (stored is not null || compactedOffset > state.CompactedOffset)
        {
            CompactionOutcome outcome = await ReplaceAsync(new(writer.Partition, writer.Holder, writer.Epoch, compactedOffset, stored), ct);
            if (outcome != CompactionOutcome.Committed)
            {
                Discard(stored);
                return outcome;
            }
            _ports.Metrics.RecordsCompacted(_output.Removed);
            _conflicts = 0;
        }
        _output.Dispose();
        return CompactionOutcome.Committed;
    }

    private void Discard(CompactedObject? stored)
    {
        if (stored is not null)
        {
            services.Merging.Unused.Add(stored.ObjectId, stored.Key, stored.Bytes);
        }
    }

    private async Task<CompactionOutcome> ReplaceAsync(CompactionCommit commit, CancellationToken ct)
    {
        try
        {
            return await _ports.Metadata.CommitCompactionAsync(commit, ct);
        }
        catch
        {
            // An orphan keeps deleted records for weeks. A tombstone fails if the commit came first.
            Discard(commit.Stored);
            throw;
        }
        finally
        {
            // Evict even if the response was lost. New readers must not get the removed records from memory.
            if (commit.Stored is { } stored)
            {
                writer.EvictTiered(stored.Slice.Slice.EndOffset);
                services.Manifest.Forget(writer.Partition);
            }
        }
    }

    private async Task<CompactedObject> StoreAsync(CancellationToken ct)
    {
        SegmentRow[] rows = [.. _output.Replaced.Select(s => s.Row)];
        ProducerSnapshot producers = await _reader.ReadProducersAsync(rows, ct);
        MergeWriter merges = new(services.Merging);
        SegmentObject built = merges.Build([MergeWriter.InputOf(writer, rows, _output.Finish(), producers)]);
        await merges.PutAsync(built, ct);
        MergedSlice slice = new(built.Slices[0].ToCommit() with { Compression = _output.Compression }, rows);
        return new CompactedObject(built.Id, built.Key, built.Bytes, slice, _output.TombstonesSinceMs);
    }
}
