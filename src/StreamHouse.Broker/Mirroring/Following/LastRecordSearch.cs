using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Mirroring.Following;

/// <summary>Looks at the batches of one read, which knows the aborted transactions among them.</summary>
internal delegate T BatchLook<out T>(ReadOnlySpan<byte> batches, IReadOnlyList<AbortedTransaction> aborted);

/// <summary>Finds the last committed record of a log, and the gap after it. One read may end anywhere, as between an object and the tail.</summary>
/// <param name="log">The range to search. It has no open transaction.</param>
/// <param name="gapEnd">The offset up to which a gap counts.</param>
/// <param name="read">Passes the batches from an offset on to a function, and returns its result.</param>
internal sealed class LastRecordSearch(
    (long LogStartOffset, long HighWatermark) log, long gapEnd, int decompressedBytesMax, Func<long, BatchLook<long>, Task<long>> read)
{
    private Fingerprint? _last;

    /// <summary>The end of the read that has found the last record so far.</summary>
    private long _foundEnd;

    /// <summary>False once a read was empty or damaged. Any earlier record must do then.</summary>
    private bool _isExact = true;

    public async Task<Fingerprint?> RunAsync()
    {
        long emptyFrom = log.HighWatermark;
        for (long step = 1; _last is null && emptyFrom > log.LogStartOffset; step *= 4)
        {
            emptyFrom = await NarrowAsync(Math.Max(log.LogStartOffset, log.HighWatermark - step), emptyFrom);
        }
        while (_isExact && _last is not null && _foundEnd < emptyFrom)
        {
            emptyFrom = await NarrowAsync(_foundEnd + ((emptyFrom - _foundEnd) / 2), emptyFrom);
        }
        return !_isExact ? _last
            : _last is null ? Fingerprint.OfGap(log.LogStartOffset, gapEnd)
            : _last with { EmptyUntil = gapEnd };
    }

    /// <summary>Reads a range up to its first record. Returns its end if it has one, or else its start.</summary>
    private async Task<long> NarrowAsync(long start, long end)
    {
        long next = start;
        do
        {
            long from = next;
            next = await read(from, (batches, aborted) => Look(batches, new AbortedFilter(aborted), from));
        }
        while (_foundEnd <= start && next < end && _isExact);
        return _foundEnd > start ? end : start;
    }

    private long Look(ReadOnlySpan<byte> batches, AbortedFilter filter, long from)
    {
        ReadOnlySpan<byte> committed = default;
        long next = from;
        for (RecordBatchWalker walker = new(batches); walker.Read() && walker.Current.BaseOffset < log.HighWatermark;)
        {
            next = walker.Current.NextOffset;
            committed = filter.Hides(walker.Current) || walker.Current.RecordCount == 0 ? committed : walker.Current.Bytes;
        }
        Fingerprint? found = committed.IsEmpty ? null : Fingerprint.Find(committed, log.HighWatermark - 1, decompressedBytesMax);
        _isExact &= next > from && (committed.IsEmpty || found is not null);
        if (found is not null)
        {
            (_last, _foundEnd) = (found, next);
        }
        return next;
    }
}
