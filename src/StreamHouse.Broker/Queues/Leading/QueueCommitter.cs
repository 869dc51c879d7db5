using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>
/// Stores the changes of all queues of a server. One transaction is in flight, and the partitions that wait meanwhile share the next.
/// Small transactions begin and end on the event loop that has started the committer. Changes of threads would cost as much as their SQL.
/// </summary>
internal sealed class QueueCommitter(QueueServices services)
{
    private const int BytesMax = 1 << 20;
    private const int RowBytes = 256;

    private readonly Lock _lock = new();
    private readonly Queue<QueuePartition> _waiting = [];
    private bool _isRunning;

    public void Add(QueuePartition queue)
    {
        lock (_lock)
        {
            _waiting.Enqueue(queue);
        }
    }

    /// <summary>Starts a transaction, unless one is in flight. The caller must hold no partition's lock.</summary>
    public void Start()
    {
        lock (_lock)
        {
            if (_isRunning || _waiting.Count == 0)
            {
                return;
            }
            _isRunning = true;
        }
        _ = StartAsync();
    }

    private async Task StartAsync()
    {
        // An event loop first starts the other requests that it has received, so that they share the commit.
        if (CurrentWork.MustBeShort)
        {
            await Task.Yield();
        }

        await services.Loops.RunOrFailAsync(BackgroundLoop.Queues, RunAsync, services.Loops.Latch.Fail, mayStay: true);
    }

    private async Task RunAsync()
    {
        while (CountOrEnd() is > 0 and int waiting)
        {
            List<QueuePartition> queues = [];
            List<QueueWrite> writes = [];

            // A partition that enlists again meanwhile comes after these, so no transaction has it twice.
            for (long bytes = 0; waiting > 0 && bytes < BytesMax; waiting--)
            {
                QueuePartition queue = Next();
                if (!queue.IsSmall || bytes > QueueReader.ShortBytesMax)
                {
                    await CurrentWork.MayBeLongAsync();
                }

                if (queue.BeginWrite() is { } write)
                {
                    queues.Add(queue);
                    writes.Add(write);
                    bytes += RowBytes + write.Pages.Sum(static page => RowBytes + page.Ranges.Length);
                }
            }
            (IReadOnlyList<bool> stored, BrokerException? failure) = writes.Count > 0 ? await WriteAsync(writes) : ([], null);
            for (int i = 0; i < queues.Count; i++)
            {
                queues[i].EndWrite(failure ?? (stored[i] ? null : QueuePartition.Superseded()));
            }
        }
    }

    private async Task<(IReadOnlyList<bool>, BrokerException?)> WriteAsync(List<QueueWrite> writes)
    {
        try
        {
            return (await StorageFaults.TranslateAsync(() => services.Store.WriteQueuesAsync(writes, services.Stopping)), null);
        }
        catch (BrokerException e)
        {
            return ([], e);
        }
        catch (Exception e) when (services.Stopping.IsCancellationRequested)
        {
            return ([], new BrokerException(BrokerErrorCode.TimedOut, "The server has stopped, so the outcome is unknown.", e));
        }
    }

    private int CountOrEnd()
    {
        lock (_lock)
        {
            _isRunning = _waiting.Count > 0;
            return _waiting.Count;
        }
    }

    private QueuePartition Next()
    {
        lock (_lock)
        {
            return _waiting.Dequeue();
        }
    }
}
