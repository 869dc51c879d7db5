using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>
/// One partition of a queue at its leader: the state, its lock, and its way to the metadata. After a failed write it is closed, and the next
/// request loads another. Tasks of commits return their failure, or null.
/// </summary>
internal sealed partial class QueuePartition
{
    public static readonly Task<BrokerException?> Unchanged = Task.FromResult<BrokerException?>(null);

    private const int SmallBytesMax = 128 << 10;

    private readonly Lock _lock = new();
    private readonly QueueServices _services;
    private readonly QueueCommitter _committer;
    private QueueRow _stored;
    private TaskCompletionSource<BrokerException?>? _nextCommit;
    private TaskCompletionSource<BrokerException?>? _commitInFlight;
    private Task<BrokerException?> _confirmation = Unchanged;
    private bool _isEnlisted;
    private bool _mustWrite;
    private bool _wasFull;
    private bool _isCopied;
    private bool _hadSchedules = true;
    private long _resets;
    private long _countedBytes;
    private long _countedDeadBytes;
    private long _visibleEnd;
    private long _cursorMin;
    private volatile bool _isClosed;

    public QueuePartition(
        string group, PartitionWriter writer, QueueRow row, QueueState state, long resets, QueueServices services, QueueCommitter committer)
    {
        (Group, Writer, _stored, State, _resets, _services, _committer) = (group, writer, row, state, resets, services, committer);
        _isCopied = row.IsCopied;

        // The load may have cut the state below the row's cursor.
        _cursorMin = state.Cursor;
        _timer = services.Clock.CreateTimer(static q => ((QueuePartition)q!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public string Group { get; }

    public PartitionWriter Writer { get; }

    /// <summary>Use it only within <see cref="Enter"/>.</summary>
    public QueueState State { get; }

    /// <summary>Lets one take read at a time. Otherwise several would read the same records, and only one could take them.</summary>
    public AsyncGate Takes { get; } = new(1);

    /// <summary>Is called when a commit has stored rejected records.</summary>
    public required Action<QueuePartition> HasRejected { get; init; }

    /// <summary>Whether the ancestors of a split's child may still have open records from before the split.</summary>
    public bool WaitsForAncestors { get; set; }

    /// <summary>The size of a recent record, by which takes size their reads.</summary>
    public int RecordBytes { get; set; } = 128;

    /// <summary>The rest of a sweep over due records, which the next take continues. <see cref="Takes"/> guards it.</summary>
    public (long First, long End) Sweep { get; set; }

    /// <summary>Where the letters of redriven records are, if the log has lost those. Null for one without a copy. It is only replaced.</summary>
    public IReadOnlyDictionary<long, LetterPlace?>? Letters { get; set; }

    /// <summary>Whether expired records get letters. A queue that follows a mirror's source leaves that to the source.</summary>
    public bool WritesExpired => State.Rules.DeadLetters.Length > 0 && !(_isCopied && Writer.Gate.IsCopying);

    /// <summary>Whether its letters have failed several times in a row.</summary>
    public bool AreLettersStuck { get; set; }

    /// <summary>Takes stay below this offset. Read it after <see cref="Refresh"/>.</summary>
    public long VisibleEnd => _visibleEnd;

    /// <summary>The version of the row that it knows. Read it only within <see cref="Enter"/>.</summary>
    public long Version => _stored.Version;

    public bool IsClosed => _isClosed;

    /// <summary>Whether even a walk over all ranges is short. This is an estimate, which needs no lock.</summary>
    public bool IsSmall => State.Bytes <= SmallBytesMax;

    /// <summary>Whether the cursor must stop. Read it only within <see cref="Enter"/>.</summary>
    public bool IsFull => _services.IsFull(State, _countedBytes);

    private FailureLatch Latch => _services.Loops.Latch;

    /// <summary>The failure of changes that were certainly not stored.</summary>
    public static BrokerException Superseded() => new(BrokerErrorCode.NotLeader, "The queue has moved, or is being loaded again. Retry.");

    /// <summary>Locks the state. Changes of a closed partition are harmless, because their commit fails.</summary>
    public Lock.Scope Enter() => _lock.EnterScope();

    /// <summary>Brings the state up to the clock, the settings and the log. Call it within <see cref="Enter"/>.</summary>
    public void Refresh()
    {
        Invariant.Check(_lock.IsHeldByCurrentThread, "A queue's state is refreshed only under its lock.", Latch);
        PartitionStatus log = Writer.Describe();
        State.Rules = _services.RulesOf(Group, State.Rules);
        if (_hadSchedules && State.Rules.DelayMaxMs == 0)
        {
            State.EndSchedules();
        }
        _hadSchedules = State.Rules.DelayMaxMs > 0;
        _visibleEnd = State.Rules.Isolation == IsolationLevel.ReadCommitted ? log.LastStableOffset : log.HighWatermark;
        State.ReachableEnd = State.IsOrdered && IsFull ? 0 : _visibleEnd;
        State.Advance(_services.Now);
        State.ExpireBelow(log.LogStartOffset, WritesExpired);
    }

    /// <summary>Whether records between two offsets wait for letters that should be stored soon.</summary>
    public bool ExpectsLetters(long first, long end)
    {
        using (Enter())
        {
            return !IsClosed && !AreLettersStuck && State.Pages.Find(RangeKind.Rejected, first, end) is not null;
        }
    }

    /// <summary>Returns the next records that a take should read, from an offset on. Call it after <see cref="Refresh"/>.</summary>
    public (long Offset, int Count)? FindWanted(long from) =>
        State.FreeLocks <= 0 || (WaitsForAncestors && State.Rules.IsOrdered) ? null
        : State.Pages.Find(RangeKind.Takeable, from, _visibleEnd) is { } due ? (due.First, due.Count)
        : State.Cursor >= from && State.Cursor < _visibleEnd && !IsFull ? (State.Cursor, int.MaxValue)
        : null;

    /// <summary>Whether records are due between two offsets, even if no lock is free. Call it after <see cref="Refresh"/>.</summary>
    public bool HasDue(long first, long end) => State.Pages.Find(RangeKind.Takeable, first, Math.Min(end, _visibleEnd)) is not null;

    /// <summary>Returns the commit of the present state, which <see cref="Flush"/> starts. Call it within <see cref="Enter"/>.</summary>
    public Task<BrokerException?> Commit()
    {
        Invariant.Check(_lock.IsHeldByCurrentThread, "A change joins a commit only under its queue's lock.", Latch);
        if (_isClosed)
        {
            return Task.FromResult<BrokerException?>(Superseded());
        }
        if (_mustWrite || State.Pages.HasChanged || State.Cursor != _stored.Cursor)
        {
            _nextCommit ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        return (_nextCommit ?? _commitInFlight)?.Task ?? Unchanged;
    }

    /// <summary>Like <see cref="Commit"/>, but it writes even without a change. Otherwise a deposed leader would respond from an old state.</summary>
    public Task<BrokerException?> CommitAnyway()
    {
        _mustWrite = true;
        return Commit();
    }

    /// <summary>Starts the commit of all changes, and wakes a receiver if there are records. Returns that commit.</summary>
    public Task<BrokerException?> Flush()
    {
        Task<BrokerException?> commit = Enlist();
        _committer.Start();
        return commit;
    }

    /// <summary>Like <see cref="Flush"/>, but the caller starts the committer, so that several partitions share a transaction.</summary>
    public Task<BrokerException?> Enlist()
    {
        lock (_lock)
        {
            Task<BrokerException?> commit = Commit();
            if (!_isClosed)
            {
                CountBytes();
                Rouse();
            }
            if (_nextCommit is not null && !_isEnlisted)
            {
                _isEnlisted = true;
                _committer.Add(this);
            }
            return commit;
        }
    }

    public (BrokerErrorCode Error, Task<BrokerException?> Commit) Settle(Settlement settlement)
    {
        lock (_lock)
        {
            Refresh();
            return (State.Settle(settlement), settlement.Acknowledgements.Count > 0 ? CommitAnyway() : Commit());
        }
    }

    /// <summary>Whether the partition is open, and <see cref="ConfirmAsync"/> would have nothing to wait for.</summary>
    public bool IsConfirmed(long resets) => resets <= Volatile.Read(ref _resets) && _confirmation.IsCompleted && !_isClosed;

    /// <summary>After any queue was reset or deleted, a write finds out whether it was this one. Returns that write.</summary>
    public Task<BrokerException?> ConfirmAsync(long resets)
    {
        lock (_lock)
        {
            if (resets <= _resets)
            {
                return _confirmation;
            }
            _confirmation = CommitAnyway();
            Volatile.Write(ref _resets, resets);
        }
        return Flush();
    }

    /// <summary>Stores what has changed without a request, also if only the counts have.</summary>
    public void Tend()
    {
        lock (_lock)
        {
            Refresh();
            _mustWrite |= State.Counts != _stored.Counts || IsFull != _stored.IsFull || _countedDeadBytes > _services.DeadBytesMax;

            if (State.StartOffset >= Writer.Describe().LogStartOffset)
            {
                Letters = null;
            }

            // A promotion may have lowered the row.
            _mustWrite |= State.Cursor > Writer.Describe().HighWatermark && !Writer.Gate.IsCopying;
        }
        _ = Flush();
    }

    /// <summary>Gives the committer the changes. Null if the partition is closed.</summary>
    public QueueWrite? BeginWrite()
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                return null;
            }
            Invariant.Check(_isEnlisted && _nextCommit is not null, "Only a partition with a waiting commit is written.", Latch);
            Invariant.Check(_commitInFlight is null, "A partition of a queue has one write in flight.", Latch);
            Invariant.Check(State.Cursor >= _cursorMin, "The cursor of a loaded queue never goes back.", Latch);
            _cursorMin = State.Cursor;
            (_commitInFlight, _nextCommit) = (_nextCommit, null);
            _isEnlisted = false;
            _mustWrite = false;
            StoredPage[] pages = State.TakeChanges(_services.StoreTime, _services.DeadBytesMax);
            CountBytes();
            _stored = new(_stored.Group, _stored.Partition, _stored.Version, Writer.Epoch, State.Cursor, State.StartOffset, State.Counts, IsFull)
            {
                IsCopied = !State.HasDelivered,
            };
            Invariant.Check(_stored.StartOffset <= _stored.Cursor, "A queue's start is not beyond its cursor.", Latch);
            _isCopied &= !State.HasDelivered;
            State.HasDelivered = false;
            if (_stored.IsFull && !_wasFull)
            {
                _wasFull = true;
                Log.QueueFull(_services.Logger, GroupName.Shorten(Group), Writer.Name);
            }
            return new QueueWrite(_stored, pages);
        }
    }

    public void EndWrite(BrokerException? failure)
    {
        bool hasRejected;
        lock (_lock)
        {
            Invariant.Check(_commitInFlight is not null, "Each write of a queue ends once, after it has begun.", Latch);
            if (failure is not null)
            {
                Close();
            }
            _stored = _stored with { Version = _stored.Version + 1 };
            _commitInFlight.SetResult(failure);
            _commitInFlight = null;
            hasRejected = !_isClosed && _stored.Counts.Rejected > 0;
        }
        if (hasRejected)
        {
            HasRejected(this);
        }
    }

    /// <summary>Fails the changes that were not sent, and wakes all receivers.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            _nextCommit?.SetResult(Superseded());
            _nextCommit = null;
            CountBytes();
            _timer.Dispose();
            _appends?.Wake();
            WakeAll();
        }
    }

    private void CountBytes()
    {
        (long bytes, long dead) = _isClosed ? (0, 0) : (State.Bytes, State.Pages.DeadBytes);
        _services.CountDeadBytes(_countedDeadBytes, dead);
        _services.CountBytes(bytes - _countedBytes);
        (_countedBytes, _countedDeadBytes) = (bytes, dead);
    }
}
