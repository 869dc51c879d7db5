using System.Runtime.InteropServices;

namespace StreamHouse.Broker.Queues.State;

/// <summary>
/// The open records of each key, oldest first. Only the oldest is not blocked, and only while no record of its key is held. A scheduled record
/// joins its line behind the records that were sent before its time. Its place is the cursor of that moment times <see cref="Ranks"/>, plus its
/// rank among the records of its key that joined there.
/// </summary>
internal sealed class KeyLines
{
    private const int LineBytes = 104;
    private const int Ranks = 1024;

    private readonly Dictionary<ulong, Line> _lines = [];
    private readonly QueuePages _pages;

    /// <summary>Lines up the open ranges. All must have their hashes.</summary>
    public KeyLines(QueuePages pages)
    {
        _pages = pages;

        // A record joined at a cursor beyond its own offset, so the walk meets it before its place.
        PriorityQueue<QueueRange, (long JoinedAt, long Offset)> joined = new();
        foreach (QueueRange range in pages.All(RangeKind.Open))
        {
            EnterJoined(joined, range.First);
            if (range.JoinedAt != 0)
            {
                joined.Enqueue(range, (range.JoinedAt, range.First));
            }
            else if (range is { HasKey: true, IsScheduled: false })
            {
                pages.Put(Enter(range), isChange: false);
            }
        }
        EnterJoined(joined, long.MaxValue);
        foreach (Line line in _lines.Values)
        {
            Review(line);
        }
    }

    /// <summary>The offsets of the scheduled records that are due, and have not joined yet.</summary>
    public PriorityQueue<long, (long Due, long Offset)> Due { get; } = new();

    public long Bytes => ((long)_lines.Count * LineBytes) + ((long)_pages.RangesOf(RangeKind.Open) * sizeof(long));

    /// <summary>Puts a record at the end of its line. Returns it, blocked unless it is the first.</summary>
    public QueueRange Enter(in QueueRange range)
    {
        ref Line line = ref CollectionsMarshal.GetValueRefOrAddDefault(_lines, range.Key, out bool hasOlder);
        line.Held += range.State == RangeState.Held ? 1 : 0;
        line.LastPlace = range.JoinedAt != 0 ? range.JoinedAt : line.LastPlace;
        if (hasOlder)
        {
            (line.Behind ??= new Queue<long>()).Enqueue(range.First);
        }
        else
        {
            line.Head = range.First;
        }
        return range with { IsBlocked = hasOlder };
    }

    /// <summary>Lines up the records of <see cref="Due"/> whose times are at most this one.</summary>
    public void Join(long time, long cursor)
    {
        while (Due.TryPeek(out long offset, out (long Due, long) next) && next.Due <= time)
        {
            Due.Dequeue();

            // It may have expired meanwhile.
            if (At(offset) is { IsScheduled: true, IsBlocked: true } range)
            {
                long last = _lines.GetValueOrDefault(range.Key).LastPlace;
                long rank = last / Ranks == cursor ? Math.Min((last % Ranks) + 1, Ranks - 1) : 0;
                _pages.Put(Enter(range with { Time = 0, JoinedAt = (cursor * Ranks) + rank }));
            }
        }
    }

    /// <summary>Follows a change that the pages already have.</summary>
    public void OnChanged(in QueueRange before, in QueueRange after)
    {
        ref Line line = ref CollectionsMarshal.GetValueRefOrNullRef(_lines, before.Key);
        line.Held += (after.State == RangeState.Held ? 1 : 0) - (before.State == RangeState.Held ? 1 : 0);

        // A record that ended behind the head is still in the line. After a redrive it is open, but has no key.
        while (At(line.Head)?.Key != before.Key)
        {
            if (line.Behind?.TryDequeue(out line.Head) != true)
            {
                _lines.Remove(before.Key);
                return;
            }
        }
        Review(line);
    }

    private void EnterJoined(PriorityQueue<QueueRange, (long JoinedAt, long Offset)> joined, long offset)
    {
        while (joined.TryPeek(out QueueRange next, out _) && next.JoinedAt / Ranks <= offset)
        {
            _pages.Put(Enter(joined.Dequeue()), isChange: false);
        }
    }

    private QueueRange? At(long offset) => _pages.Find(RangeKind.Open, offset, offset + 1);

    private void Review(in Line line)
    {
        bool isBlocked = line.Held > 0;
        if (At(line.Head) is { State: RangeState.Ready } head && head.IsBlocked != isBlocked)
        {
            _pages.Put(head with { IsBlocked = isBlocked }, isChange: false);
        }
    }

    private struct Line
    {
        public long Head;
        public long LastPlace;
        public int Held;
        public Queue<long>? Behind;
    }
}
