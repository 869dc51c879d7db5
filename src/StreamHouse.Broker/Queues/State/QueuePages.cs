using System.Numerics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Queues.State;

/// <summary>
/// The ranges of one partition of a queue. It indexes their pages by kind and by time, so that no operation walks all ranges. An index may name a
/// page in vain until that page is tidied.
/// </summary>
internal sealed class QueuePages(FailureLatch latch)
{
    private const int KindCount = (int)RangeKind.Unhashed + 1;
    private const int RangeBytes = 48;
    private const int PageBytes = 384;

    private readonly Dictionary<long, QueuePage> _pages = [];
    private readonly SortedSet<long>[] _having = [.. Enumerable.Range(0, KindCount).Select(static _ => new SortedSet<long>())];
    private readonly SortedSet<(long Time, long Page)> _dues = [];
    private readonly SortedSet<(long Time, long Page)> _expiries = [];
    private readonly long[] _records = new long[KindCount];
    private readonly int[] _ranges = new int[KindCount];
    private readonly List<QueuePage> _changed = [];

    public bool HasChanged => _changed.Count > 0;

    public long Bytes => ((long)(RangesOf(RangeKind.Open) + RangesOf(RangeKind.Dead)) * RangeBytes) + ((long)_pages.Count * PageBytes);

    /// <summary>The part of <see cref="Bytes"/> that dead ranges need.</summary>
    public long DeadBytes => ((long)RangesOf(RangeKind.Dead) * RangeBytes) + ((long)_having[(int)RangeKind.Dead].Count * PageBytes);

    /// <summary>No range becomes due, and no lock ends, before these times.</summary>
    public QueueTime Next => new(_dues.Count > 0 ? _dues.Min.Time : long.MaxValue, _expiries.Count > 0 ? _expiries.Min.Time : long.MaxValue);

    public long RecordsOf(RangeKind kind) => _records[(int)kind];

    public int RangesOf(RangeKind kind) => _ranges[(int)kind];

    /// <summary>Returns the first range of a kind, cut to two offsets.</summary>
    public QueueRange? Find(RangeKind kind, long first = 0, long end = long.MaxValue)
    {
        if (first >= end || RecordsOf(kind) == 0)
        {
            return null;
        }
        SortedSet<long> having = _having[(int)kind];
        (long number, long last) = (Math.Max(first / QueuePage.Offsets, having.Min), Math.Min((end - 1) / QueuePage.Offsets, having.Max));
        if (number <= last && _pages.TryGetValue(number, out QueuePage? page) && page.Find(kind, first, end) is { } near)
        {
            return near;
        }
        if (number < last)
        {
            foreach (long later in having.GetViewBetween(number + 1, last))
            {
                if (_pages[later].Find(kind, first, end) is { } far)
                {
                    return far;
                }
            }
        }
        return null;
    }

    /// <summary>Enumerates the ranges of a kind, cut to two offsets. The caller may change them meanwhile.</summary>
    public Walk All(RangeKind kind, long first = 0, long end = long.MaxValue) => new(this, kind, first, end);

    /// <summary>Adds a range after all others.</summary>
    public void Add(in QueueRange range, bool isChange = true)
    {
        long number = range.First / QueuePage.Offsets;
        Invariant.Check(range.Count > 0 && (range.End - 1) / QueuePage.Offsets == number, "A range has offsets, all in one page.", latch);
        if (!_pages.TryGetValue(number, out QueuePage? page))
        {
            _pages[number] = page = new QueuePage(number);
        }
        Invariant.Check(page.Ranges.Count == 0 || page.Span[^1].End <= range.First, "The ranges of a page are in order, and do not overlap.", latch);
        if (page.Span is [.., var last] && last.IsContinuedBy(range))
        {
            Count(last, -1);
            page.Span[^1] = last with { Count = last.Count + range.Count };
        }
        else
        {
            page.Ranges.Add(range);
        }
        Note(page, page.Span[^1], isChange);
    }

    /// <summary>Replaces a range or a part of one.</summary>
    public void Put(in QueueRange range, bool isChange = true)
    {
        QueuePage page = _pages[range.First / QueuePage.Offsets];
        int at = page.IndexOf(range.First);
        QueueRange whole = page.Ranges[at];
        Invariant.Check(range.Count > 0 && whole.First <= range.First && range.End <= whole.End, "A change lies within one range.", latch);
        Count(whole, -1);
        page.Ranges[at] = range;
        if (range.End < whole.End)
        {
            page.Ranges.Insert(at + 1, whole.Within(range.End, whole.End));
            Count(page.Span[at + 1], 1);
        }
        if (whole.First < range.First)
        {
            page.Ranges.Insert(at, whole.Within(whole.First, range.First));
            Count(page.Span[at], 1);
        }
        Note(page, range, isChange);
    }

