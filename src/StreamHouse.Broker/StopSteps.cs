using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;

namespace StreamHouse.Broker;

/// <summary>Runs the steps of a stop in order. A step that fails never keeps the later ones from running.</summary>
internal sealed class StopSteps(ILogger logger)
{
    private ExceptionDispatchInfo? _first;

    /// <summary>Runs a step. Logs its failure.</summary>
    /// <param name="what">What the step stops, for the log.</param>
    /// <param name="step">The step.</param>
    public async Task RunAsync(string what, Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (Exception e)
        {
            Log.StopStepFailed(logger, what, e);
            _first ??= ExceptionDispatchInfo.Capture(e);
        }
    }

    /// <summary>Runs a step that does not wait.</summary>
    public Task DoAsync(string what, Action step) => RunAsync(what, () =>
    {
        step();
        return Task.CompletedTask;
    });

    /// <summary>Disposes a part, if the process has it.</summary>
    public Task DisposeAsync(string what, IAsyncDisposable? part) =>
        part is null ? Task.CompletedTask : RunAsync(what, async () => await part.DisposeAsync());

    /// <summary>Throws the first failure, if any.</summary>
    public void ThrowIfFailed() => _first?.Throw();
}
