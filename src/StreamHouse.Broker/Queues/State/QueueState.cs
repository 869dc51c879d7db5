using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;

namespace StreamHouse.Broker.Queues.State;

/// <summary>
/// One partition of a queue: a cursor, and the ranges below it. All other offsets below the cursor are finished. It has no clock, no lock and no
/// I/O. <see cref="Settling"/> applies the workers' acknowledgements.
/// </summary>
internal sealed class QueueState
{
    public const int DeadRangesMax = 100_000;

    private readonly FailureLatch _latch;
    private KeyLines? _keys;
    private long _expired;

    public QueueState(QueueRow row, IReadOnlyList<StoredPage> pages, QueueRules rules, QueueTime now, FailureLatch? latch = null)
    {
        _latch = latch ?? new();
        Pages = new QueuePages(_latch);
        (Cursor, _expired, Rules, Now) = (row.Cursor, row.Counts.Expired, rules, now);
        List<QueueRange> ranges = [];
        foreach (StoredPage page in pages)
        {
            PageFormat.Read(page, now, ranges);
            foreach (QueueRange range in ranges)
            {
                Pages.Add(range, isChange: false);
            }
        }
    }

    public QueuePages Pages { get; }

    public QueueTally Tally { get; init; } = new();

    public QueueRules Rules { get; set; }

    public QueueTime Now { get; private set; }

    public long Cursor { get; private set; }

    /// <summary>Set by each delivery. The writer of the changes clears it.</summary>
    public bool HasDelivered { get; set; }

    public long StartOffset => Pages.Find(RangeKind.Open)?.First ?? Cursor;

    public bool IsOrdered => _keys is not null;

    public long Bytes => Pages.Bytes + (_keys?.Bytes ?? 0);

    /// <summary>How many more records the workers may hold.</summary>
    public long FreeLocks => Rules.HeldMax - Pages.RecordsOf(RangeKind.Held);

    public QueueCounts Counts
    {
        get
        {
            long ready = Pages.RecordsOf(RangeKind.Takeable);
            long held = Pages.RecordsOf(RangeKind.Held);
            long rejected = Pages.RecordsOf(RangeKind.Rejected);
            return new(ready, held, Pages.RecordsOf(RangeKind.Open) - ready - held - rejected, rejected, Pages.RecordsOf(RangeKind.Dead), _expired);
        }
    }

    /// <summary>Ends locks, and makes waiting records due.</summary>
    public void Advance(QueueTime now)
    {
        Now = now;
        while (Pages.FindExpired(now.Monotonic) is { } range)
        {
            Tally.Add(QueueEvent.Abandoned, range.Count);
            Release(range, Rules.BackoffAfter(range.Deliveries) - (now.Monotonic - range.Time));
        }
        Pages.MarkDue(now.Wall);
    }

    /// <summary>Makes the scheduled records due. Without schedules, retention would not wait for them.</summary>
    public void EndSchedules()
    {
        foreach (QueueRange range in Pages.All(RangeKind.Open))
        {
            if (range is { State: RangeState.Ready, Deliveries: 0, Time: not 0 })
            {
                Pages.Put(range with { Time = 0 }, isChange: false);
            }
        }
    }

    /// <summary>Switches key order. Returns false while open ranges lack their hashes.</summary>
    public bool TryOrder(bool isOrdered)
    {
        if (isOrdered && _keys is null && Pages.RecordsOf(RangeKind.Unhashed) == 0)
        {
            _keys = new KeyLines(Pages);
        }
        else if (!isOrdered && _keys is not null)
        {
            _keys = null;
            foreach (QueueRange range in Pages.All(RangeKind.Open))
            {
                Pages.Put(range with { IsBlocked = false }, isChange: false);
            }
        }
        return IsOrdered == isOrdered;
    }

    /// <summary>Gives the open offsets in a span their key, unless they have one.</summary>
    public void SetKey(long first, long end, ulong key)
    {
        foreach (QueueRange range in Pages.All(RangeKind.Unhashed, first, end))
        {
            Pages.Put(range with { Key = key });
        }
    }

    /// <summary>Moves the cursor over records, which become ready at a time, or are rejected for a cause.</summary>
    public void Admit(long end, ulong key = QueueRange.UnknownKey, long due = 0, RejectCause? cause = null)
    {
        Invariant.Check(_keys is null || key != QueueRange.UnknownKey, "An ordered queue knows the keys of its open records.", _latch);
        while (Cursor < end)
        {
            int count = (int)Math.Min(end - Cursor, QueuePage.Offsets - (Cursor % QueuePage.Offsets));
            QueueRange range = new(Cursor, count, RangeState.Ready) { Key = key, Time = due > Now.Wall ? due : 0 };
            range = _keys is not null && range.HasKey ? _keys.Enter(range) : range;
            Pages.Add(range);
            Cursor = range.End;
            if (cause is { } rejection)
            {
                Reject(range, rejection);
            }
        }
    }

