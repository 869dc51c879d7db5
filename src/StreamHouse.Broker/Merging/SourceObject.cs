using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Merging;

/// <summary>
/// Reads and verifies parts of one object for a merge, with few GETs. It does not use the segment cache, which belongs to the consumers. Methods throw
/// <see cref="SegmentFormatException"/> or <see cref="ObjectNotFoundException"/> for damage. Not thread-safe.
/// </summary>
/// <param name="first">The first slice that the merge needs from this object.</param>
/// <param name="services">The stores.</param>
internal sealed class SourceObject(SegmentRow first, MergeServices services) : IDisposable
{
    /// <summary>A GET reads ahead up to this size.</summary>
    private const int WindowBytes = 1 << 20;

    /// <summary>Bytes at the end of an object that usually include its snapshots and its table.</summary>
    private const int TrailerBytes = 256 << 10;

    private SharedBuffer? _window;
    private long _start;
    private long _end;
    private SegmentTable? _table;

    /// <summary>Copies the batches of a slice that this process has uploaded, if they are still in memory.</summary>
    public bool TryReadMemory(SliceRun run, SegmentRow row, Span<byte> destination)
    {
        // The tail is read under the partition's lock, so only for short slices.
        bool isRead = services.Recent.TryRead(row.Key, row.Position, destination)
            || (row.Length < WindowBytes && services.Recent.Has(row.Key) && run.TryReadTail(row, destination));
        if (isRead)
        {
            Verify(row, destination, row.BaseOffset, isLast: true);
        }
        return isRead;
    }

    /// <summary>Copies the batches of a slice.</summary>
    /// <param name="row">The slice.</param>
    /// <param name="neededUntil">End position of the last slice that the caller will read.</param>
    /// <param name="destination">Gets the batches.</param>
    public async Task ReadBatchesAsync(SegmentRow row, long neededUntil, Memory<byte> destination, CancellationToken ct)
    {
        if (row.Length >= WindowBytes)
        {
            await FillAsync(row.Position, destination, ct);
        }
        else
        {
            (await ReadAsync(row.Position, (int)row.Length, row.ObjectBytes <= TrailerBytes ? row.ObjectBytes : neededUntil, ct)).CopyTo(destination);
        }
        Verify(row, destination.Span, row.BaseOffset, isLast: true);
    }

    /// <summary>Copies the next batches of a slice that is too large to read at once.</summary>
    /// <param name="row">The slice.</param>
    /// <param name="from">The position of the first batch in the slice, and its offset.</param>
    /// <param name="destination">Gets the batches. It is no longer than the rest of the slice.</param>
    /// <returns>The length of the whole batches, and the offset after them. The length is 0 if the first batch does not fit.</returns>
    public async Task<(int Length, long NextOffset)> ReadSomeBatchesAsync(
        SegmentRow row, (long Position, long Offset) from, Memory<byte> destination, CancellationToken ct)
    {
        await FillAsync(row.Position + from.Position, destination, ct);
        return Verify(row, destination.Span, from.Offset, isLast: from.Position + destination.Length == row.Length);
    }

    /// <summary>Reads the object's table, once.</summary>
    public async ValueTask<SegmentTable> GetTableAsync(CancellationToken ct) => _table ??= await ReadTableAsync(ct);

    /// <summary>Whether the first batch of a slice that has records ends at or below an offset.</summary>
    public async Task<bool> HasRecordsBelowAsync(SegmentRow row, long offset, CancellationToken ct)
    {
        const int HeadBytes = RecordBatchLayout.Records;
        for (long at = row.Position; at + HeadBytes <= row.Position + row.Length; at += HeadBytes)
        {
            ReadOnlyMemory<byte> bytes = await ReadAsync(at, HeadBytes, row.Position + Math.Min(row.Length, 16 * HeadBytes), ct);
            RecordBatchView head = new(bytes.Span);
            if (head.SizeBytes != HeadBytes)
            {
                return head.NextOffset + (row.ByReference ? row.BaseOffset : 0) <= offset;
            }
        }
        return false;
    }

