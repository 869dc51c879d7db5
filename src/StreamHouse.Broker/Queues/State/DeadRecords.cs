using StreamHouse.Contracts.Queues;

namespace StreamHouse.Broker.Queues.State;

/// <summary>
/// The records of one partition of a queue that have failed or expired. They stay until an operator redrives or discards them, also after the log
/// has lost them. Those without a range are still counted, but cannot be redriven.
/// </summary>
internal sealed class DeadRecords
{
    public const int RangesMax = 100_000;

    private readonly QueuePages _pages;
    private long _failedWithoutRange;
    private long _expiredWithoutRange;

    public DeadRecords(QueuePages pages, QueueCounts stored)
    {
        _pages = pages;
        _failedWithoutRange = Math.Max(0, stored.Dead - Failed);
        _expiredWithoutRange = Math.Max(0, stored.Expired - Expired);
    }

    public long Failed => _pages.RecordsOf(RangeKind.Dead) - _pages.RecordsOf(RangeKind.Expired) + _failedWithoutRange;

    public long Expired => _pages.RecordsOf(RangeKind.Expired) + _expiredWithoutRange;

    public void CountExpired(long records) => _expiredWithoutRange += records;

    /// <summary>Makes dead records ready, without a count and outside key order. Returns their number.</summary>
    public long Redrive(long first, long end)
    {
        long records = 0;
        foreach (QueueRange range in _pages.All(RangeKind.Dead, first, end))
        {
            _pages.Put(range.As(RangeState.Ready) with { IsRedriven = true });
            records += range.Count;
        }
        return records;
    }

    /// <summary>Makes a redriven record dead again, because its letter is gone.</summary>
    public void UndoRedrive(long offset)
    {
        if (_pages.Find(RangeKind.Takeable, offset, offset + 1) is { IsRedriven: true } range)
        {
            _pages.Put(range.As(RangeState.Dead));
        }
    }

    /// <summary>Forgets dead records, and returns their number. Those without a range go only with all offsets.</summary>
    public long Discard(long first, long end)
    {
        long before = Failed + Expired;
        foreach (QueueRange range in _pages.All(RangeKind.Dead, first, end))
        {
            _pages.Put(range.As(RangeState.Finished));
        }
        if (first == 0 && end == long.MaxValue)
        {
            (_failedWithoutRange, _expiredWithoutRange) = (0, 0);
        }
        return before - Failed - Expired;
    }

    /// <summary>Drops the oldest ranges beyond the limits, and keeps their counts.</summary>
    public void Limit(long bytesMax)
    {
        if (_pages.RangesOf(RangeKind.Dead) <= RangesMax && _pages.DeadBytes <= bytesMax)
        {
            return;
        }
        _pages.TidyChanged();
        double kept = Math.Min(RangesMax, _pages.RangesOf(RangeKind.Dead) * (double)bytesMax / Math.Max(1, _pages.DeadBytes));
        for (QueuePages.Walk oldest = _pages.All(RangeKind.Dead); _pages.RangesOf(RangeKind.Dead) > kept && oldest.MoveNext();)
        {
            ref long count = ref oldest.Current.Cause == RejectCause.Expired ? ref _expiredWithoutRange : ref _failedWithoutRange;
            count += oldest.Current.Count;
            _pages.Put(oldest.Current.As(RangeState.Finished));
        }
    }
}
