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
        if (row.ByReference)
        {
            Shift(row, destination.Span);
        }
        Verify(row, destination.Span);
    }

    /// <summary>Reads the producer snapshot of a slice.</summary>
    public async Task<ProducerSnapshot> ReadProducersAsync(SegmentRow row, CancellationToken ct)
    {
        _table ??= await ReadTableAsync(ct);
        if (_table.Find(row.Partition) is not { } slice || slice.EndOffset != row.EndOffset)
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

    // It adds to the stored offsets, so that Verify still detects a wrong one.
    private static void Shift(SegmentRow row, Span<byte> batches)
    {
        RecordBatchWalker walker = new(batches);
        while (walker.Read())
        {
            RecordBatchStamp.SetOffset(batches[walker.Position..], walker.Current.BaseOffset + row.BaseOffset, (int)row.Epoch);
        }
    }

    // The merged object gets new checksums, and the old object is deleted. So damage must be found now.
    private static void Verify(SegmentRow row, ReadOnlySpan<byte> batches)
    {
        RecordBatchWalker walker = new(batches);
        long next = row.BaseOffset;
        while (walker.Read())
        {
            RecordBatchView batch = walker.Current;
            if (batch.BaseOffset != next || batch.PartitionLeaderEpoch > row.Epoch || batch.Crc != batch.ComputeCrc())
            {
                break;
            }
            next = batch.NextOffset;
        }
        if (next != row.EndOffset || walker.Error != RecordBatchError.None)
        {
            throw new SegmentFormatException($"The batch at offset {next} of partition {row.Partition} is damaged.");
        }
    }

    private async Task<SegmentTable> ReadTableAsync(CancellationToken ct)
    {
        long size = first.ObjectBytes;
        int last = (int)Math.Max(SegmentLayout.FooterBytes, Math.Min(TrailerBytes, size - first.Position - first.Length));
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
