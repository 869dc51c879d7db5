using StreamHouse.Hosting;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Support;

/// <summary>
/// The real server inside the process of the tests, on free loopback ports. A <see cref="ServerProcess"/> costs two seconds of processor time more. Use
/// that one only for what needs a process: kills, signals, limits, the command line, the environment and the console.
/// </summary>
internal sealed class EmbeddedServer : IRunningServer
{
    private readonly LogLines _log = new();
    private readonly bool _ownsFolder;
    private StreamHouseServer? _server;

    private EmbeddedServer(string? dataFolder)
    {
        _ownsFolder = dataFolder is null;
        DataFolder = dataFolder ?? Directory.CreateTempSubdirectory("streamhouse-test-").FullName;
    }

    public string DataFolder { get; }

    public Uri Grpc => new(_server!.Endpoints.Grpc);

    public Uri Http => new(_server!.Endpoints.Http);

    public string Kafka => _server!.Endpoints.Kafka;

    /// <summary>The log so far.</summary>
    public string Log => string.Join('\n', _log.All);

    /// <param name="dataFolder">The data folder, which is kept. Null for a temporary one.</param>
    /// <param name="settings">More settings, as <c>key=value</c>. Retention runs only if they give its interval.</param>
    /// <exception cref="StreamHouseServerException">The server has refused to start.</exception>
    public static async Task<EmbeddedServer> StartAsync(string? dataFolder = null, params string[] settings)
    {
        EmbeddedServer server = new(dataFolder);
        StreamHouseServerOptions options = new()
        {
            Settings = { ["DataDir"] = server.DataFolder, ["KafkaPort"] = "0", ["GrpcPort"] = "0", ["HttpPort"] = "0" },
            LoggerFactory = server._log,
        };
        foreach (string[] setting in settings.Prepend(ClusterSite.NoRetention).Select(s => s.Split('=', 2)))
        {
            options.Settings[setting[0]] = setting[1];
        }
        try
        {
            server._server = await StreamHouseServer.StartAsync(options, TestContext.Current.CancellationToken);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops the server as SIGTERM stops the program. Throws if the program would not exit with 0.</summary>
    public Task StopAsync() => _server!.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);
        if (_ownsFolder && Directory.Exists(DataFolder))
        {
            Directory.Delete(DataFolder, recursive: true);
        }
    }
}
