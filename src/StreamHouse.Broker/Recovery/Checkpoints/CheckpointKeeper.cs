using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Recovery.Checkpoints;

/// <summary>The loop that writes and deletes checkpoints. It runs in each server, and works in one. Two at once do no harm.</summary>
/// <param name="topicsVersion">Changes soon after the topics do, or after another server has asked for a checkpoint.</param>
internal sealed partial class CheckpointKeeper(CheckpointServices services, Func<long> topicsVersion) : IAsyncDisposable
{
    private const int AttemptsMin = 10;
    private static readonly TimeSpan FailingMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RestMax = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly AsyncSignal _wake = new(services.Clock);
    private readonly CheckpointSchedule _schedule = new(services.Options, services.Clock);
    private readonly CheckpointExpiry _expiry = new(services);
    private readonly CheckpointGauges _gauges = new(services.Ports.Metrics, services.Clock);
    private readonly ILogger _logger = services.Ports.Loggers.CreateLogger<CheckpointKeeper>();
    private Task _loop = Task.CompletedTask;
    private string? _failure;

    /// <summary>Raised when an attempt has ended in this process.</summary>
    public event Action? Attempted;

    private bool IsStoreFull => services.Storage.IsFull(services.Ports.Objects) || services.Storage.Room.IsShort;

    /// <param name="maintains">Returns whether this process is the maintainer.</param>
    public void Start(BackgroundLoops loops, Func<CancellationToken, Task<bool>> maintains) =>
        _loop = loops.RunAsync(BackgroundLoop.Checkpoints, ct => RunAsync(maintains, ct), _stop.Token);

    public void Wake() => _wake.Set();

    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        _wake.Set();
        await _loop;
        _stop.Dispose();
    }

    // A tick compares only numbers in memory.
    private async Task RunAsync(Func<CancellationToken, Task<bool>> maintains, CancellationToken ct)
    {
        Signs seen = default;
        (long passedAt, TimeSpan rest) = (services.Clock.GetTimestamp(), Tick);
        while (true)
        {
            bool isWoken = await _wake.WaitAsync(rest < Tick ? rest : Tick);
            ct.ThrowIfCancellationRequested();
            Signs signs = new(topicsVersion(), services.Exports.RulesVersion, services.Exports.IsWriter, IsStoreFull);
            if (isWoken || signs != seen || services.Clock.GetElapsedTime(passedAt) >= rest)
            {
                rest = await TryPassAsync(maintains, ct) ?? services.Options.Interval;
                rest = rest < RestMax ? rest : RestMax;
                seen = signs;
                passedAt = services.Clock.GetTimestamp();
            }
        }
    }

    // Returns the time until the next pass, or null for the usual one.
    private async Task<TimeSpan?> TryPassAsync(Func<CancellationToken, Task<bool>> maintains, CancellationToken ct)
    {
        try
        {
            if (services.Exports.IsWriter ?? await maintains(ct))
            {
                return await PassAsync(ct);
            }
            _gauges.Show(null);
            return null;
        }
        catch (Exception e) when (e is IOException or BrokerException)
        {
            Report(e);
            return CheckpointSchedule.RetryDelay;
        }
    }

    private async Task<TimeSpan?> PassAsync(CancellationToken ct)
    {
        RecoveryState state = await ReadAsync(ct);
        (TimeSpan? wait, bool hasWritten) = (null, false);
        if (services.Obstacle is { } obstacle)
        {
            state = await StopAsync(state, CheckpointMode.Off, obstacle, ct);
        }
        else if (IsStoreFull)
        {
            state = await StopAsync(state, CheckpointMode.Dropped, "The object store is full, or about to be.", ct);
        }
        else if (state is { Mode: CheckpointMode.On, Attempts: >= AttemptsMin } && services.ReadForExpiry(state) - state.DueSince >= FailingMax)
        {
            state = await StopAsync(state, CheckpointMode.Dropped, $"Exports have failed for an hour. {state.Failure}", ct);
        }
        else
        {
            wait = _schedule.FindWait(state);
        }
        if (wait <= TimeSpan.Zero)
        {
            // An export that hangs must show too.
            _gauges.Show(state with { DueSince = state.DueSince ?? state.Now });
            hasWritten = await TryWriteAsync(ct);
            state = await ReadAsync(ct);
            wait = hasWritten ? null : CheckpointSchedule.RetryDelay;
        }
        _gauges.Show(await _expiry.RunAsync(state, hasWritten, ct));
        return wait;
    }

    private async Task<RecoveryState> ReadAsync(CancellationToken ct)
    {
        RecoveryState state = await services.Metadata.ReadRecoveryAsync(withChanges: services.Options.Enabled, ct);
        _gauges.Show(state);
        return state;
    }

    private async Task<bool> TryWriteAsync(CancellationToken ct)
    {
        Guid hold = services.Ports.Random.NextGuid();
        try
        {
            _schedule.NoteAttempt(await new CheckpointWriter(services, hold).RunAsync(ct));
            _failure = null;
            return true;
        }
        catch (Exception e) when (!ct.IsCancellationRequested && e is not BrokenInvariantException)
        {
            _schedule.NoteAttempt(null);
            Report(e);
            await (e is ObjectStoreFullException or BrokerException { Code: BrokerErrorCode.NoSpace }
                ? StopAsync(await ReadAsync(ct), CheckpointMode.Dropped, e.Message, ct)
                : services.Metadata.FailCheckpointAsync(hold, e.Message, ct));
            return false;
        }
        finally
        {
            Attempted?.Invoke();
        }
    }

    // Without this, the last hold would keep every released object for ever.
    private async Task<RecoveryState> StopAsync(RecoveryState state, CheckpointMode mode, string reason, CancellationToken ct)
    {
        if (state.Mode == mode && state.Wanted == 0 && state.Holds.All(hold => hold.Kind == HoldKind.Retired))
        {
            return state;
        }
        await services.Metadata.StopCheckpointsAsync(mode, reason, ct);
        if (state.Mode != mode)
        {
            Dropped(_logger, reason);
        }
        Attempted?.Invoke();
        return await ReadAsync(ct);
    }

    // The health of the stores reports an outage, so one line for each kind of failure is enough.
    private void Report(Exception error)
    {
        string kind = error.GetType().Name;
        if (kind != _failure)
        {
            _failure = kind;
            Failed(_logger, error is IOException or BrokerException ? null : error, error.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Checkpoints are delayed: {Reason}")]
    private static partial void Failed(ILogger logger, Exception? unexpected, string reason);

    [LoggerMessage(LogLevel.Warning, "All checkpoints are dropped, so that objects can be deleted. Nothing can be undeleted or rebuilt now. {Reason}")]
    private static partial void Dropped(ILogger logger, string reason);

    // A change of any of these starts a pass.
    private readonly record struct Signs(long TopicsVersion, long RulesVersion, bool? IsWriter, bool IsStoreFull);
}