    /// <summary>Finishes offsets that have no record to deliver, unless a worker holds them.</summary>
    public void Skip(long first, long end)
    {
        FinishUnheld(first, end);
        Cursor = Cursor >= first ? Math.Max(Cursor, end) : Cursor;
    }

    /// <summary>Gives a takeable range to a worker, and counts the delivery.</summary>
    public TakenRange Hold(in QueueRange range, long holder, int lockMs)
    {
        Invariant.Check(range.Deliveries < Rules.DeliveryLimit, "No count passes the limit.", _latch);
        QueueRange held = range.As(RangeState.Held) with { Deliveries = (byte)(range.Deliveries + 1), Holder = holder, LockMs = lockMs };
        Change(range, held with { Time = Now.Monotonic + lockMs });
        Tally.Add(QueueEvent.Delivered, range.Count);
        HasDelivered = true;
        return new TakenRange(held.First, held.End - 1, held.Deliveries);
    }

    public void Renew(in QueueRange range, int lockMs) => Pages.Put(range with { LockMs = lockMs, Time = Now.Monotonic + lockMs });

    public void Finish(in QueueRange range) => Change(range, range.As(RangeState.Finished));

    /// <summary>Makes a held range ready after a wait, or rejects it at the delivery limit.</summary>
    public void Release(in QueueRange range, long waitMs)
    {
        if (range.Deliveries >= Rules.DeliveryLimit)
        {
            Reject(range, RejectCause.DeliveryLimit);
        }
        else
        {
            Change(range, range.As(RangeState.Ready) with { Time = waitMs > 0 ? Now.Wall + waitMs : 0 });
        }
    }

    public void Reject(in QueueRange range, RejectCause cause)
    {
        Tally.Add(QueueEvent.Rejected, range.Count);
        Change(range, Rules.DeadLetters.Length == 0 ? range.As(RangeState.Dead) : range.As(RangeState.Rejected) with { Cause = cause });
    }

    /// <summary>Makes rejected records dead. Their letters are durable, or the group wants none.</summary>
    public void Bury(long first, long end)
    {
        foreach (QueueRange range in Pages.All(RangeKind.Rejected, first, end))
        {
            Change(range, range.As(RangeState.Dead));
        }
    }

    /// <summary>Makes dead records ready, without a count and outside key order. Returns their number.</summary>
    public long Redrive(long first, long end)
    {
        long records = 0;
        foreach (QueueRange range in Pages.All(RangeKind.Dead, first, end))
        {
            Pages.Put(range.As(RangeState.Ready));
            records += range.Count;
        }
        return records;
    }

    /// <summary>Counts the open records below the log's start as expired. A worker can still finish those that it holds.</summary>
    public void ExpireBelow(long logStart)
    {
        long records = FinishUnheld(0, logStart) + Math.Max(0, logStart - Cursor);
        FinishAll(RangeKind.Dead, 0, logStart);
        if (records > 0)
        {
            Cursor = Math.Max(Cursor, logStart);
            _expired += records;
            Tally.Add(QueueEvent.Expired, records);
        }
    }

    /// <summary>Forgets the offsets from an end on, because the log will use them for other records.</summary>
    public void Cut(long end)
    {
        FinishAll(RangeKind.Open, end, Cursor);
        FinishAll(RangeKind.Dead, end, Cursor);
        Pages.TidyChanged();
        Cursor = Math.Min(Cursor, end);
    }

    /// <summary>Encodes the pages that have changed since the last call. It first forgets the oldest dead ranges beyond the limits.</summary>
    public StoredPage[] TakeChanges(long deadBytesMax = long.MaxValue)
    {
        if (Pages.RangesOf(RangeKind.Dead) > DeadRangesMax || Pages.DeadBytes > deadBytesMax)
        {
            Pages.TidyChanged();
            double kept = Math.Min(DeadRangesMax, Pages.RangesOf(RangeKind.Dead) * (double)deadBytesMax / Math.Max(1, Pages.DeadBytes));
            for (QueuePages.Walk oldest = Pages.All(RangeKind.Dead); Pages.RangesOf(RangeKind.Dead) > kept && oldest.MoveNext();)
            {
                Finish(oldest.Current);
            }
        }
        return Pages.TakeChanges();
    }

    private void FinishAll(RangeKind kind, long first, long end)
    {
        foreach (QueueRange range in Pages.All(kind, first, end))
        {
            Finish(range);
        }
    }

    private long FinishUnheld(long first, long end)
    {
        long records = 0;
        foreach (QueueRange range in Pages.All(RangeKind.Open, first, end))
        {
            if (range.State != RangeState.Held)
            {
                Finish(range);
                records += range.Count;
            }
        }
        return records;
    }

    private void Change(in QueueRange before, in QueueRange after)
    {
        Pages.Put(after);
        if (before.HasKey)
        {
            _keys?.OnChanged(before, after);
        }
    }
}
