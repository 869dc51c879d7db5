using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>Finds out whether the log has the batches of an uncommitted slice. Only the bytes prove that: after a rollback, epochs repeat too.</summary>
internal sealed class SliceComparer(IManifestStore manifest, IObjectStore objects)
{
    private const int ChunkBytes = 256 << 10;

    /// <summary>Whether committed objects have each batch of the slice that is not below the log start. False if that cannot be read now.</summary>
    public async Task<bool> IsCommittedAsync(string key, SegmentSlice slice, long logStart, CancellationToken ct)
    {
        try
        {
            long offset = Math.Max(slice.BaseOffset, logStart);
            long position = await FindBatchAsync(key, slice, offset, ct);
            while (position < slice.Length)
            {
                if (await manifest.ListSegmentsAsync(slice.Partition, offset, 1, ct) is not [{ ByReference: false } row] || row.BaseOffset > offset)
                {
                    return false;
                }
                long inRow = offset == row.BaseOffset ? 0 : await FindBatchAsync(row, offset, ct);
                long bytes = Math.Min(slice.Length - position, row.Length - inRow);
                if (bytes <= 0 || !await AreEqualAsync(key, slice.Position + position, row.Key, row.Position + inRow, bytes, ct))
                {
                    return false;
                }
                (offset, position) = (row.EndOffset, position + bytes);
            }
            return true;
        }
        catch (Exception e) when (e is ObjectStoreException or SegmentFormatException)
        {
            return false;
        }
    }

    private async Task<long> FindBatchAsync(SegmentRow row, long offset, CancellationToken ct)
    {
        SegmentTable table = await SegmentInspector.ReadTableAsync(objects, new StoredObject(row.Key, row.ObjectBytes, default), ct);
        SegmentSlice slice = table.Find(row.Partition, row.Position) ?? throw new SegmentFormatException("Its table lacks the slice of a row.");
        return await FindBatchAsync(row.Key, slice, offset, ct);
    }

    // Returns the position in the slice of the batch that has an offset.
    private async Task<long> FindBatchAsync(string key, SegmentSlice slice, long offset, CancellationToken ct)
    {
        if (offset <= slice.BaseOffset)
        {
            return 0;
        }
        SegmentIndex index = new(await ReadAsync(key, slice.IndexPosition, slice.IndexEntries * SegmentLayout.IndexEntryBytes, ct), slice);
        for (long position = index[index.FindOffset(offset - slice.BaseOffset)].Position; position < slice.Length;)
        {
            byte[] chunk = await ReadAsync(key, slice.Position + position, (int)Math.Min(ChunkBytes, slice.Length - position), ct);
            long skipped = 0;
            while (skipped <= chunk.Length - RecordBatchLayout.Records)
            {
                RecordBatchView head = new(chunk.AsSpan((int)skipped));
                if (head.NextOffset > offset)
                {
                    return position + skipped;
                }
                skipped += Math.Max(RecordBatchLayout.Records, head.SizeBytes);
            }
            position += Math.Max(skipped, RecordBatchLayout.Records);
        }
        throw new SegmentFormatException($"Its slice of partition {slice.Partition} has no batch with offset {offset}.");
    }

    private async Task<bool> AreEqualAsync(string one, long inOne, string other, long inOther, long bytes, CancellationToken ct)
    {
        bool areEqual = true;
        for (long at = 0; areEqual && at < bytes; at += ChunkBytes)
        {
            int length = (int)Math.Min(ChunkBytes, bytes - at);
            (byte[] first, byte[] second) = (await ReadAsync(one, inOne + at, length, ct), await ReadAsync(other, inOther + at, length, ct));
            areEqual = first.AsSpan().SequenceEqual(second);
        }
        return areEqual;
    }

    private Task<byte[]> ReadAsync(string key, long position, int length, CancellationToken ct) =>
        SegmentInspector.ReadAsync(objects, key, position, length, ct);
}
