using Microsoft.AspNetCore.Components.Server.Circuits;

namespace StreamHouse.WebConsole.Hosting;

/// <summary>
/// Handles the messages of a tab in their order. Blazor queues events, but handles the acknowledgement of a rendering at once. On a busy server,
/// that can remove the handler of an event that is still in the queue, and the click or key is lost.
/// </summary>
internal sealed class OrderedMessages : CircuitHandler
{
    private volatile TaskScheduler? _renderer;

    // Blazor calls this in the renderer's context.
    public override Task OnCircuitOpenedAsync(Circuit circuit, CancellationToken cancellationToken)
    {
        _renderer = TaskScheduler.FromCurrentSynchronizationContext();
        return Task.CompletedTask;
    }

    public override Func<CircuitInboundActivityContext, Task> CreateInboundActivityHandler(Func<CircuitInboundActivityContext, Task> next) =>
        message => _renderer is { } renderer
            ? Task.Factory.StartNew(() => next(message), CancellationToken.None, TaskCreationOptions.HideScheduler, renderer).Unwrap()
            : next(message);
}
