using StreamHouse.Broker.Health;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Partitions;

/// <summary>What <see cref="LogBypass"/> needs of the uploads of local topics.</summary>
internal interface IBypassUploads
{
    /// <summary>Number of uploads that have begun but are not committed.</summary>
    int InFlight { get; }

    /// <summary>Uploads all data as soon as possible, if at least this many bytes wait.</summary>
    void FlushFrom(int bytes);
}

/// <summary>
/// Decides when large batches of local topics bypass the node log. They become durable by their object instead, so the disk writes them only once.
/// The bypass opens when the log falls behind during an upload. It closes when its batches stop becoming durable, and the log then takes the rest.
/// See ADR 40. Thread-safe. Callers may hold the lock of a partition.
/// </summary>
/// <param name="bytesMin">See <see cref="NodeLogOptions.BypassBytes"/>.</param>
/// <param name="nodeLog">The node log of this process.</param>
/// <param name="uploads">The uploads of local topics.</param>
/// <param name="storage">Tells whether uploads fail.</param>
/// <param name="clock">The engine's clock.</param>
/// <param name="loops">Runs the watch over an open bypass.</param>
internal sealed class LogBypass(
    int bytesMin, NodeLog nodeLog, IBypassUploads uploads, StorageHealth storage, TimeProvider clock, BackgroundLoops loops)
{
    // The producers of smaller batches want a low latency, and add little to the disk's load.
    private const int BatchesPerObjectMax = 128;

    /// <summary>Batches wait this long for enough others to fill an object.</summary>
    public static readonly TimeSpan FillTime = TimeSpan.FromMilliseconds(30);

    /// <summary>Batches wait this long for an upload that has begun.</summary>
    public static readonly TimeSpan UploadTime = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();

    // The partitions with waiting batches, and when each last made progress.
    private readonly Dictionary<BypassedBatches, long> _partitions = [];
    private bool _isOpen;
    private bool _isStopped;
    private long _movedAt;

    public bool IsOpen => Volatile.Read(ref _isOpen);

    /// <summary>Decides whether a partition begins to bypass the log with a batch. If so, it must call <see cref="Leave"/> later.</summary>
    public bool TryEnter(BypassedBatches partition, int batchBytes)
    {
        if (bytesMin == 0 || batchBytes < bytesMin / BatchesPerObjectMax)
        {
            return false;
        }
        lock (_lock)
        {
            if (_isStopped || (!_isOpen && !ShouldOpen(batchBytes)))
            {
                return false;
            }
            _partitions[partition] = clock.GetTimestamp();
            if (_isOpen)
            {
                return true;
            }
            (_isOpen, _movedAt) = (true, clock.GetTimestamp());
        }
        StartWatch();
        return true;
    }

    /// <summary>Notes that a batch has bypassed the log, and is ready for upload.</summary>
    public void NoteReady() => uploads.FlushFrom(bytesMin);

    /// <summary>Notes that such a batch has become durable.</summary>
    public void NoteDurable(BypassedBatches partition)
    {
        lock (_lock)
        {
            _movedAt = clock.GetTimestamp();
            if (_partitions.ContainsKey(partition))
            {
                _partitions[partition] = _movedAt;
            }
        }
    }

    /// <summary>Notes that a partition has no such batches left.</summary>
    public void Leave(BypassedBatches partition)
    {
        lock (_lock)
        {
            _partitions.Remove(partition);
        }
    }

    /// <summary>Closes the bypass for good. Call it while the node log is open.</summary>
    public void Stop() => Close(isFinal: true);

    private bool ShouldOpen(int batchBytes) => uploads.InFlight > 0 && nodeLog.PromisedBytes - batchBytes >= bytesMin && storage.Fault is null;

    private void StartWatch()
    {
        // The watch takes the locks of partitions, and the caller holds one. So it must begin on another stack.
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = loops.RunOrFailAsync(BackgroundLoop.Uploads, () => WatchAsync(started.Task), loops.Latch.Fail);
        started.SetResult();
    }

    private async Task WatchAsync(Task started)
    {
        await started;
        do
        {
            await Task.Delay(FillTime / 3, clock);
        }
        while (storage.Fault is null && IsMoving());
        Close(isFinal: false);
    }

    private bool IsMoving()
    {
        lock (_lock)
        {
            return clock.GetElapsedTime(_movedAt) < (uploads.InFlight > 0 ? UploadTime : FillTime)
                && (_partitions.Count == 0 || clock.GetElapsedTime(_partitions.Values.Min()) < UploadTime);
        }
    }

    private void Close(bool isFinal)
    {
        BypassedBatches[] partitions;
        lock (_lock)
        {
            (_isOpen, _isStopped) = (false, _isStopped || isFinal);
            partitions = [.. _partitions.Keys];
        }
        foreach (BypassedBatches partition in partitions)
        {
            partition.Log();
        }
    }
}
