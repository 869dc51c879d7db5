using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;

namespace StreamHouse.Broker.NodeLogs;

/// <summary>Prepares the next log file in advance and recycles tiered files. Runs beside the writer, one operation at a time.</summary>
internal sealed class LogHousekeeper(
    ILogDevice device, NodeLogOptions options, LogSpace space, LogFileStore store, TimeProvider clock, BrokerMetrics metrics, ILogger logger)
    : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private TaskCompletionSource? _stopped;
    private bool _running;
    private bool _again;
    private bool _closed;
    private bool _backingOff;
    private int _mustErase;

    /// <summary>Refused appends can be retried.</summary>
    public event Action? SpaceChanged;

    /// <summary>A file operation failed, but not for lack of space.</summary>
    public event Action<Exception>? Failed;

    /// <summary>Starts the work that is due, if there is any. Returns at once.</summary>
    public void Wake()
    {
        lock (_gate)
        {
            _again = true;
            if (_running || _closed)
            {
                return;
            }
            _running = true;
        }
        _ = RunAsync();
    }

    /// <summary>Deletes the spare files soon.</summary>
    public void EraseSpares()
    {
        Volatile.Write(ref _mustErase, 1);
        Wake();
    }

    /// <summary>Waits for the operation in progress and starts no other.</summary>
    public async ValueTask DisposeAsync()
    {
        Task? stopped = null;
        lock (_gate)
        {
            _closed = true;
            if (_running)
            {
                _stopped = new TaskCompletionSource();
                stopped = _stopped.Task;
            }
        }
        _stopping.Cancel();
        if (stopped is not null)
        {
            await stopped;
        }
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            await device.EnterAsync();
            while (TryContinue())
            {
                while (space.TakeFree() is { } free)
                {
                    await store.RetireAsync(free.Name, free.Header, free.File, CancellationToken.None);
                    if (space.IsErased(free.Header) && !space.Full)
                    {
                        await store.DeleteSparesAsync(CancellationToken.None);
                    }
                }
                if (Interlocked.Exchange(ref _mustErase, 0) == 1)
                {
                    await store.DeleteSparesAsync(CancellationToken.None);
                }
                await PrepareNextAsync();
            }
        }
        catch (Exception e)
        {
            TaskCompletionSource? stopped;
            lock (_gate)
            {
                (_running, stopped) = (false, _stopped);
            }
            stopped?.TrySetResult();
            Failed?.Invoke(e);
        }
    }

    private async ValueTask PrepareNextAsync()
    {
        if (space.WantedFile(options.FilesMax) is not (long sequence, long start) || (_backingOff && !store.HasSpare))
        {
            return;
        }
        try
        {
            PreparedFile prepared = await store.PrepareAsync(sequence, start, cut: start, CancellationToken.None);
            bool retry = space.Add(await store.PublishAsync(prepared, LogLayout.FirstFrameOffset, CancellationToken.None));
            metrics.NodeLogFileReserved(succeeded: true);
            if (space.Full && prepared.IsNew)
            {
                space.Full = false;
                Log.SpaceFound(logger);
            }
            if (retry)
            {
                SpaceChanged?.Invoke();
            }
        }
        catch (LogDeviceFullException e)
        {
            metrics.NodeLogFileReserved(succeeded: false);
            if (!space.Full)
            {
                Log.Full(logger, e.Message, options.SpaceRetryDelay);
            }
            space.Full = true;
            _backingOff = true;
            _ = WakeLaterAsync(_stopping.Token);
            // Appends that wait for a file must fail now, because there is none.
            SpaceChanged?.Invoke();
        }
    }

    private async Task WakeLaterAsync(CancellationToken ct)
    {
        try
        {
            await Task.Delay(options.SpaceRetryDelay, clock, ct);
        }
        catch (OperationCanceledException)
        {
            return;
        }
        _backingOff = false;
        Wake();
    }

    private bool TryContinue()
    {
        TaskCompletionSource? stopped;
        lock (_gate)
        {
            if (_again && !_closed)
            {
                _again = false;
                return true;
            }
            // Under the same lock: otherwise a wake-up after the check would find a running loop and be lost.
            _running = false;

            // After the lock, the field may belong to the next loop.
            stopped = _stopped;
        }
        stopped?.TrySetResult();
        return false;
    }
}