    /// <summary>Reads the producer snapshot of a slice.</summary>
    public async Task<ProducerSnapshot> ReadProducersAsync(SegmentRow row, CancellationToken ct)
    {
        if ((await GetTableAsync(ct)).Find(row.Partition, row.Position) is not { } slice || slice.EndOffset != row.EndOffset)
        {
            throw new SegmentFormatException($"Its table does not match the manifest for partition {row.Partition}.");
        }
        ReadOnlyMemory<byte> bytes = await ReadAsync(slice.SnapshotPosition, slice.SnapshotLength, row.ObjectBytes, ct);
        return (Crc32C.Compute(bytes.Span) == slice.SnapshotCrc ? ProducerSnapshot.TryDecode(bytes.Span) : null)
            ?? throw new SegmentFormatException($"The producer snapshot of partition {row.Partition} is damaged.");
    }

    public void Dispose()
    {
        _window?.Release();
        (_window, _start, _end) = (null, 0, 0);
    }

    // The new object gets new checksums, and the old object is deleted. So damage must be found now.
    private static (int Length, long NextOffset) Verify(SegmentRow row, Span<byte> batches, long next, bool isLast)
    {
        RecordBatchWalker walker = new(batches);
        while (walker.Read())
        {
            RecordBatchView batch = walker.Current;
            if (row.ByReference)
            {
                // Add to the stored offset, so that a wrong one is still detected.
                RecordBatchStamp.SetOffset(batches[walker.Position..], batch.BaseOffset + row.BaseOffset, (int)row.Epoch);
            }
            if (batch.BaseOffset != next || batch.PartitionLeaderEpoch > row.Epoch || batch.Crc != batch.ComputeCrc())
            {
                throw Damaged(row, next);
            }
            next = batch.NextOffset;
        }
        bool isSound = isLast
            ? next == row.EndOffset && walker.Error == RecordBatchError.None
            : next < row.EndOffset && walker.Error is RecordBatchError.None or RecordBatchError.Truncated;
        return isSound ? (walker.NextPosition, next) : throw Damaged(row, next);
    }

    private static SegmentFormatException Damaged(SegmentRow row, long offset) =>
        new($"The batch at offset {offset} of partition {row.Partition} is damaged.");

    private async Task<SegmentTable> ReadTableAsync(CancellationToken ct)
    {
        long size = first.ObjectBytes;

        // A copy has nothing before the trailer.
        long ahead = services.Recent.Has(first.Key) ? 0 : Math.Min(TrailerBytes, size - first.Position - first.Length);
        int last = (int)Math.Max(SegmentLayout.FooterBytes, ahead);
        SegmentFooter footer = SegmentFooter.Parse((await ReadAsync(size - last, last, size, ct)).Span[^SegmentLayout.FooterBytes..], size);
        ReadOnlyMemory<byte> table = await ReadAsync(footer.TablePosition, footer.TableLength, size, ct);
        footer.ThrowIfDamaged(table.Span);
        return SegmentTable.Parse(table.Span, footer.TablePosition);
    }

    // The result is valid until the next call.
    private async ValueTask<ReadOnlyMemory<byte>> ReadAsync(long position, int length, long aheadUntil, CancellationToken ct)
    {
        if (length == 0)
        {
            return default;
        }
        if (position < _start || position + length > _end)
        {
            Dispose();
            int bytes = (int)Math.Max(length, Math.Min(WindowBytes, aheadUntil - position));
            _window = services.Buffers.Rent(bytes);
            await FillAsync(position, _window.Memory[..bytes], ct);
            (_start, _end) = (position, position + bytes);
        }
        return _window!.Memory.Slice((int)(position - _start), length);
    }

    private async Task FillAsync(long position, Memory<byte> destination, CancellationToken ct)
    {
        if (position < 0)
        {
            throw new SegmentFormatException("The manifest has a negative position for it.");
        }
        if (services.Recent.TryRead(first.Key, position, destination.Span))
        {
            return;
        }
        services.Ports.Metrics.MergeRead();
        services.Ports.Metrics.Usage.CountGet(first.Partition.Topic);
        int read = await services.Ports.Objects.ReadAsync(first.Key, position, destination, ct);
        if (read < destination.Length)
        {
            throw new SegmentFormatException($"It ends at byte {position + read}, but should have {first.ObjectBytes} bytes.");
        }
    }
}
