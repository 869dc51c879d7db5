using System.Diagnostics;
using StreamHouse.Contracts;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Stores;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting.Running;

/// <summary>A server from the start of its engine on. It ends once: by a stop, or by a failure of the engine. Thread-safe.</summary>
internal sealed class RunningServer
{
    private static readonly CancellationToken AtOnce = new(canceled: true);

    private readonly Surroundings _host;
    private readonly Engine _engine;
    private readonly Listeners _listeners;
    private readonly ServerTls _tls;
    private readonly EndpointsFile _endpointsFile;
    private readonly Undo _undo;
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string?> _stopRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task<StreamHouseServerException> _failed;

    public RunningServer(Surroundings host, Engine engine, Listeners listeners, ServerTls tls, EndpointsFile endpointsFile, Undo undo)
    {
        (_host, _engine, _listeners, _tls, _endpointsFile, _undo) = (host, engine, listeners, tls, endpointsFile, undo);
        _failed = WatchEngineAsync();
        Completion = RunAsync();
    }

    public Contracts.Schemas.ILinkedSchemas LinkedSchemas => _engine.Registry.Links;

    /// <summary>The ports for clients and other servers.</summary>
    public IReadOnlyList<BoundListener> Bound { get; private set; } = [];

    /// <summary>Why the start has skipped parts of the file of the setting <c>Apply</c>.</summary>
    public IReadOnlyList<string> NotApplied { get; set; } = [];

    /// <summary>Completes when the server has ended and is closed. Fails with a <see cref="StreamHouseServerException"/>.</summary>
    public Task Completion { get; }

    private TimeSpan Limit => _host.Options.ShutdownTimeout;

    /// <summary>Ends the start, and tells scripts and the log where the server listens.</summary>
    public void Announce(IReadOnlyList<BoundListener> bound)
    {
        Bound = bound;
        _endpointsFile.Write(bound);
        foreach (BoundListener listener in bound)
        {
            _host.Log.Listening(listener);
        }
        ServerTls.WarnOfClearText(bound, _host.Log);
        _started.SetResult();
    }

    /// <summary>Ends a start that has failed, and closes the server.</summary>
    /// <exception cref="StreamHouseServerException">The engine has failed. That is then the cause of the failed start.</exception>
    public Task AbandonAsync()
    {
        _started.SetCanceled();
        return Completion;
    }

    /// <summary>Begins a clean stop, unless the server has ended.</summary>
    /// <param name="signal">The signal that asked for it. Null for a call of the host.</param>
    public void Stop(string? signal) => _stopRequested.TrySetResult(signal);

    public void ReloadCertificates() => _tls.Renew();

    /// <summary>Closes the present connections of all clients without an answer.</summary>
    public void DropConnections() => _listeners.DropConnections(forGood: false);

    // A clean stop could send responses that look like acknowledgements. So after a failure no byte may leave any more.
    private async Task<StreamHouseServerException> WatchEngineAsync()
    {
        Exception cause = await _engine.Broker.Failed;
        if (_host.EndProcess is null)
        {
            _listeners.DropConnections(forGood: true);
        }
        StreamHouseServerException failure = _host.Log.EngineFailed(cause);
        _host.EndProcess?.Invoke(failure.ExitCode);
        return failure;
    }

    private async Task RunAsync()
    {
        await _started.Task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool isClean = _started.Task.IsCompletedSuccessfully && await Task.WhenAny(_failed, _stopRequested.Task) != _failed;
        Task drain = isClean ? DrainAsync(await _stopRequested.Task) : Task.CompletedTask;
        bool isLate = isClean && !await IsInTimeAsync(drain);
        if (isLate)
        {
            GiveUp();
        }
        bool isStopped = isClean && !isLate && drain.IsCompletedSuccessfully;
        Task closed = isStopped ? Task.Run(() => _undo.RunAsync().AsTask()) : AbortAsync(drain);

        // A store that hangs must not keep the host waiting. The data folder stays locked until the store has answered.
        await closed.WaitAsync(isLate ? Limit * 0.05 : Limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_engine.Broker.Failed.IsCompleted)
        {
            throw await _failed;
        }
        if (isLate || (isStopped && !closed.IsCompleted))
        {
            throw new StreamHouseServerException(
                ExitCode.DrainTimedOut, $"The stop took longer than {Limit.TotalSeconds} s (ShutdownTimeout). Acknowledged records are safe.");
        }
        if ((drain.Exception ?? closed.Exception)?.InnerException is { } error)
        {
            throw new StreamHouseServerException(ExitCode.Failure, $"The server failed while it stopped: {error.Message}", error);
        }
    }

    private async Task<bool> IsInTimeAsync(Task drain)
    {
        Task ended = Task.WhenAny(drain, _failed).WaitAsync(Limit * 0.95);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return ended.IsCompletedSuccessfully && !drain.IsCanceled;
    }

    private void GiveUp()
    {
        if (_host.EndProcess is { } end)
        {
            _host.Log.DrainTimedOut(Limit.TotalSeconds);
            end(ExitCode.DrainTimedOut);
        }
        _host.Log.StopTimedOutInHost(Limit.TotalSeconds);
    }

    /// <summary>
    /// Hands the partitions to other servers, if there are any. Then stops the listeners, so that requests in progress get their responses. Stops the
    /// engine last.
    /// </summary>
    private async Task DrainAsync(string? signal)
    {
        long began = Stopwatch.GetTimestamp();
        _endpointsFile.Remove();
        _listeners.NoteStopping();
        if (signal is null)
        {
            _host.Log.StoppingInHost(Limit.TotalSeconds);
        }
        else
        {
            _host.Log.Stopping(signal, Limit.TotalSeconds);
        }
        using CancellationTokenSource engine = new(Limit * 0.9);
        // Long calls are cancelled early enough to leave time for the engine.
        using CancellationTokenSource listeners = new(Limit * 0.6);
        await HandOverAsync();
        await _listeners.StopAsync(listeners.Token);
        await _engine.Access.Audit.StopAsync();
        await _engine.StopAsync(engine.Token);
        _host.Log.Stopped((long)Stopwatch.GetElapsedTime(began).TotalMilliseconds);
    }

    // Clients do not notice a hand-over. Partitions that are still here at the stop move later, which clients notice as a short interruption.
    private async Task HandOverAsync()
    {
        using CancellationTokenSource limit = new(Limit * 0.4);
        try
        {
            await _engine.Broker.DrainAsync(limit.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or BrokerException)
        {
            _host.Log.PartitionsStay(e.Message);
        }
    }

    // The cause of the end is known already, so further errors are only logged.
    private async Task AbortAsync(Task drain)
    {
        _listeners.DropConnections(forGood: true);
        await drain.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await TryAsync(() => _listeners.StopAsync(AtOnce));
        await TryAsync(() => Task.Run(_endpointsFile.Remove));
        await TryAsync(() => _engine.StopAsync(_engine.Broker.Failed.IsCompleted ? AtOnce : CancellationToken.None));
        await TryAsync(() => _undo.RunAsync().AsTask());
    }

    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (OperationCanceledException)
        {
            // The step was told not to wait.
        }
        catch (Exception e)
        {
            _host.Log.CloseFailed(e);
        }
    }
}
