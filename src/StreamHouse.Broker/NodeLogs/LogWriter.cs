using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.NodeLogs;

/// <summary>The only writer of the log. Its loop runs on the device's thread while batches wait, and ends when there are none.</summary>
internal sealed class LogWriter : IAsyncDisposable
{
    private const int HintsMax = 64 * 1024;

    private readonly ILogDevice _device;
    private readonly NodeLogOptions _options;
    private readonly LogSpace _space;
    private readonly LogFileStore _store;
    private readonly Dictionary<long, long> _lastIndexes;
    private readonly TimeProvider _clock;
    private readonly BrokerMetrics _metrics;
    private readonly FramePair _pair;

    // Never disposed, because a wait for idleness can read its token after the writer has closed.
    private readonly CancellationTokenSource _stopping = new();

    private readonly Lock _gate = new();
    private readonly Dictionary<long, long> _hints = [];
    private readonly List<long> _ended = [];
    private int _endedTaken;
    private List<NodeLogEntry> _waiting = [];
    private bool _running;
    private bool _watching;
    private bool _hasUrgentHints;
    private bool _closing;
    private long _frames;
    private long _writeBegan = long.MinValue;
    private Exception? _failure;
    private TaskCompletionSource? _quiet;

    // Only the running loop uses these.
    private List<NodeLogEntry> _taken = [];
    private int _built;
    private int _done;
    private long _durable;
    private bool _unproven;

    public LogWriter(
        ILogDevice device, NodeLogOptions options, LogSpace space, LogFileStore store, Dictionary<long, long> lastIndexes, TimeProvider clock,
        BrokerMetrics metrics)
    {
        _device = device;
        _options = options;
        _space = space;
        _store = store;
        _lastIndexes = lastIndexes;
        _clock = clock;
        _metrics = metrics;
        _pair = new FramePair(device, options.FrameBytesMax, lastIndexes);
        _durable = space.Active.Header.Start + space.Active.Used;
    }

    /// <summary>The latch of the engine.</summary>
    public FailureLatch Latch { get; init; } = new();

    /// <summary>The next file has become the active one.</summary>
    public event Action? RolledOver;

    /// <summary>Space was released after an append had been refused.</summary>
    public event Action? SpaceChanged;

    /// <summary>The log is poisoned.</summary>
    public event Action<Exception>? Failed;

    /// <summary>The log accepts no more batches.</summary>
    public bool IsClosed => IsClosing || Volatile.Read(ref _failure) is not null;

    /// <summary>How long the present write has taken so far. Zero between writes.</summary>
    public TimeSpan WriteDuration => Volatile.Read(ref _writeBegan) is var began and not long.MinValue ? _clock.GetElapsedTime(began) : TimeSpan.Zero;

    /// <summary>Number of batches waiting to be written.</summary>
    public int Queued
    {
        get
        {
            lock (_gate)
            {
                return _waiting.Count;
            }
        }
    }

    public void Append(NodeLogEntry entry)
    {
        entry.Batch.Owner.Retain();
        lock (_gate)
        {
            _waiting.Add(entry);
            _pair.FillNext(_waiting);
            if (_running)
            {
                return;
            }
            _running = true;
        }
        _ = RunAsync(prove: false);
    }

    /// <summary>Remembers that a group is tiered up to an offset. The next frame with free space records it.</summary>
    public void Hint(long group, long endOffset)
    {
        lock (_gate)
        {
            if (_hints.Count < HintsMax)
            {
                _hints[group] = endOffset;
            }
        }
    }

    /// <summary>Writes the hints in an empty frame, as soon as the log is idle.</summary>
    public void WriteHints()
    {
        lock (_gate)
        {
            _hasUrgentHints = true;
            if (_watching || _closing)
            {
                return;
            }
            _watching = true;
        }
        _ = ProveWhenIdleAsync();
    }

    /// <summary>Number of groups that the writer remembers.</summary>
    public int Groups => _lastIndexes.Count;

