using Microsoft.Extensions.Logging;
using StreamHouse.Threads;

namespace StreamHouse.Contracts.Diagnostics;

/// <summary>
/// Runs background loops. None ends unseen: an exception is logged and counted. Then the loop restarts, or the process ends. A loop may restart if it
/// begins each pass with stored or checked state. Otherwise it could lose or repeat work, so the process must end. A loop leaves a
/// shared thread on which a request starts it, unless it asks to stay.
/// </summary>
/// <remarks>
/// Three kinds of tasks do not need this class: those that pass every exception to a waiting caller (loads of the caches, the read barrier), those
/// that only complete tasks (timeouts of fetches), and the node log, which every exception poisons itself.
/// </remarks>
/// <param name="count">Counts the exceptions.</param>
/// <param name="clock">The clock.</param>
/// <param name="logger">Logs the exceptions.</param>
public sealed class BackgroundLoops(Action<BackgroundLoop> count, TimeProvider clock, ILogger logger)
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>Fails when an invariant breaks in a loop. An engine sets its own latch.</summary>
    public FailureLatch Latch { get; init; } = new(logger);

    /// <summary>See <see cref="PollGate"/>. Null outside a Raft cluster.</summary>
    public Func<long?>? ReadChangeMark { get; init; }

    /// <summary>
    /// Runs a loop until it returns or is cancelled. After an exception it starts again, a second later. A broken invariant ends it.
    /// </summary>
    /// <returns>A task that never fails.</returns>
    public async Task RunAsync(BackgroundLoop loop, Func<CancellationToken, Task> run, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(run);
        await CurrentWork.MayBeLongAsync();
        while (!ct.IsCancellationRequested)
        {
            try
            {
                await run(ct);
                return;
            }
            catch (OperationCanceledException) when (ct.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                Report(loop, e);
                if (e is BrokenInvariantException)
                {
                    return;
                }
            }
            try
            {
                await Task.Delay(RestartDelay, clock, ct);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>Runs a pass after each interval until cancelled. A failed pass is repeated.</summary>
    /// <returns>A task that never fails.</returns>
    public Task RepeatAsync(BackgroundLoop loop, Func<TimeSpan> interval, Func<CancellationToken, Task> pass, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(interval);
        ArgumentNullException.ThrowIfNull(pass);
        return RunAsync(
            loop,
            async stop =>
            {
                while (true)
                {
                    await Task.Delay(interval(), clock, stop);
                    await pass(stop);
                }
            },
            ct);
    }

    /// <summary>Repeats a read of the rules or the schemas behind a <see cref="PollGate"/>. The health checks report its failures.</summary>
    /// <remarks>While <paramref name="mustRead"/> says so, no read is left out.</remarks>
    /// <returns>A task that never fails.</returns>
    public Task PollAsync(BackgroundLoop loop, TimeSpan interval, Func<CancellationToken, Task> read, Func<bool> mustRead, CancellationToken ct)
    {
        PollGate gate = new(() => mustRead() ? null : ReadChangeMark?.Invoke());
        return RepeatAsync(loop, () => interval, TryPollAsync, ct);

        async Task TryPollAsync(CancellationToken stop)
        {
            try
            {
                await gate.RunAsync(token => read(token).WaitAsync(token), stop);
            }
            catch (Exception e) when (e is IOException or BrokerException)
            {
                // The next poll tries again.
            }
        }
    }

    /// <summary>Runs work that cannot start again after an exception.</summary>
    /// <param name="loop">The loop that the work belongs to.</param>
    /// <param name="work">The work.</param>
    /// <param name="fail">Called with the exception. It must end the process.</param>
    /// <returns>A task that never fails.</returns>
    public Task RunOrFailAsync(BackgroundLoop loop, Func<Task> work, Action<Exception> fail) => RunOrFailAsync(loop, work, fail, mayStay: false);

    /// <summary>Runs work that cannot start again. If it may stay on a shared thread, it must leave that itself for all that is long.</summary>
    /// <returns>A task that never fails.</returns>
    public async Task RunOrFailAsync(BackgroundLoop loop, Func<Task> work, Action<Exception> fail, bool mayStay)
    {
        ArgumentNullException.ThrowIfNull(work);
        ArgumentNullException.ThrowIfNull(fail);
        if (!mayStay)
        {
            await CurrentWork.MayBeLongAsync();
        }

        try
        {
            await work();
        }
        catch (Exception e)
        {
            count(loop);
            Log.LoopEnded(logger, loop, e);
            fail(e);
        }
    }

    /// <summary>Logs and counts an exception of a loop. A broken invariant also fails <see cref="Latch"/>.</summary>
    public void Report(BackgroundLoop loop, Exception exception)
    {
        ArgumentNullException.ThrowIfNull(exception);
        count(loop);
        if (exception is BrokenInvariantException)
        {
            Latch.Fail(exception);
        }
        else if (exception is IOException or BrokerException)
        {
            Log.LoopRetries(logger, loop, exception.Message);
        }
        else
        {
            Log.LoopRestarts(logger, loop, exception);
        }
    }
}
