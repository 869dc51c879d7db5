using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>
/// Tends the queues that no request touches: it loads those with open records, follows resets, and opens the children of splits. It starts with the
/// cluster's first queue, so a server without queues does nothing for them.
/// </summary>
internal sealed class QueueKeeper(QueueServices services, LedQueues queues, DecodedBatches decoded, QueueGauges gauges)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ChildInterval = TimeSpan.FromMilliseconds(500);

    private readonly AsyncSignal _wake = new(services.Clock);
    private readonly RunningTasks _loop = new();
    private long _resets;
    private bool _isStarted;

    /// <summary>Looks at the cluster's settings.</summary>
    public void Follow()
    {
        long resets = services.Resets;
        if (Interlocked.Exchange(ref _resets, resets) != resets)
        {
            Wake();
        }
    }

    public void OnLoaded(QueuePartition queue)
    {
        if (!Volatile.Read(ref _isStarted) || IsWaitingChild(queue))
        {
            Wake();
        }
    }

    /// <summary>Ends the loop after <see cref="QueueServices.Stopping"/>, and closes all partitions.</summary>
    public async Task StopAsync()
    {
        _wake.Set();
        await _loop.WaitAsync();
        queues.Sweep().ForEach(static queue => queue.Close());
    }

    /// <summary>Returns whether the child of a split waits.</summary>
    public async Task<bool> RunOnceAsync(CancellationToken ct)
    {
        decoded.Clear();

        // An older server must be noticed while it runs, also if no page is written then.
        _ = services.FindOlderServer();

        // Rows that were read before a partition's load could be those from before a reset.
        List<QueuePartition> loaded = queues.Sweep();
        List<StoredQueue> stored = StoredQueue.AllOf(await services.Store.ListQueuesAsync(null, null, ct), services);
        var byName = stored.ToDictionary(queue => (queue.Group, queue.Topic.Id));
        foreach (QueuePartition queue in loaded)
        {
            if (queue.WaitsForAncestors && byName.GetValueOrDefault((queue.Group, queue.Writer.Partition.Topic)) is { } found)
            {
                queue.WaitsForAncestors = queues.WaitsForAncestors(queue.Writer.Partition, found.Rows);
            }
            _ = queue.ConfirmAsync(services.Resets);
            queue.Tend();
        }
        gauges.Show([.. stored.Select(Survey).OfType<LedShare>()], queues.Sweep());
        return loaded.Exists(IsWaitingChild);
    }

    private bool IsWaitingChild(QueuePartition queue) => queue.WaitsForAncestors && services.RulesOf(queue.Group).IsOrdered;

    private void Wake()
    {
        _wake.Set();
        if (!Interlocked.Exchange(ref _isStarted, true))
        {
            _loop.Add(services.Loops.RunAsync(BackgroundLoop.Queues, RunAsync, services.Stopping));
        }
    }

    private async Task RunAsync(CancellationToken ct)
    {
        // The caller of Wake may hold a lock.
        await Task.Yield();
        for (bool hurries = true; ; hurries = await RunOnceAsync(ct))
        {
            await _wake.WaitAsync(hurries ? ChildInterval : Interval);
            ct.ThrowIfCancellationRequested();
        }
    }

    // Adds up the led partitions of a queue, and loads those in which something can happen without a request.
    private LedShare? Survey(StoredQueue queue)
    {
        (QueueCounts counts, int led, int full) = (default, 0, 0);
        foreach (QueueRow row in queue.Rows)
        {
            if (queues.FindWriter(row.Partition)?.Describe() is PartitionStatus log)
            {
                counts = counts.Plus(StoredQueue.CountsOf(row, log));
                led++;
                full += row.IsFull ? 1 : 0;
                if (row.Counts.Lag() > 0 || row.Cursor < log.LogStartOffset || row.Cursor > log.HighWatermark)
                {
                    _ = queues.OpenAsync(queue.Group, row.Partition);
                }
            }
        }
        return led == 0 ? null : new LedShare(queue.Group, queue.Topic, counts, full);
    }
}
