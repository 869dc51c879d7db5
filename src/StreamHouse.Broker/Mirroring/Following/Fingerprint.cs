using StreamHouse.Broker.Mirroring.Convergence;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Records;

namespace StreamHouse.Broker.Mirroring.Following;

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
    /// <summary>The log has no committed record between the record and this offset. Another history can have records there.</summary>
    public long EmptyUntil { get; init; }

    /// <summary>False if the log has no record, so that only its gap is known. <see cref="Offset"/> is then the one before the log start.</summary>
    public bool HasRecord { get; private init; } = true;

    /// <summary>Finds the committed record at an earlier offset of the same log, or null. Null if that log is not at hand.</summary>
    public Func<long, Task<Fingerprint?>>? FindEarlierAsync { get; init; }

    /// <summary>The offset at which a comparison begins to read.</summary>
    public long FirstOffset => HasRecord ? Offset : Offset + 1;

    /// <summary>Describes a log that has only markers, gaps and aborted records. Null if the range is empty.</summary>
    public static Fingerprint? OfGap(long logStart, long end) => end > logStart ? new(logStart - 1, 0) { HasRecord = false, EmptyUntil = end } : null;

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

    /// <summary>Describes the rest of the gap. Null if it ends before the offset.</summary>
    public Fingerprint? GapFrom(long offset) => offset < EmptyUntil ? this with { Offset = offset - 1, HasRecord = false } : null;

    /// <summary>
    /// Looks for the record in a source's answer, and checks that the source has no committed record in the gap after it.
    /// A long gap needs several answers: the result is <see cref="Likeness.Unanswered"/> until the last one.
    /// </summary>
    /// <param name="answer">The answer, without an error.</param>
    /// <param name="batches">Its batches.</param>
    /// <param name="from">The offset of the read, at first <see cref="FirstOffset"/>. It moves past what is compared.</param>
    /// <param name="decompressedBytesMax">The limit for one batch.</param>
    public Likeness Compare(RemoteBatches answer, ReadOnlySpan<byte> batches, ref long from, int decompressedBytesMax)
    {
        Likeness found = from > Offset ? Likeness.Same : Compare(batches, decompressedBytesMax);
        if (found == Likeness.Same && from <= Offset && IsAborted(answer, batches))
        {
            return Likeness.Other;
        }
        if (found != Likeness.Same || EmptyUntil <= Offset + 1)
        {
            return found;
        }
        List<RemoteAbort> aborts = [.. answer.Aborted];
        for (RecordBatchWalker walker = new(batches); from < EmptyUntil && walker.Read();)
        {
            RecordBatchView batch = walker.Current;
            if (!Hides(aborts, batch) && HasRecordsInGap(batch, decompressedBytesMax))
            {
                return Likeness.Other;
            }
            from = Math.Max(from, batch.NextOffset);
        }

        // An answer can end early, and an open transaction hides the rest.
        return from < Math.Min(EmptyUntil, answer.HighWatermark) ? Likeness.Unanswered : found;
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
                : found.Checksum == Checksum ? Likeness.Same
                : Likeness.Other;
        }
        return Likeness.Unanswered;
    }

    /// <summary>Finds the last record of a batch up to an offset. A damaged batch has none, because it proves nothing about the history.</summary>
    public static Fingerprint? Find(ReadOnlySpan<byte> batch, long offset, int decompressedBytesMax)
    {
        using RecordBatchReader reader = ServerReaders.OfLogs(decompressedBytesMax);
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

    // A copy can hold a transaction open that was committed later. The source then aborts it, and keeps its bytes.
    private bool IsAborted(RemoteBatches answer, ReadOnlySpan<byte> batches)
    {
        List<RemoteAbort> aborts = [.. answer.Aborted];
        RecordBatchWalker walker = new(batches);
        bool isAborted = false;
        while (walker.Read() && walker.Current.BaseOffset <= Offset)
        {
            isAborted = Hides(aborts, walker.Current);
        }
        return isAborted;
    }

    // Whether a batch is a marker or aborted. A marker takes its transaction from the list.
    private static bool Hides(List<RemoteAbort> aborts, RecordBatchView batch)
    {
        (long producer, long offset) = (batch.ProducerId, batch.BaseOffset);
        Predicate<RemoteAbort> isOwn = abort => abort.ProducerId == producer && abort.FirstOffset <= offset;
        if (batch.IsControl)
        {
            aborts.RemoveAll(isOwn);
        }
        return batch.IsControl || (batch.IsTransactional && aborts.Exists(isOwn));
    }

    // A batch can begin before the gap, and end within it.
    private bool HasRecordsInGap(RecordBatchView batch, int decompressedBytesMax) => batch.RecordCount > 0 && batch.BaseOffset < EmptyUntil
        && (batch.BaseOffset > Offset || (batch.LastOffset > Offset && Find(batch.Bytes, EmptyUntil - 1, decompressedBytesMax)?.Offset > Offset));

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
