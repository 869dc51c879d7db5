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
    /// <summary>A trim of offsets that no take has reached gives letters to at most this many. Otherwise it would stop the queue for hours.</summary>
    public const int TrimmedLettersMax = 100_000;

    /// <summary>How often <see cref="Abandon"/> may return a last delivery. A record that crashes its workers must die in the end.</summary>
    public const int CrashesMax = 5;

    private readonly FailureLatch _latch;
    private KeyLines? _keys;

    public QueueState(QueueRow row, IReadOnlyList<StoredPage> pages, QueueRules rules, QueueTime now, FailureLatch? latch = null)
    {
        _latch = latch ?? new();
        Pages = new QueuePages(_latch);
        (Cursor, Rules, Now) = (row.Cursor, rules, now);
        List<QueueRange> ranges = [];
        foreach (StoredPage page in pages)
        {
            PageFormat.Read(page, now, ranges);
            foreach (QueueRange range in ranges)
            {
                Pages.Add(range, isChange: false);
            }
        }
        Dead = new DeadRecords(Pages, row.Counts);
    }

    public QueuePages Pages { get; }

    public DeadRecords Dead { get; }

    public QueueTally Tally { get; init; } = new();

    public QueueRules Rules { get; set; }

    public QueueTime Now { get; private set; }

    public long Cursor { get; private set; }

    /// <summary>How far the cursor can move now. Before that offset, it may still meet records that come before a due one of their key.</summary>
    public long ReachableEnd { get; set; }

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
            return new(ready, held, Pages.RecordsOf(RangeKind.Open) - ready - held - rejected, rejected, Dead.Failed, Dead.Expired);
        }
    }

    /// <summary>Ends locks, and makes waiting records due.</summary>
    public void Advance(QueueTime now)
    {
        Now = now;
        while (Pages.FindExpired(now.Monotonic) is { } range)
        {
            Tally.Add(QueueEvent.Abandoned, range.Count);
            Abandon(range, Rules.BackoffAfter(range.Deliveries) - (now.Monotonic - range.Time));
        }
        JoinDue();
    }

    /// <summary>
    /// Makes waiting records due. With key order, a scheduled one first waits for the records that were sent before its time. Otherwise a timeout
    /// would overtake its payment whenever the workers are behind.
    /// </summary>
    /// <param name="nextSentAt">The timestamp of the record at the cursor, if it is known.</param>
    public void JoinDue(long nextSentAt = long.MinValue)
    {
        Pages.MarkDue(Now.Wall, _keys?.Due);
        _keys?.Join(Cursor >= ReachableEnd ? long.MaxValue : nextSentAt, Cursor);
    }

    /// <summary>Makes the scheduled records due. Without schedules, retention would not wait for them.</summary>
    public void EndSchedules()
    {
        foreach (QueueRange range in Pages.All(RangeKind.Open))
        {
            if (range.IsScheduled)
            {
                // The next advance makes it due, and lines it up.
                Pages.Put(range with { Time = 1 }, isChange: false);
            }
        }
    }

    /// <summary>Makes the records ready that their holders cannot acknowledge at a new leader. With key order they wait for their locks.</summary>
    public void FollowLeader()
    {
        foreach (QueueRange range in Pages.All(RangeKind.Held))
        {
            if (range.EndsWithLeader && !Rules.IsOrdered)
            {
                // The record has not failed, so it does not die of this.
                Return(range, Math.Min(range.Deliveries, Rules.DeliveryLimit - 1));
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
    /// <remarks>With key order, a time that has passed still decides the record's place, unless it is at most <paramref name="sentAt"/>.</remarks>
    public void Admit(long end, ulong key = QueueRange.UnknownKey, long due = 0, RejectCause? cause = null, long sentAt = long.MaxValue)
    {
        bool waits = due > Now.Wall || (due > sentAt && _keys is not null && key > QueueRange.NoKey);
        Invariant.Check(_keys is null || key != QueueRange.UnknownKey, "An ordered queue knows the keys of its open records.", _latch);
        while (Cursor < end)
        {
            int count = (int)Math.Min(end - Cursor, QueuePage.Offsets - (Cursor % QueuePage.Offsets));
            QueueRange range = new(Cursor, count, RangeState.Ready) { Key = key, Time = waits ? due : 0 };
            range = _keys is not null && range is { HasKey: true, IsScheduled: false } ? _keys.Enter(range) : range;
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
        foreach (QueueRange range in Pages.All(RangeKind.Open, first, end))
        {
            if (range.State != RangeState.Held)
            {
                Finish(range);
            }
        }
        Cursor = Cursor >= first ? Math.Max(Cursor, end) : Cursor;
    }

    /// <summary>Gives a takeable range to a worker, and counts the delivery.</summary>
    public TakenRange Hold(in QueueRange range, long holder, int lockMs, bool endsWithLeader = false, bool fetchesAhead = false)
    {
        Invariant.Check(range is { State: RangeState.Ready, Time: 0, IsBlocked: false }, "A worker gets only records that are due and free.", _latch);
        Invariant.Check(range.End <= Cursor, "A worker gets only records that the cursor has passed.", _latch);
        Invariant.Check(range.Deliveries < Rules.DeliveryLimit, "No count passes the limit.", _latch);
        QueueRange held = range.As(RangeState.Held) with { Deliveries = (byte)(range.Deliveries + 1), Holder = holder, LockMs = lockMs };
        Change(range, held with { Time = Now.Monotonic + lockMs, EndsWithLeader = endsWithLeader, IsFetchedAhead = fetchesAhead });
        Tally.Add(QueueEvent.Delivered, range.Count);
        HasDelivered = true;
        return new TakenRange(held.First, held.End - 1, held.Deliveries);
    }

    public void Renew(in QueueRange range, int lockMs)
    {
        CheckHeld(range);
        Pages.Put(range with { LockMs = lockMs, Time = Now.Monotonic + lockMs });
    }

    public void Finish(in QueueRange range) => Change(range, range.As(RangeState.Finished));

    /// <summary>Makes a held range ready after a wait, or rejects it at the delivery limit.</summary>
    public void Release(in QueueRange range, long waitMs)
    {
        CheckHeld(range);
        if (range.Deliveries >= Rules.DeliveryLimit)
        {
            Reject(range, RejectCause.DeliveryLimit);
        }
        else
        {
            Change(range, range.As(RangeState.Ready) with { Time = waitMs > 0 ? Now.Wall + waitMs : 0 });
        }
    }

    /// <summary>
    /// Like <see cref="Release"/> for a holder that has given no verdict. One that fetches ahead may have died of a record that only another
    /// leader knows, so it gives back a last delivery.
    /// </summary>
    public void Abandon(in QueueRange range, long waitMs)
    {
        if (range.IsFetchedAhead && range.Deliveries >= Rules.DeliveryLimit && range.Crashes < CrashesMax)
        {
            Return(range with { Crashes = (byte)(range.Crashes + 1) }, Rules.DeliveryLimit - 1);
        }
        else
        {
            Release(range, waitMs);
        }
    }

    /// <summary>Makes a held range ready at once, with this count of deliveries.</summary>
    public void Return(in QueueRange range, int deliveries)
    {
        CheckHeld(range);
        Change(range, range.As(RangeState.Ready) with { Deliveries = (byte)deliveries });
    }

    /// <summary>Makes a held range ready after a wait, and gives back its delivery. The first one stays, or the wait would pass for a schedule.</summary>
    public void Defer(in QueueRange range, long waitMs)
    {
        CheckHeld(range);
        Change(range, range.As(RangeState.Ready) with { Deliveries = (byte)Math.Max(1, range.Deliveries - 1), Time = Now.Wall + waitMs });
    }

    public void Reject(in QueueRange range, RejectCause cause)
    {
        Invariant.Check(range.State is RangeState.Ready or RangeState.Held, "Only a ready or a held record is rejected.", _latch);
        Tally.Add(cause == RejectCause.Expired ? QueueEvent.Expired : QueueEvent.Rejected, range.Count);

        // A scheduled record is in no line, and must not enter one at the next load.
        QueueRange rejected = range.As(RangeState.Rejected) with { Cause = cause, Key = range.IsScheduled ? QueueRange.NoKey : range.Key };
        Change(range, Rules.DeadLetters.Length == 0 ? rejected.As(RangeState.Dead) : rejected);
    }

    /// <summary>Lets the redriven records below an offset wait.</summary>
    public void Postpone(long end, long waitMs)
    {
        foreach (QueueRange range in Pages.All(RangeKind.Takeable, 0, end))
        {
            if (range.IsRedriven)
            {
                Pages.Put(range with { Time = Now.Wall + waitMs }, isChange: false);
            }
        }
    }

    /// <summary>Makes rejected records dead. Their letters are durable, or the group wants none.</summary>
    public void Bury(long first, long end)
    {
        foreach (QueueRange range in Pages.All(RangeKind.Rejected, first, end))
        {
            Change(range, range.As(RangeState.Dead) with { HasLetter = range.HasLetter || Rules.DeadLetters.Length > 0 });
        }
    }

    /// <summary>Lists the dead and the redriven ranges between two offsets that may have no letter.</summary>
    public List<QueueRange> ListUnlettered(long first, long end)
    {
        List<QueueRange> ranges = [];
        foreach (RangeKind kind in (ReadOnlySpan<RangeKind>)[RangeKind.Dead, RangeKind.Open])
        {
            foreach (QueueRange range in Pages.All(kind, first, end))
            {
                if (!range.HasLetter && (range.IsRedriven || !range.IsOpen))
                {
                    ranges.Add(range);
                }
            }
        }
        return ranges;
    }

    /// <summary>Notes that a dead or redriven record has a letter, or rejects it so that it gets one. A held one stays held.</summary>
    public void EnsureLetter(long offset, bool hasLetter)
    {
        foreach (QueueRange range in ListUnlettered(offset, offset + 1))
        {
            if (hasLetter)
            {
                Pages.Put(range with { HasLetter = true });
            }
            else if (range.State == RangeState.Dead)
            {
                Pages.Put(range.As(RangeState.Rejected) with { Cause = range.Cause == RejectCause.Expired ? range.Cause : RejectCause.DiedEarlier });
            }
            else if (range.State == RangeState.Ready)
            {
                Reject(range, RejectCause.Expired);
            }
        }
    }

    /// <summary>Lets the ready records below an offset expire. A worker can still finish those that it holds.</summary>
    /// <param name="end">The offset.</param>
    /// <param name="getsLetters">Otherwise the records are only counted.</param>
    public void ExpireReady(long end, bool getsLetters)
    {
        foreach (QueueRange range in Pages.All(RangeKind.Expirable, 0, end))
        {
            if (getsLetters)
            {
                Reject(range, RejectCause.Expired);
            }
            else
            {
                Finish(range);
                CountExpired(range.Count);
            }
        }
    }

    /// <summary>Like <see cref="ExpireReady"/> for records that the log has lost. The cursor moves to the log's start.</summary>
    public void ExpireBelow(long logStart, bool getsLetters)
    {
        ExpireReady(logStart, getsLetters);
        if (Cursor < logStart)
        {
            long firstWithLetter = getsLetters ? Math.Max(Cursor, logStart - TrimmedLettersMax) : logStart;
            CountExpired(firstWithLetter - Cursor);
            Cursor = firstWithLetter;
            Admit(logStart, QueueRange.NoKey, cause: RejectCause.Expired);
        }
    }

    /// <summary>Forgets the offsets from an end on, because the log will use them for other records.</summary>
    public void Cut(long end)
    {
        // A promotion lowers a row without its pages.
        Cursor = Math.Min(Cursor, end);
        FinishAll(RangeKind.Open, Cursor, long.MaxValue);
        FinishAll(RangeKind.Dead, Cursor, long.MaxValue);
        Pages.TidyChanged();
    }

    /// <summary>Encodes the pages that have changed since the last call. See <see cref="PageFormat.Write"/>.</summary>
    public StoredPage[] TakeChanges(QueueTime? now, long deadBytesMax = long.MaxValue)
    {
        Dead.Limit(deadBytesMax);
        return Pages.TakeChanges(now);
    }

    private void CheckHeld(in QueueRange range) =>
        Invariant.Check(range.State == RangeState.Held, "Only a held record has a lock that can be renewed or ended.", _latch);

    private void CountExpired(long records)
    {
        Dead.CountExpired(records);
        Tally.Add(QueueEvent.Expired, records);
    }

    private void FinishAll(RangeKind kind, long first, long end)
    {
        foreach (QueueRange range in Pages.All(kind, first, end))
        {
            Finish(range);
        }
    }

    private void Change(in QueueRange before, in QueueRange after)
    {
        Pages.Put(after);
        if (before is { HasKey: true, IsScheduled: false })
        {
            _keys?.OnChanged(before, after);
        }
    }
}
