using StreamHouse.Broker.Convergence;
using StreamHouse.Records;

namespace StreamHouse.Broker.Following;

/// <summary>What a log has in the place of a <see cref="Fingerprint"/>.</summary>
internal enum Likeness
{
    /// <summary>The log has not said yet.</summary>
    Unanswered,

    Same,

    /// <summary>Compaction or retention has removed the record, so nothing is known.</summary>
    Removed,

    /// <summary>The log ends before the record.</summary>
    Shorter,

    /// <summary>The offset has another record.</summary>
    Other,
}

/// <summary>
/// The checksum of one record. It tells two histories apart that have the same offsets and epochs. Compaction rewrites batches, but never records.
/// </summary>
internal sealed record Fingerprint(long Offset, uint Checksum)
{
    /// <summary>A merged record needs only its state, whose clock names the write.</summary>
    public static Fingerprint Of(LoggedState record) => new(record.Offset, Crc32C.Compute(record.Header));

    /// <summary>Finds the last record below an offset. It skips transactions, which may be aborted. Null if there is none.</summary>
    public static Fingerprint? OfLast(ReadOnlySpan<byte> batches, long below, int decompressedBytesMax)
    {
        ReadOnlySpan<byte> last = default;
        for (RecordBatchWalker walker = new(batches); walker.Read() && walker.Current.BaseOffset < below;)
        {
            last = walker.Current is { RecordCount: > 0, IsControl: false, IsTransactional: false } batch ? batch.Bytes : last;
        }
        return last.IsEmpty ? null : Find(last, below - 1, decompressedBytesMax);
    }

    /// <summary>Compares with the batches that a read at <see cref="Offset"/> has returned.</summary>
    public Likeness Compare(ReadOnlySpan<byte> batches, int decompressedBytesMax)
    {
        for (RecordBatchWalker walker = new(batches); walker.Read();)
        {
            RecordBatchView batch = walker.Current;
            if (batch.NextOffset <= Offset)
            {
                continue;
            }
            return batch.BaseOffset > Offset || batch.RecordCount == 0 ? Likeness.Removed
                : batch.IsControl ? Likeness.Other
                : Find(batch.Bytes, Offset, decompressedBytesMax) is not { } found || found.Offset != Offset ? Likeness.Removed
                : found == this ? Likeness.Same
                : Likeness.Other;
        }
        return Likeness.Unanswered;
    }

    // Returns the last record up to an offset. A damaged batch has none, because it proves nothing about the history.
    private static Fingerprint? Find(ReadOnlySpan<byte> batch, long offset, int decompressedBytesMax)
    {
        using RecordBatchReader reader = new(decompressedBytesMax);
        if (RecordBatchValidator.Validate(batch, RecordBatchOrigin.Log) != RecordBatchError.None
            || reader.TryOpen(batch, out RecordReader records) != RecordBatchError.None)
        {
            return null;
        }
        Record last = default;
        bool isFound = false;
        while (records.Read() && records.Current.Offset <= offset)
        {
            last = records.Current;
            isFound = true;
        }
        return isFound && last.Offset >= 0 ? new(last.Offset, ChecksumOf(last)) : null;
    }

    private static uint ChecksumOf(scoped in Record record)
    {
        if (MergeHeader.TryFind(record, out ReadOnlySpan<byte> state))
        {
            return Crc32C.Compute(state);
        }
        uint checksum = Crc32C.Append(Crc32C.Append((uint)(record.Timestamp ^ record.Key.Span.Length), record.Key.Span), record.Value.Span);
        foreach (RecordHeaderView header in record.Headers)
        {
            checksum = Crc32C.Append(Crc32C.Append(checksum, header.Key), header.Value.Span);
        }
        return checksum;
    }
}
