using System.Diagnostics;
using System.Runtime.InteropServices;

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
    private readonly Thread _thread;
    private readonly Queue<(List<LogRecord> Records, long Bytes, IWriteWaiter Waiter)> _queue = [];
    private long _queuedBytes;
    private long _writeBegan;
    private bool _isStopping;

    /// <param name="fail">Called for the first failed write. The writer stops then, and calls no further waiter.</param>
    public LogWriter(IRaftLog log, Action<Exception> fail)
    {
        (_log, _fail) = (log, fail);
        _thread = new(Run) { Name = "raft log", IsBackground = true };
    }

    /// <summary>How long the present write has taken so far. Zero between writes.</summary>
    public TimeSpan WriteDuration => Volatile.Read(ref _writeBegan) is var began and not 0 ? Stopwatch.GetElapsedTime(began) : TimeSpan.Zero;

    /// <summary>The size of the records that wait behind the present write.</summary>
    public long QueuedBytes => Volatile.Read(ref _queuedBytes);

    public void Start() => _thread.Start();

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
            Monitor.Pulse(_queue);
        }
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
        lock (_queue)
        {
            _isStopping = true;
            Monitor.Pulse(_queue);
        }
        _thread.Join();
    }

    private void Run()
    {
        List<LogRecord> records = [];
        List<IWriteWaiter> waiters = [];
        try
        {
            while (Take(records, waiters))
            {
                if (records.Count > 0)
                {
                    Volatile.Write(ref _writeBegan, Stopwatch.GetTimestamp());
                    _log.Write(CollectionsMarshal.AsSpan(records));
                    Volatile.Write(ref _writeBegan, 0);
                }
                waiters.ForEach(static waiter => waiter.OnDurable());
                records.Clear();
                waiters.Clear();
            }
        }
        catch (Exception e)
        {
            _fail(e);
        }
    }

    private bool Take(List<LogRecord> records, List<IWriteWaiter> waiters)
    {
        lock (_queue)
        {
            while (_queue.Count == 0 && !_isStopping)
            {
                Monitor.Wait(_queue);
            }
            for (long bytes = 0; bytes < WriteBytesMax && _queue.TryDequeue(out (List<LogRecord> Records, long Bytes, IWriteWaiter Waiter) next);)
            {
                bytes += next.Bytes;
                _queuedBytes -= next.Bytes;
                records.AddRange(next.Records);
                waiters.Add(next.Waiter);
            }
            return !_isStopping;
        }
    }

    private sealed class Completion() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IWriteWaiter
    {
        public void OnDurable() => SetResult();
    }
}
