using System.Diagnostics.CodeAnalysis;

namespace StreamHouse.Client.Handlers;

/// <summary>Knows which records of a partition are done, for as long as the member owns it. Runners finish them out of order. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Handlers can outlive the partition with its tokens, and the sources have no timers.")]
internal sealed class PartitionProgress(TopicPartition partition)
{
    private readonly Lock _gate = new();
    private readonly HashSet<RecordRun> _open = [];
    private readonly CancellationTokenSource _leaving = new(), _cancelled = new();

    // No record begins at or above the limit.
    private long _limit = long.MaxValue;
    private long _firstDropped = long.MaxValue, _lastBegun = -1;

    public TopicPartition Partition => partition;

    /// <summary>The id of the topic that the handlers were added for.</summary>
    public Guid TopicId { get; init; }

    /// <summary>Null unless the partition has redriven letters.</summary>
    public HandlerSet? RedrivenFor { get; init; }

    /// <summary>Ends the waits between attempts.</summary>
    public CancellationToken Leaving => _leaving.Token;

    /// <summary>The token of the handlers.</summary>
    public CancellationToken Cancelled => _cancelled.Token;

    /// <summary>Why the partition has stopped, or null.</summary>
    public string? Failure { get; private set; }

    /// <summary>Why the consumer cannot read the partition, or null.</summary>
    public string? ReadFailure { get; set; }

    /// <summary>Whether no record is in progress, and none will begin.</summary>
    public bool IsSettled
    {
        get
        {
            lock (_gate)
            {
                return _open.All(run => run.Next is var next && next >= _limit && run.Begun < next);
            }
        }
    }

    /// <summary>Returns the first offset that was handed out and is not done. A commit must not pass it.</summary>
    public long FirstUnfinished()
    {
        lock (_gate)
        {
            return _open.Select(run => run.Next).Append(_firstDropped).Min();
        }
    }

    /// <summary>The job's bytes are valid as long as the run is.</summary>
    public Job JobOf(RecordRun run, int index)
    {
        RecordRun.Entry entry = run[index];
        ConsumedRecord record =
            new(partition.Topic, partition.Partition, entry.Offset, run.KeyOf(entry), run.ValueOf(entry), entry.TimestampMs, entry.Headers);
        return new Job(TopicId, RedrivenFor is { } handlers ? Redrives.Restore(record, handlers.Topic, handlers.Group) : record);
    }

    public void Open(RecordRun run)
    {
        lock (_gate)
        {
            _open.Add(run);
        }
    }

    /// <summary>Ends a run. If it has records left, no later record begins, because that one may have the same key.</summary>
    public void Close(RecordRun run)
    {
        lock (_gate)
        {
            _open.Remove(run);
            _lastBegun = Math.Max(_lastBegun, run.Begun);
            DropFrom(run.Next);
        }
    }

    /// <summary>
    /// Asks to begin a record. The runner announces it before it reads the limit, and <see cref="Leave"/> lowers the limit before it reads the
    /// announcements. So one of them sees the other.
    /// </summary>
    public bool TryBegin(RecordRun run, long offset)
    {
        run.Begin(offset);
        if (offset < Volatile.Read(ref _limit))
        {
            return true;
        }
        lock (_gate)
        {
            return offset < _limit;
        }
    }

    /// <summary>Stops at a record that cannot be handled. The records before it still run.</summary>
    public void Stop(long offset, string cause)
    {
        lock (_gate)
        {
            Failure = Failure is null || offset < _firstDropped ? $"{partition} has stopped at offset {offset}: {cause}" : Failure;
            DropFrom(offset);
        }
    }

    /// <summary>Lets the runners catch up with the one that is furthest, and no more. The commit then covers exactly what was handled.</summary>
    public void Leave()
    {
        lock (_gate)
        {
            long before = Interlocked.Exchange(ref _limit, 0);
            Volatile.Write(ref _limit, Math.Min(before, _open.Select(run => run.Begun).Append(_lastBegun).Max() + 1));
        }
        _ = _leaving.CancelAsync();
    }

    /// <summary>Begins no further record, and cancels those in progress.</summary>
    public void Cancel()
    {
        lock (_gate)
        {
            Interlocked.Exchange(ref _limit, 0);
        }
        // The callbacks of handlers must not run on the caller's thread.
        _ = _leaving.CancelAsync();
        _ = _cancelled.CancelAsync();
    }

    private void DropFrom(long offset)
    {
        _firstDropped = Math.Min(_firstDropped, offset);
        Volatile.Write(ref _limit, Math.Min(_limit, offset));
    }
}
