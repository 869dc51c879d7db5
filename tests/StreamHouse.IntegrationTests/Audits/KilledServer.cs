using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>A server that was killed with ten acknowledged records of the topic "a" in its node log.</summary>
public sealed class KilledServer : IAsyncLifetime
{
    private ServerProcess? _server;

    public async ValueTask InitializeAsync()
    {
        _server = await TestSite.Quiet.StartProcessAsync();
        await Traffic.CreateAsync(_server, "a");
        await Traffic.ProduceAsync(_server, "a", "a", 10);
        await _server.KillAsync();
    }

    public Task CopyToAsync(string folder) => Tool.OutputAsync("cp", ["-a", $"{_server!.DataFolder}/.", folder]);

    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;
}