    /// <summary>Forgets a group of a deleted topic as soon as its last waiting batch is written. No batch of it may follow.</summary>
    public void End(long group)
    {
        lock (_gate)
        {
            _ended.Add(group);
            if (!_running)
            {
                ForgetEnded(_ended.Count);
            }
        }
    }

    /// <summary>Fails all waiting and future batches, but not a write in progress. Keeps the first cause.</summary>
    public void Poison(Exception cause)
    {
        lock (_gate)
        {
            if (_failure is not null)
            {
                return;
            }
            _failure = cause;
        }
        _stopping.Cancel();
        Failed?.Invoke(cause);
    }

    /// <summary>Stops admissions, writes the waiting batches, and proves their sync with a last empty frame.</summary>
    public async ValueTask DisposeAsync()
    {
        Volatile.Write(ref _closing, true);
        _stopping.Cancel();
        long framesBeforeProof = -1;
        while (true)
        {
            Task quiet;
            lock (_gate)
            {
                // Hints can take several frames. A full log takes none.
                bool prove = (_unproven || _hasUrgentHints) && Interlocked.Read(ref _frames) != framesBeforeProof && _failure is null;
                if (!_running && !prove)
                {
                    break;
                }
                _quiet ??= new TaskCompletionSource();
                quiet = _quiet.Task;
                if (!_running)
                {
                    (framesBeforeProof, _running) = (Interlocked.Read(ref _frames), true);
                    _ = RunAsync(prove);
                }
            }
            await quiet;
        }
    }

    private bool IsClosing => Volatile.Read(ref _closing);

    private async Task RunAsync(bool prove)
    {
        try
        {
            await _device.EnterAsync();
            if (prove)
            {
                await ProveAsync();
            }
        }
        catch (Exception e)
        {
            Poison(e);
        }
        while (Take())
        {
            try
            {
                await WriteTakenAsync();
            }
            catch (Exception e)
            {
                Poison(e);
            }
            FailTaken();
        }
    }

    /// <summary>Takes all waiting batches. Returns false if there are none; the loop then ends.</summary>
    private bool Take()
    {
        _taken.Clear();
        _done = 0;
        TaskCompletionSource? quiet;
        bool watch;
        lock (_gate)
        {
            _built = _pair.CloseNext();
            ForgetEnded(_endedTaken);
            if (_waiting.Count > 0)
            {
                (_taken, _waiting) = (_waiting, _taken);
                _endedTaken = _ended.Count;
                return true;
            }
            ForgetEnded(_ended.Count);
            _running = false;
            quiet = _quiet;
            _quiet = null;
            watch = (_unproven || _hasUrgentHints) && !_watching && !_closing && _failure is null;
            _watching |= watch;
        }
        if (watch)
        {
            _ = ProveWhenIdleAsync();
        }
        quiet?.SetResult();
        return false;
    }

    // Forgets the groups that ended first. Their batches must be written.
    private void ForgetEnded(int count)
    {
        Invariant.Check(_gate.IsHeldByCurrentThread, "The lock guards the groups.", Latch);
        for (int i = 0; i < count; i++)
        {
            _lastIndexes.Remove(_ended[i]);
            _space.Forget(_ended[i]);
        }
        _ended.RemoveRange(0, count);
        _endedTaken = 0;
    }

    private async Task WriteTakenAsync()
    {
        while (_done < _taken.Count && Volatile.Read(ref _failure) is null)
        {
            Build();
            LogFileInUse file = _space.Active;
            int offset = file.Used;
            int batches = _built - _done;
            bool refused = _space.Use(_pair.Current.FrameBytes, _taken, _done, batches);
            if (_built == _taken.Count)
            {
                lock (_gate)
                {
                    _pair.OpenNext(file.Room);
                }
            }
            await WriteAsync(file, offset, batches);
            _unproven = true;
            CompleteBuilt();
            _device.NoteCompleted();
            if (refused)
            {
                SpaceChanged?.Invoke();
            }
        }
    }

    private void CompleteBuilt()
    {
        while (_done < _built)
        {
            _taken[_done++].OnDurable();
        }
    }

