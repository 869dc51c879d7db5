using StreamHouse.Records;

namespace StreamHouse.Broker.Mirroring.Following;

/// <summary>Finds the last record of a log, and the gap after it. One read may end anywhere, for example between an object and the tail.</summary>
/// <param name="gapEnd">The offset up to which a gap counts.</param>
/// <param name="read">Passes the batches from an offset on to a function, and returns its result.</param>
internal sealed class LastRecordSearch(
    (long LogStartOffset, long HighWatermark) log, long gapEnd, int decompressedBytesMax,
    Func<long, Func<ReadOnlyMemory<byte>, long>, Task<long>> read)
{
    private Fingerprint? _last;

    /// <summary>The end of the read that has found the last record so far.</summary>
    private long _foundEnd;

    /// <summary>False once a read has had records without a fingerprint, as in transactions. Any earlier record must do then.</summary>
    private bool _isExact = true;

    public async Task<Fingerprint?> RunAsync()
    {
        long emptyFrom = log.HighWatermark;
        for (long step = 1; _last is not { HasRecord: true } && emptyFrom > log.LogStartOffset; step *= 4)
        {
            emptyFrom = await NarrowAsync(Math.Max(log.LogStartOffset, log.HighWatermark - step), emptyFrom);
        }
        while (_isExact && _last is { HasRecord: true } && _foundEnd < emptyFrom)
        {
            emptyFrom = await NarrowAsync(_foundEnd + ((emptyFrom - _foundEnd) / 2), emptyFrom);
        }
        return _isExact && _last is not null ? _last with { EmptyUntil = gapEnd } : _last;
    }

    /// <summary>Reads a range up to its first record. Returns its end if it has one, or else its start.</summary>
    private async Task<long> NarrowAsync(long start, long end)
    {
        long next = start;
        do
        {
            long from = next;
            next = await read(from, bytes => Look(bytes.Span, from));
        }
        while (_foundEnd <= start && next < end && _isExact);
        return _foundEnd > start ? end : start;
    }

    private long Look(ReadOnlySpan<byte> batches, long from)
    {
        Fingerprint? found = Fingerprint.OfLast(batches, log.HighWatermark, decompressedBytesMax)?.WithGap(batches, gapEnd);
        long next = from;
        for (RecordBatchWalker walker = new(batches); walker.Read() && walker.Current.BaseOffset < log.HighWatermark;)
        {
            next = walker.Current.NextOffset;
            _isExact &= walker.Current is not { RecordCount: > 0, IsControl: false } || walker.Current.BaseOffset <= found?.Offset;
        }
        _isExact &= next > from;
        if (found is not null)
        {
            (_last, _foundEnd) = (found, next);
        }
        else if (from == log.LogStartOffset)
        {
            _last = Fingerprint.OfGap(batches, from, gapEnd);
        }
        return next;
    }
}
