using StreamHouse.Hosting;
using StreamHouse.Hosting.Engines;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Sites;

/// <summary>
/// The real server inside the process of the tests, on free loopback ports. A process costs two seconds of processor time more. Use
/// one only for what needs a process: kills, signals, limits, the command line, the environment and the console.
/// </summary>
internal sealed class EmbeddedServer : IRunningServer
{
    private readonly bool _ownsFolder;
    private StreamHouseServer? _server;

    private EmbeddedServer(string? dataFolder)
    {
        _ownsFolder = dataFolder is null;
        DataFolder = dataFolder ?? TestSite.CreateFolder();
    }

    public string DataFolder { get; }

    public Uri Grpc => new(_server!.Endpoints.Grpc);

    public Uri Http => new(_server!.Endpoints.Http);

    public string Kafka => _server!.Endpoints.Kafka;

    public ServerEndpoints Endpoints => _server!.Endpoints;

    public LogLines Lines { get; } = new();

    /// <summary>The log so far.</summary>
    public string Log => string.Join('\n', Lines.All);

    public static async Task<EmbeddedServer> StartAsync(TestSite site, Func<Surroundings, Surroundings>? change)
    {
        site.CheckTier();
        EmbeddedServer server = new(site.Folder);
        StreamHouseServerOptions options = site.In(server.DataFolder).ToOptions(server.Lines);
        try
        {
            server._server = await StreamHouseServer.StartAsync(options, change ?? (host => host), TestContext.Current.CancellationToken);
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