    /// <summary>Marks the ranges whose time has come as due. Their rows need no change.</summary>
    /// <param name="wall">The time.</param>
    /// <param name="scheduled">Gets the scheduled ones that have a key. They keep their times, and are blocked.</param>
    public void MarkDue(long wall, PriorityQueue<long, (long Due, long Offset)>? scheduled)
    {
        while (Next.Wall <= wall)
        {
            QueuePage page = _pages[_dues.Min.Page];
            foreach (ref QueueRange range in page.Span)
            {
                if (DueOf(range) > wall)
                {
                    continue;
                }
                if (scheduled is not null && range is { IsScheduled: true, HasKey: true })
                {
                    scheduled.Enqueue(range.First, (range.Time, range.First));
                    range = range with { IsBlocked = true };
                }
                else
                {
                    Count(range, -1);
                    range = range with { Time = 0 };
                    Count(range, 1);
                }
            }
            Tidy(page);
        }
    }

    /// <summary>Returns a range whose lock has ended.</summary>
    public QueueRange? FindExpired(long monotonic)
    {
        while (Next.Monotonic <= monotonic)
        {
            QueuePage page = _pages[_expiries.Min.Page];
            foreach (ref readonly QueueRange range in page.Span)
            {
                if (range.State == RangeState.Held && range.Time <= monotonic)
                {
                    return range;
                }
            }
            Tidy(page);
        }
        return null;
    }

    /// <summary>Drops the finished ranges, and joins equal neighbours.</summary>
    public void TidyChanged() => _changed.ForEach(Tidy);

    /// <summary>Encodes the pages that have changed since the last call. See <see cref="PageFormat.Write"/>.</summary>
    public StoredPage[] TakeChanges(QueueTime? now)
    {
        var changes = new StoredPage[_changed.Count];
        for (int i = 0; i < changes.Length; i++)
        {
            QueuePage page = _changed[i];
            Tidy(page);
            page.HasChanged = false;
            changes[i] = new StoredPage(page.Number, PageFormat.Write(page, now));
            if (page.Ranges.Count == 0)
            {
                _pages.Remove(page.Number);
            }
        }
        _changed.Clear();
        return changes;
    }

    private static long DueOf(in QueueRange range) =>
        range is { State: RangeState.Ready, Time: not 0 } and not { IsScheduled: true, IsBlocked: true } ? range.Time : long.MaxValue;

    private static long ExpiryOf(in QueueRange range) => range.State == RangeState.Held ? range.Time : long.MaxValue;

    private static long Move(SortedSet<(long, long)> index, long page, long from, long to)
    {
        if (from != to)
        {
            index.Remove((from, page));
            _ = to == long.MaxValue || index.Add((to, page));
        }
        return to;
    }

    // Drops finished ranges, joins equal neighbours, and makes the indexes exact.
    private void Tidy(QueuePage page)
    {
        Span<QueueRange> ranges = page.Span;
        (int kept, int kinds, long due, long expiry) = (0, 0, long.MaxValue, long.MaxValue);
        foreach (ref readonly QueueRange range in ranges)
        {
            if (kept > 0 && ranges[kept - 1].IsContinuedBy(range))
            {
                Count(range with { Count = 0 }, -1);
                ranges[kept - 1] = ranges[kept - 1] with { Count = ranges[kept - 1].Count + range.Count };
            }
            else if (range.State != RangeState.Finished)
            {
                kinds |= range.Kinds;
                due = Math.Min(due, DueOf(range));
                expiry = Math.Min(expiry, ExpiryOf(range));
                ranges[kept++] = range;
            }
        }
        page.Ranges.RemoveRange(kept, ranges.Length - kept);
        if (page.Ranges.Capacity > 2 * (kept + 1))
        {
            page.Ranges.Capacity = kept;
        }
        Index(page, kinds, due, expiry);
    }

    private void Note(QueuePage page, in QueueRange range, bool isChange)
    {
        Count(range, 1);
        Index(page, page.Kinds | range.Kinds, Math.Min(page.NextDue, DueOf(range)), Math.Min(page.NextExpiry, ExpiryOf(range)));
        if (isChange && !page.HasChanged)
        {
            page.HasChanged = true;
            _changed.Add(page);
        }
    }

    private void Index(QueuePage page, int kinds, long due, long expiry)
    {
        for (int differing = kinds ^ page.Kinds; differing != 0; differing &= differing - 1)
        {
            int kind = BitOperations.TrailingZeroCount(differing);
            _ = (kinds & (1 << kind)) != 0 ? _having[kind].Add(page.Number) : _having[kind].Remove(page.Number);
        }
        page.Kinds = kinds;
        page.NextDue = Move(_dues, page.Number, page.NextDue, due);
        page.NextExpiry = Move(_expiries, page.Number, page.NextExpiry, expiry);
    }

    private void Count(in QueueRange range, int sign)
    {
        for (int kinds = range.Kinds; kinds != 0; kinds &= kinds - 1)
        {
            int kind = BitOperations.TrailingZeroCount(kinds);
            _records[kind] += sign * range.Count;
            _ranges[kind] += sign;
            Invariant.Check(_records[kind] >= 0 && _ranges[kind] >= 0, "No count of a queue is negative.", latch);
        }
    }

    /// <summary>See <see cref="All"/>.</summary>
    internal struct Walk(QueuePages pages, RangeKind kind, long first, long end)
    {
        public QueueRange Current { get; private set; } = new(first, 0, RangeState.Finished);

        public readonly Walk GetEnumerator() => this;

        public bool MoveNext()
        {
            QueueRange? next = pages.Find(kind, Current.End, end);
            Current = next ?? Current;
            return next is not null;
        }
    }
}
