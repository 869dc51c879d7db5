using System.Text.Json.Nodes;
using StreamHouse.Hosting;
using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.IntegrationTests.Releases;

/// <summary>Today's server inside the test process. A failed stop throws.</summary>
internal sealed class EmbeddedHost(string folder, IEnumerable<string> settings) : IServerHost
{
    private StreamHouseServer? _server;

    public async Task<JsonNode> AwaitEndpointsAsync()
    {
        StreamHouseServerOptions options = new() { Settings = { ["DataDir"] = folder, ["GrpcPort"] = "0", ["HttpPort"] = "0", ["KafkaPort"] = "0" } };
        foreach (string[] setting in settings.Select(setting => setting.Split('=', 2)))
        {
            options.Settings[setting[0]] = setting[1];
        }
        _server = await StreamHouseServer.StartAsync(options);
        return new JsonObject { ["grpc"] = _server.Endpoints.Grpc, ["http"] = _server.Endpoints.Http, ["kafka"] = _server.Endpoints.Kafka };
    }

    public async Task<int> StopAsync()
    {
        await _server!.StopAsync();
        return 0;
    }

    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? default;
}
