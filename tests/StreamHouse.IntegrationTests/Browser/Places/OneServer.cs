using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Browser.Places;

public sealed class OneServer : ConsolePlace
{
    private ServerProcess? _server;

    public override async ValueTask InitializeAsync()
    {
        _server = await TestSite.Busy.With(Settings).StartProcessAsync();
        (Http, Grpc, Servers) = (_server.Http, _server.Grpc, [_server.Http]);
    }

    protected override ValueTask StopAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;
}
