using StreamHouse.Broker.Compaction.Spilling;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Records;

namespace StreamHouse.Broker.Compaction;

/// <summary>
/// The first half of a pass: it finds the replaced records. It tries that in memory first. If the dirty keys do not fit, it spills the keys of the
/// whole log to a scratch file. All steps use the same buffer, one after the other. See docs/internals/compaction.md.
/// </summary>
internal sealed class ReplacedSearch : IAsyncDisposable
{
    private readonly CompactionState _state;
    private readonly SliceReader _slices;
    private readonly CompactionServices _services;
    private readonly Func<bool> _isObsolete;
    private readonly BufferSlice _memory;
    private SpillFile? _file;

    /// <param name="state">The range to compact.</param>
    /// <param name="slices">Reads the log.</param>
    /// <param name="services">The stores and limits.</param>
    /// <param name="isObsolete">Whether the pass must end. Once true, it must stay true.</param>
    public ReplacedSearch(CompactionState state, SliceReader slices, CompactionServices services, Func<bool> isObsolete)
    {
        (_state, _slices, _services, _isObsolete) = (state, slices, services, isObsolete);
        int bytes = KeyMap.BytesFor(services.Options.KeyMapBytesMax, DirtyOffsets);
        _memory = new BufferSlice(services.Merging.Buffers.Rent(bytes), 0, bytes);
    }

    /// <summary>The number of dirty keys.</summary>
    public long Keys { get; private set; }

    private long DirtyOffsets => _state.CleanableEnd - _state.CompactedOffset;

    /// <summary>Runs the search.</summary>
    /// <param name="scratch">Without it, the result ends where the memory is full.</param>
    /// <param name="ct">Cancels the search.</param>
    /// <returns>The result, which is valid until <see cref="DisposeAsync"/>. Null if the pass is obsolete.</returns>
    /// <exception cref="SpillException">The scratch file has failed, or takes the pass no further than the memory does.</exception>
    public async Task<IReplacedRecords?> RunAsync(IScratchSpace? scratch, CancellationToken ct)
    {
        using RecordBatchReader batches = ServerReaders.OfLogs(_services.DecompressedBytesMax);
        DirtyKeys dirty = new(_state, _memory.Memory, batches);
        await ReadAsync(_state.CompactedOffset, () => dirty.End, dirty.Map, afterStep: null, ct);
        Keys = dirty.Count;
        if (_isObsolete())
        {
            return null;
        }
        return dirty.End == _state.CleanableEnd || scratch is null ? dirty : await SpillAsync(scratch, batches, dirty.End, ct);
    }

    /// <summary>Releases the memory and deletes the scratch file.</summary>
    public ValueTask DisposeAsync()
    {
        _memory.Owner.Release();
        return _file?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    private async Task<ReplacedOffsets?> SpillAsync(IScratchSpace scratch, RecordBatchReader batches, long endInMemory, CancellationToken ct)
    {
        SpillMemory memory = new(_memory.Memory, DirtyOffsets);
        _file = await SpillFile.CreateAsync(scratch, memory, _slices.Pace, ct);
        KeySpill spill = new(_file, memory, _state.CleanableEnd, batches, _services.Ports.Random);
        await ReadAsync(_state.LogStartOffset, () => spill.End, spill.Stage, spill.DistributeAsync, ct);
        if (spill.End <= endInMemory)
        {
            throw _file.NoRoom();
        }
        BinSearch search = new(_file, memory, _state.CompactedOffset, spill.End);
        List<Chain> replaced = [];
        foreach (Chain bin in await spill.FinishAsync(ct))
        {
            if (_isObsolete())
            {
                return null;
            }
            replaced.Add(await search.FindReplacedAsync(bin, ct));
        }
        Keys = search.Keys;
        return new ReplacedOffsets(_file, memory, replaced, search.End);
    }

    // The steps may move the end back.
    private async Task ReadAsync(long from, Func<long> end, BatchStep step, AfterStep? afterStep, CancellationToken ct)
    {
        while (from < end() && !_isObsolete())
        {
            (List<CompactionSlice> slices, from) = await _slices.NextAsync(from, end(), _ => true, ct);
            foreach (CompactionSlice slice in slices.TakeWhile(s => s.Row.BaseOffset < end()))
            {
                await _slices.ProcessAsync(slice.Row, step, afterStep, ct);
            }
        }
    }
}