    private void RollOver()
    {
        bool hasRolled = _space.TryRollOver();
        Invariant.Check(hasRolled, "The node log has a file for the batches that it has admitted.", Latch);
        RolledOver?.Invoke();
    }

    /// <summary>Copies as many batches as fit into the frame and releases their buffers.</summary>
    private void Build()
    {
        if (_built == _done)
        {
            if (LogLayout.FrameBytesAlone(_taken[_done].Batch.Length) > _space.Active.Room)
            {
                RollOver();
            }
            _pair.Current.Start(_taken[_built].Batch.Length);
        }
        _pair.Fill(_taken, ref _built, _space.Active.Room);
        AddHints();
    }

    private void AddHints()
    {
        lock (_gate)
        {
            foreach ((long group, long endOffset) in _hints)
            {
                if (!_pair.Current.TryAddTrimHint(group, endOffset))
                {
                    return;
                }
                _hints.Remove(group);
            }

            // Otherwise each later frame would walk the places of the removed hints.
            _hints.Clear();
            _hasUrgentHints = false;
        }
    }

    private async ValueTask WriteAsync(LogFileInUse file, int offset, int batches)
    {
        ReadOnlyMemory<byte> frame = _pair.Current.Finish(file.Header.FileId, file.Header.Start + offset, _durable);
        Invariant.Check(
            offset % LogLayout.BlockBytes == 0 && file.Header.Start + offset >= _durable, "A write never touches a block with synced data.", Latch);
        Interlocked.Increment(ref _frames);
        long started = _clock.GetTimestamp();
        Volatile.Write(ref _writeBegan, started);
        try
        {
            await file.File.WriteDurablyAsync(offset, frame, CancellationToken.None);
        }
        finally
        {
            Volatile.Write(ref _writeBegan, long.MinValue);
        }
        _durable = file.Header.Start + offset + frame.Length;
        _store.NoteSynced(_durable);
        TimeSpan duration = _clock.GetElapsedTime(started);
        _metrics.NodeLogSynced(duration, frame.Length, batches);
        for (int i = _built - batches; i < _built; i++)
        {
            _taken[i].WriteBeganAt = started;
            _taken[i].Trace?.AddStep(AppendStep.LogSync, duration, frame.Length);
        }
    }

    /// <summary>Writes an empty frame. Its durable position proves that everything before it was synced.</summary>
    private async ValueTask ProveAsync()
    {
        if (_failure is null && ((_space.Active.Used == _space.Active.Header.Length && _space.TryRollOver()) || _space.TryLeaveErased()))
        {
            RolledOver?.Invoke();
        }
        if (_failure is null && _space.TryUseBlock(out int offset))
        {
            _pair.Current.Start(-1);
            AddHints();
            await WriteAsync(_space.Active, offset, batches: 0);
            _unproven = false;
        }
    }

    /// <summary>
    /// Waits until the log has been idle for <see cref="NodeLogOptions.IdleSyncDelay"/>, then writes the proof. Only one such wait runs at a time.
    /// </summary>
    private async Task ProveWhenIdleAsync()
    {
        long frames;
        do
        {
            frames = Interlocked.Read(ref _frames);
            try
            {
                await Task.Delay(_options.IdleSyncDelay, _clock, _stopping.Token);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
        while (!TryStartProof(frames));
        await RunAsync(prove: true);
    }

    private bool TryStartProof(long frames)
    {
        lock (_gate)
        {
            if (_running || _closing || _failure is not null || frames != Interlocked.Read(ref _frames))
            {
                return false;
            }
            _watching = false;
            _running = true;
            return true;
        }
    }

    private void FailTaken()
    {
        while (_done < _taken.Count)
        {
            NodeLogEntry entry = _taken[_done];
            if (_done++ >= _built)
            {
                entry.Batch.Owner.Release();
            }
            try
            {
                entry.OnFailed(_failure!);
            }
            catch (Exception e)
            {
                Poison(e);
            }
        }
    }
}
