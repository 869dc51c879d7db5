using StreamHouse.Broker.Merging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Compaction;

/// <summary>Processes the first batches, and removes them from <paramref name="batches"/>.</summary>
/// <returns>The bytes processed, counted after decompression.</returns>
internal delegate long BatchStep(ref ReadOnlyMemory<byte> batches, AbortedBatches aborted);

/// <summary>Does the I/O that a <see cref="BatchStep"/> needs before it can continue.</summary>
internal delegate ValueTask AfterStep(CancellationToken ct);

/// <summary>Reads the slices of one partition for a pass, a few at a time and no faster than the rate limit. Not thread-safe.</summary>
internal sealed class SliceReader(PartitionWriter writer, CompactionServices services) : IDisposable
{
    private const int PageRows = 500;

    private readonly MergedPartition _partition = new(writer);
    private readonly RunReader _reader = new(services.Merging);
    private readonly Dictionary<long, ReadOnlyMemory<byte>> _loaded = [];
    private AbortedBatches _aborted = new([]);
    private SharedBuffer? _buffer;

    /// <summary>The rate limit, which also applies to the pass's other reads.</summary>
    public ReadPace Pace { get; } = new(services.Options.BytesPerSecondMax, services.Ports.Clock);

    /// <summary>Finds the next wanted slices that overlap a range, and loads the small ones together.</summary>
    /// <returns>The slices, and the offset at which the next call continues. <see cref="ProcessAsync"/> accepts the slices until that call.</returns>
    /// <exception cref="IOException">A slice cannot be read.</exception>
    public async Task<(List<CompactionSlice> Slices, long Next)> NextAsync(
        long from, long end, Predicate<CompactionSlice> isWanted, CancellationToken ct)
    {
        Dispose();
        IMetadataStore metadata = services.Ports.Metadata;
        List<CompactionSlice> slices = [];
        long bytes = 0;
        long next = end;
        foreach (CompactionSlice slice in await metadata.ListCompactionSlicesAsync(writer.Partition, from, PageRows, ct))
        {
            if (slice.Row.BaseOffset >= end || (bytes > 0 && bytes + slice.Row.Length > services.Sizes.OwnObjectBytes))
            {
                break;
            }
            next = slice.Row.EndOffset;
            if (isWanted(slice))
            {
                slices.Add(slice);
                bytes += slice.Row.Length;
            }
        }
        if (slices.Count > 0)
        {
            _aborted = new AbortedBatches(await metadata.ListAbortedAsync(writer.Partition, slices[0].Row.BaseOffset, next, ct));
            services.Ports.Metrics.CompactionRead(bytes);
        }
        if (bytes > 0 && bytes <= services.Sizes.OwnObjectBytes)
        {
            await LoadAsync(SliceRun.Of(_partition, slices.Select(s => s.Row)), ct);
        }
        return (slices, next);
    }

    /// <summary>Passes all batches of a slice to <paramref name="step"/>. A large slice is read piece by piece.</summary>
    /// <exception cref="IOException">The slice cannot be read.</exception>
    public async Task ProcessAsync(SegmentRow row, BatchStep step, AfterStep? afterStep, CancellationToken ct)
    {
        if (_loaded.TryGetValue(row.BaseOffset, out ReadOnlyMemory<byte> batches))
        {
            await StepThroughAsync(batches, step, afterStep, ct);
            return;
        }
        using SourceObject source = new(row, services.Merging);
        (long Position, long Offset) at = (0, row.BaseOffset);
        for (long pieceBytes = services.Sizes.OwnObjectBytes; at.Position < row.Length;)
        {
            Memory<byte> piece = Rent((int)Math.Min(pieceBytes, row.Length - at.Position)).Memory;
            (int length, long next) = await ReadPieceAsync(source, row, at, piece, ct);
            await StepThroughAsync(piece[..length], step, afterStep, ct);
            at = (at.Position + length, next);
            pieceBytes *= length == 0 ? 2 : 1;
        }
    }

    /// <summary>Reads the producer state for a slice that replaces consecutive rows.</summary>
    /// <exception cref="IOException">A snapshot cannot be read.</exception>
    public async Task<ProducerSnapshot> ReadProducersAsync(IEnumerable<SegmentRow> rows, CancellationToken ct)
    {
        SliceRun run = SliceRun.Of(_partition, rows);
        await _reader.ReadAsync([run], ct);
        ThrowIfUnreadable(run);

        // Each pass joins more slices to the result of the last one. Without a limit, it would keep every producer that the partition ever had.
        ProducerSnapshot all = run.Producers;
        return new ProducerSnapshot([.. all.Producers.TakeLast(services.ProducersMax)], all.IsPartial);
    }

    public void Dispose()
    {
        _loaded.Clear();
        _buffer?.Release();
        _buffer = null;
    }

    private static void ThrowIfUnreadable(SliceRun run)
    {
        if (!run.IsReadable)
        {
            throw Unreadable(run.Rows.Except(run.ReadableRows).First());
        }
    }

    private static IOException Unreadable(SegmentRow row) => new($"The object '{row.Key}' cannot be read.");

    private BufferSlice Rent(int bytes)
    {
        Dispose();
        _buffer = bytes <= BufferPool.RentBytesMax
            ? services.Merging.Buffers.Rent(bytes) : throw new IOException($"A batch has more than {BufferPool.RentBytesMax} bytes.");
        return new BufferSlice(_buffer, 0, bytes);
    }

    private async Task LoadAsync(SliceRun run, CancellationToken ct)
    {
        run.Batches = Rent(run.Bytes);
        await _reader.ReadBatchesAsync(run, ct);
        ThrowIfUnreadable(run);
        Memory<byte> rest = run.Batches.Memory;
        foreach (SegmentRow row in run.Rows)
        {
            _loaded.Add(row.BaseOffset, rest[..(int)row.Length]);
            rest = rest[(int)row.Length..];
        }
    }

    private async Task<(int Length, long NextOffset)> ReadPieceAsync(
        SourceObject source, SegmentRow row, (long Position, long Offset) at, Memory<byte> piece, CancellationToken ct)
    {
        try
        {
            return await source.ReadSomeBatchesAsync(row, at, piece, ct);
        }
        catch (Exception e) when (e is SegmentFormatException or ObjectNotFoundException)
        {
            await services.Merging.ReportDamageAsync(row, e, ct);
            throw Unreadable(row);
        }
    }

    private async Task StepThroughAsync(ReadOnlyMemory<byte> batches, BatchStep step, AfterStep? afterStep, CancellationToken ct)
    {
        while (!batches.IsEmpty)
        {
            await Pace.CountAsync(step(ref batches, _aborted), ct);
            if (afterStep is not null)
            {
                await afterStep(ct);
            }
        }
    }
}
