using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.RenderTree;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.WebConsole.Hosting;

namespace StreamHouse.Tests.Http;

#pragma warning disable BL0006 // Only Blazor's own renderer shows when it removes a handler.
public sealed class ConsoleEventTests
{
    [Theory]
    [InlineData(true, null)]
    [InlineData(false, typeof(ArgumentException))]
    public async Task Key_survives_a_stalled_rendering_only_if_the_messages_keep_their_order(bool isOrdered, Type? failure)
    {
        await using StalledTab tab = new(isOrdered);

        Exception? error = await Xunit.Record.ExceptionAsync(() => tab.Dispatcher.InvokeAsync(tab.TypeWhileTheFieldClosesAsync));

        (error?.GetType()).ShouldBe(failure);
    }

    private sealed class Page : IComponent
    {
        public RenderHandle Handle { get; private set; }

        public void Attach(RenderHandle renderHandle) => Handle = renderHandle;

        public Task SetParametersAsync(ParameterView parameters) => Task.CompletedTask;
    }

    private sealed class StalledTab(bool isOrdered) : Renderer(new ServiceCollection().BuildServiceProvider(), NullLoggerFactory.Instance)
    {
        private readonly OrderedMessages _messages = new();
        private readonly Page _page = new();
        private Task? _key;

        public override Dispatcher Dispatcher { get; } = Dispatcher.CreateDefault();

        public async Task TypeWhileTheFieldClosesAsync()
        {
            await _messages.OnCircuitOpenedAsync(null!, default);
            AssignRootComponentId(_page);
            _page.Handle.Render(page =>
            {
                page.OpenElement(0, "input");
                page.AddAttribute(1, "onkeyup", new Action(() => { }));
                page.CloseElement();
            });
            _page.Handle.Render(_ => { });
            await _key.ShouldNotBeNull();
        }

        protected override void HandleException(Exception exception) => throw exception;

        // The key and the acknowledgement both arrive before the renderer's thread continues.
        protected override Task UpdateDisplayAsync(in RenderBatch renderBatch)
        {
            TaskCompletionSource shown = new();
            if (renderBatch.DisposedEventHandlerIDs is { Count: 1, Array: [var handler, ..] })
            {
                Thread connection = new(() =>
                {
                    _key = ReceiveAsync(() => Dispatcher.InvokeAsync(() => DispatchEventAsync(handler, null, EventArgs.Empty)));
                    _ = ReceiveAsync(() => Task.FromResult(shown.TrySetResult()));
                });
                connection.Start();
                connection.Join();
            }
            return shown.Task;
        }

        private Task ReceiveAsync(Func<Task> handle) => isOrdered ? _messages.CreateInboundActivityHandler(_ => handle())(null!) : handle();
    }
}
