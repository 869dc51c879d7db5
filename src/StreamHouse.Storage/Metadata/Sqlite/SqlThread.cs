using System.Threading.Channels;
using StreamHouse.Threads;

namespace StreamHouse.Storage.Metadata.Sqlite;

/// <summary>A thread that owns a connection. It takes work from a channel, in batches if several items are waiting.</summary>
internal sealed class SqlThread
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SqlSession _session;
    private readonly ChannelReader<SqlWork> _queue;
    private readonly Action<SqlSession, List<SqlWork>> _run;
    private readonly int _batchMax;
    private readonly Task _mayClose;
    private readonly ThreadSemaphore _arrived = ThreadSemaphore.ForThisSystem();

    /// <summary>Starts the thread. It closes its connection only after <paramref name="mayClose"/> has completed.</summary>
    public SqlThread(string name, SqlSession session, ChannelReader<SqlWork> queue, int batchMax, Action<SqlSession, List<SqlWork>> run, Task mayClose)
    {
        _mayClose = mayClose;
        _session = session;
        _queue = queue;
        _batchMax = batchMax;
        _run = run;
        new Thread(Loop) { Name = name, IsBackground = true }.Start();
    }

    /// <summary>Completes when the channel is closed, all work is done and the connection is closed.</summary>
    public Task Ended => _ended.Task;

    private void Loop()
    {
        List<SqlWork> batch = [];
        while (WaitForWork() is { } first)
        {
            SqlWork? work = first;
            do
            {
                if (work.TryStart())
                {
                    batch.Add(work);
                }
            }
            while (batch.Count < _batchMax && _queue.TryRead(out work));
            if (batch.Count > 0)
            {
                _run(_session, batch);
                batch.Clear();
            }
        }
        _mayClose.GetAwaiter().GetResult();
        _session.Dispose();
        _ended.SetResult();
    }

    // Null if the channel is closed. A read wakes one of the channel's threads, whereas WaitToReadAsync would wake all.
    // It waits for the channel itself. A task in between would wake it through the pool if the writer runs on an event loop.
    private SqlWork? WaitForWork()
    {
#pragma warning disable CA2012 // The thread waits for the completion, and then takes the outcome once.
        ValueTask<SqlWork> read = _queue.ReadAsync();
#pragma warning restore CA2012
        if (!read.IsCompleted)
        {
            read.GetAwaiter().UnsafeOnCompleted(_arrived.Release);
            _arrived.Wait();
        }
        if (read.IsCompletedSuccessfully)
        {
            return read.Result;
        }

        // Otherwise the runtime would report the end of the channel as an unobserved exception.
        _ = read.AsTask().Exception;
        return null;
    }
}
