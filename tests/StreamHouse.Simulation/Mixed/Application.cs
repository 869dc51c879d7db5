using StreamHouse.Broker.Async;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Mixed;

/// <summary>A client that works beside the operator, who can stop it and start it in another region.</summary>
internal abstract class Application(SimKernel kernel)
{
    private readonly AsyncSignal _wake = new(kernel.World.Clock);
    private Task _running = Task.CompletedTask;
    private bool _stops;

    /// <summary>Null while it is stopped.</summary>
    public Site? Site { get; private set; }

    protected SimRandom Random { get; } = kernel.Random.Fork();

    protected SimKernel Kernel => kernel;

    /// <summary>Does nothing if it runs.</summary>
    public void Start(Site site)
    {
        if (Site is null)
        {
            TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
            (Site, _stops, _running) = (site, false, ended.Task);
            kernel.World.Start(async () =>
            {
                await RunAsync(site);
                ended.SetResult();
            });
        }
    }

    /// <summary>Lets it finish its step, and forget all that it has cached.</summary>
    public Task StopAsync()
    {
        _stops = true;
        Wake();
        return _running;
    }

    /// <summary>Ends the pause after its last step.</summary>
    public void Wake() => _wake.Set();

    /// <summary>Returns the pause before the next step.</summary>
    protected abstract Task<TimeSpan> StepAsync(Site site);

    protected abstract Task CloseAsync(Site site);

    private async Task RunAsync(Site site)
    {
        while (!_stops)
        {
            await _wake.WaitAsync(await StepAsync(site));
        }
        await CloseAsync(site);
        Site = null;
    }
}
