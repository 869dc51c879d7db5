using System.Runtime.InteropServices;
using StreamHouse.Raft.Hosting.Loops;
using StreamHouse.Raft.Logs;

namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>A callback for the moment when queued records are durable.</summary>
internal interface IWriteWaiter
{
    /// <summary>Runs on the writer's thread, in the order of the writes.</summary>
    void OnDurable();
}

/// <summary>The only writer of the log. Records that arrive during a sync form the next write, so no record waits for a timer.</summary>
internal sealed class LogWriter
{
    /// <summary>A write takes no further batches beyond this size.</summary>
    private const long WriteBytesMax = 64 << 20;

    private readonly IRaftLog _log;
    private readonly Action<Exception> _fail;
    private readonly TimeProvider _clock;
    private readonly IHostLoop _loop;
    private readonly List<LogRecord> _records = [];
    private readonly List<IWriteWaiter> _waiters = [];
    private readonly Queue<(List<LogRecord> Records, long Bytes, IWriteWaiter Waiter)> _queue = [];
    private ITimer? _timer;
    private long _queuedBytes;
    private long _writeBegan;
    private bool _hasFailed;

    /// <param name="fail">Called for the first failed write. The writer stops then, and calls no further waiter.</param>
    public LogWriter(IRaftLog log, IHostLoops loops, Action<Exception> fail)
    {
        (_log, _clock, _fail) = (log, loops.Clock, fail);
        _loop = loops.CreateLoop(HostLoopKind.Log, WriteNext);
    }

    /// <summary>How long the present write has taken so far. Zero between writes.</summary>
    public TimeSpan WriteDuration => Volatile.Read(ref _writeBegan) is var began and not 0 ? _clock.GetElapsedTime(began) : TimeSpan.Zero;

    /// <summary>The size of the records that wait behind the present write.</summary>
    public long QueuedBytes => Volatile.Read(ref _queuedBytes);

    public void Start()
    {
        // A loop that waits with a timeout wakes more slowly for each write.
        _timer = _log.TidyInterval is { } interval ? _clock.CreateTimer(_ => _loop.Wake(), null, interval, interval) : null;
        _loop.Start();
    }

    /// <summary>Queues records. The caller must not change the list until the waiter is called.</summary>
    public void Write(List<LogRecord> records, IWriteWaiter waiter)
    {
        long bytes = 0;
        foreach (ref LogRecord record in CollectionsMarshal.AsSpan(records))
        {
            bytes += RecordFormat.SizeOf(record);
        }
        lock (_queue)
        {
            _queue.Enqueue((records, bytes, waiter));
            _queuedBytes += bytes;
        }
        _loop.Wake();
    }

    /// <summary>Queues one record. The task never completes if the write fails.</summary>
    public Task WriteAsync(LogRecord record)
    {
        Completion completion = new();
        Write([record], completion);
        return completion.Task;
    }

    /// <summary>Waits for the present write, and drops the queued ones.</summary>
    public void Stop()
    {
        _timer?.Dispose();
        _loop.Stop();
    }

    private TimeSpan WriteNext()
    {
        if (_hasFailed)
        {
            return Timeout.InfiniteTimeSpan;
        }
        try
        {
            bool hasMore = Take();
            if (_records.Count > 0)
            {
                Volatile.Write(ref _writeBegan, _clock.GetTimestamp());
                _log.Write(CollectionsMarshal.AsSpan(_records));
                Volatile.Write(ref _writeBegan, 0);
            }
            _waiters.ForEach(static waiter => waiter.OnDurable());
            _records.Clear();
            _waiters.Clear();
            return _log.Tidy() || hasMore ? TimeSpan.Zero : Timeout.InfiniteTimeSpan;
        }
        catch (Exception e)
        {
            _hasFailed = true;
            _fail(e);
            return Timeout.InfiniteTimeSpan;
        }
    }

    /// <summary>Returns whether further batches wait.</summary>
    private bool Take()
    {
        lock (_queue)
        {
            Invariant.Check(_records.Count == 0 && _waiters.Count == 0, "A write begins after the one before has completed its waiters.");
            for (long bytes = 0; bytes < WriteBytesMax && _queue.TryDequeue(out (List<LogRecord> Records, long Bytes, IWriteWaiter Waiter) next);)
            {
                bytes += next.Bytes;
                _queuedBytes -= next.Bytes;
                _records.AddRange(next.Records);
                _waiters.Add(next.Waiter);
            }
            Invariant.Check(_queue.Count > 0 || _queuedBytes == 0, "An empty queue counts no bytes.");
            return _queue.Count > 0;
        }
    }

    private sealed class Completion() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IWriteWaiter
    {
        public void OnDurable() => SetResult();
    }
}
