using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Transactions;

/// <summary>
/// Writes the markers of decided transactions, and retries until all are durable. Several processes may do so for one transaction, because partitions
/// ignore repeated markers. Thread-safe.
/// </summary>
/// <param name="services">The shared parts.</param>
/// <param name="write">See <see cref="IPartitions.WriteMarkerAsync"/>.</param>
internal sealed class MarkerWriter(TransactionServices services, Func<TopicPartition, TransactionMarker, CancellationToken, Task> write)
    : IAsyncDisposable
{
    /// <summary>How long a request waits for markers. It is enough for an upload, and well below the request timeouts of clients.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(3);

    // A partition that moves needs a few attempts. So report a failure only when the attempt count is a multiple of this number.
    private const int AttemptsPerReport = 16;

    // Beginning more markers would hold up a shared thread.
    private const int RelayedMarkersMax = 16;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Job> _jobs = new(StringComparer.Ordinal);
    private readonly RunningTasks _running = new();
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Starts to write the markers of a transaction, unless it needs none or this process has already started.</summary>
    public void Start(StoredTransaction row) => _ = JobOf(row);

    /// <summary>Like <see cref="Start"/>, but waits. Returns false if the markers are not written within <see cref="WaitMax"/>.</summary>
    public async Task<bool> TryFinishAsync(StoredTransaction row, CancellationToken ct)
    {
        try
        {
            return JobOf(row) is not { } job || await job.Written.WaitAsync(WaitMax, services.Clock, ct);
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Whether this process has written all markers of a decided transaction.</summary>
    public bool HasFinished(StoredTransaction row)
    {
        lock (_lock)
        {
            return row.IsDecided && _jobs.TryGetValue(row.Id, out Job? job) && job.Covers(row) && job.IsWritten;
        }
    }

    /// <summary>
    /// Returns the transactions whose markers were already written at the previous call. A busy producer would have begun another transaction since.
    /// </summary>
    public List<StoredTransaction> FindIdle()
    {
        List<StoredTransaction> idle = [];
        lock (_lock)
        {
            foreach (Job job in _jobs.Values)
            {
                if (job.WasSeenWritten)
                {
                    idle.Add(job.Row);
                }
                job.WasSeenWritten = job.IsWritten;
            }
        }
        return idle;
    }

    /// <summary>Forgets a transaction that <see cref="FindIdle"/> has returned.</summary>
    public void Forget(StoredTransaction row)
    {
        lock (_lock)
        {
            if (_jobs.TryGetValue(row.Id, out Job? job) && ReferenceEquals(job.Row, row))
            {
                _jobs.Remove(row.Id);
            }
        }
    }

    /// <summary>Stops writing. The next coordinator finds the unfinished transactions in the metadata.</summary>
    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        await _running.WaitAsync();
        _stop.Dispose();
    }

    private Job? JobOf(StoredTransaction row)
    {
        if (!row.IsDecided)
        {
            return null;
        }
        TaskCompletionSource unlocked = new();
        Job? job;
        lock (_lock)
        {
            if (_jobs.TryGetValue(row.Id, out job) && job.Covers(row))
            {
                return job;
            }
            _jobs[row.Id] = job = new Job(row, WriteAllAsync(row, unlocked.Task));
            _running.Add(job.Written);
        }
        unlocked.SetResult();
        return job;
    }

    // Never fails. Returns false if the process stops first.
    private async Task<bool> WriteAllAsync(StoredTransaction row, Task unlocked)
    {
        await unlocked;
        if (row.Partitions.Count > RelayedMarkersMax)
        {
            await CurrentWork.MayBeLongAsync();
        }
        TransactionMarker marker = new(row.Producer.Id, row.Producer.Epoch, row.IsCommitted, row.Number);
        HashSet<TopicPartition> missing = [.. row.Partitions];
        for (int attempt = 1; !_stop.IsCancellationRequested; attempt++)
        {
            Exception? failure = await AttemptAsync(marker, missing);
            if (missing.Count == 0)
            {
                return true;
            }
            if (attempt % AttemptsPerReport == 0)
            {
                services.Loops.Report(BackgroundLoop.TransactionMarkers, failure!);
            }
            try
            {
                await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(1000, 10 * attempt * attempt)), services.Clock, _stop.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                break;
            }
        }
        return false;
    }

    private async Task<Exception?> AttemptAsync(TransactionMarker marker, HashSet<TopicPartition> missing)
    {
        Exception? failure = null;
        foreach ((TopicPartition partition, Task<Exception?> written) in missing.Select(p => (p, TryWriteAsync(p, marker))).ToList())
        {
            // A deleted topic needs no marker.
            if (await written is { } error and not BrokerException { Code: BrokerErrorCode.UnknownTopic })
            {
                failure = error;
            }
            else
            {
                missing.Remove(partition);
            }
        }
        return failure;
    }

    private async Task<Exception?> TryWriteAsync(TopicPartition partition, TransactionMarker marker)
    {
        try
        {
            await write(partition, marker, _stop.Token);
            return null;
        }
        catch (Exception e)
        {
            return e;
        }
    }

    private sealed class Job(StoredTransaction row, Task<bool> written)
    {
        public StoredTransaction Row => row;

        public Task<bool> Written => written;

        public bool IsWritten => written is { IsCompletedSuccessfully: true, Result: true };

        public bool WasSeenWritten { get; set; }

        // A later transaction begins only after all markers of the earlier ones.
        public bool Covers(StoredTransaction other) => row.Producer.Id == other.Producer.Id && row.Number >= other.Number;
    }
}
