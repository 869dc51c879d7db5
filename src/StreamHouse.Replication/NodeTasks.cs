using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Async;
using StreamHouse.Contracts;
using StreamHouse.Raft.Hosting.Groups;

namespace StreamHouse.Replication;

/// <summary>The background work of a node, or of one of its leaderships. An unexpected exception fails the node. Thread-safe.</summary>
/// <param name="clock">The clock.</param>
/// <param name="logger">The log.</param>
/// <param name="fail">Ends the node.</param>
#pragma warning disable CA1001 // The source of the token has no timer, and late callers still read the token.
internal sealed class NodeTasks(TimeProvider clock, ILogger logger, Action<Exception> fail)
#pragma warning restore CA1001
{
    private readonly CancellationTokenSource _stop = new();
    private readonly RunningTasks _running = new();

    public TimeProvider Clock => clock;

    public ILogger Logger => logger;

    public CancellationToken Stopping => _stop.Token;

    /// <summary>Whether an exception only says that a node, a disk or the leadership is away.</summary>
    public static bool IsPassing(Exception e) => e is IOException or BrokerException or ReplicaException;

    public void Fail(Exception cause) => fail(cause);

    /// <summary>Creates a set that stops by itself, and fails the same node.</summary>
    public NodeTasks CreateInner() => new(clock, logger, fail);

    /// <summary>Runs work once. A passing fault only ends the work.</summary>
    /// <returns>A task that never fails.</returns>
    public Task Run(string name, Func<CancellationToken, Task> work)
    {
        Task running = GuardAsync(name, work);
        _running.Add(running);
        return running;
    }

    /// <summary>Repeats a step until the stop. The step returns the longest wait until the next one.</summary>
    /// <param name="name">Names the work in the log.</param>
    /// <param name="wake">Ends the wait.</param>
    /// <param name="step">The step. After a passing fault it runs again within a second.</param>
    public void Repeat(string name, AsyncSignal wake, Func<CancellationToken, Task<TimeSpan>> step) => Run(name, async stopping =>
    {
        await using CancellationTokenRegistration stop = stopping.Register(wake.Set);
        while (!stopping.IsCancellationRequested)
        {
            TimeSpan delay = TimeSpan.FromMilliseconds(250);
            await GuardAsync(name, async ct => delay = await step(ct));
            await wake.WaitAsync(delay);
        }
    });

    public Task DelayAsync(TimeSpan time, CancellationToken ct) => Task.Delay(time, clock, ct);

    /// <summary>Asks all work to end, without waiting for it.</summary>
    public void Cancel() => _stop.Cancel();

    public async Task StopAsync()
    {
        Cancel();
        await _running.WaitAsync();
    }

    private async Task GuardAsync(string name, Func<CancellationToken, Task> work)
    {
        try
        {
            await work(_stop.Token);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The stop ends all work.
        }
        catch (Exception e) when (IsPassing(e))
        {
            logger.WorkRepeats(name, e.Message);
        }
        catch (Exception e)
        {
            fail(e);
        }
    }
}

/// <summary>Waits that stay on the caller's scheduler.</summary>
internal static class NodeWaits
{
    /// <summary>Returns a task's result. The token only ends the wait.</summary>
    public static async Task<T> UntilAsync<T>(this Task<T> task, CancellationToken ct) =>
        await task.EndsAsync(ct) ? await task : throw new OperationCanceledException(ct);
}
