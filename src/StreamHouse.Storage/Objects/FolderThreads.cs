using System.Collections.Concurrent;
using StreamHouse.Broker.Segments;
using StreamHouse.Threads;

namespace StreamHouse.Storage.Objects;

/// <summary>Dedicated threads with a bounded queue for one kind of blocking file call. Slow disks then never block the thread pool.</summary>
internal sealed class FolderThreads : IDisposable
{
    private const int StackBytes = 256 * 1024;

    private readonly BlockingCollection<Call> _queue;
    private readonly ThreadSemaphore _queued = ThreadSemaphore.ForThisSystem();
    private readonly Thread[] _threads;

    public FolderThreads(string name, int threads, int queuedCallsMax)
    {
        _queue = new BlockingCollection<Call>(new ConcurrentQueue<Call>(), queuedCallsMax);
        _threads = new Thread[threads];
        for (int i = 0; i < threads; i++)
        {
            _threads[i] = new Thread(Work, StackBytes) { IsBackground = true, Name = $"{name}-{i}" };
            _threads[i].Start();
        }
    }

    /// <summary>Runs <paramref name="work"/> on one of the threads. A queued call can be cancelled, a running one cannot.</summary>
    /// <exception cref="ObjectStoreException">The queue is full.</exception>
    public Task<T> RunAsync<T>(Func<T> work, CancellationToken ct)
    {
        var call = new Call<T>(work, ct);
        ObjectDisposedException.ThrowIf(_queue.IsAddingCompleted, this);
        if (!_queue.TryAdd(call, 0, CancellationToken.None))
        {
            return Task.FromException<T>(
                new ObjectStoreException($"The object folder is overloaded: {_queue.BoundedCapacity} calls are waiting. Retry later."));
        }
        _queued.Release();
        return call.Task;
    }

    /// <summary>Finishes queued calls, then stops the threads.</summary>
    public void Dispose()
    {
        _queue.CompleteAdding();
        Array.ForEach(_threads, _ => _queued.Release());
        foreach (Thread thread in _threads)
        {
            thread.Join();
        }
        _queue.Dispose();
    }

    private void Work()
    {
        ShortTurns.Ask();

        // After a failed read, the layers below a brief caller can turn to the metadata. That work must leave this thread.
        SharedThread.Role = ThreadRole.Loop;

        // Only Dispose wakes a thread without a call. The queue's own wait would spin first.
        for (_queued.Wait(); _queue.TryTake(out Call? call); _queued.Wait())
        {
            call.Run();
        }
    }

    private abstract class Call
    {
        public abstract void Run();
    }

    private sealed class Call<T>(Func<T> work, CancellationToken ct) : Call
    {
        private readonly TaskCompletionSource<T> _done =
            new(BriefCaller.IsCurrent ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<T> Task => _done.Task;

        public override void Run()
        {
            if (ct.IsCancellationRequested)
            {
                _done.SetCanceled(ct);
                return;
            }
            try
            {
                _done.SetResult(work());
            }
            catch (OperationCanceledException e)
            {
                _done.SetCanceled(e.CancellationToken);
            }
            catch (Exception e)
            {
                _done.SetException(e);
            }
        }
    }
}
