using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Hosting;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Settings;
using StreamHouse.Server.CommandLine;

namespace StreamHouse.Tests.Nodes;

/// <summary>A server with all features of the program, inside this process. It reports the nodes that a test gives it.</summary>
internal sealed class NodeServer(StreamHouseServer server, string folder) : IAsyncDisposable
{
    public string Grpc => server.Endpoints.Grpc;

    public Uri Http => new(server.Endpoints.Http);

    /// <param name="nodes">Null for a server that is not part of a Raft cluster.</param>
    /// <param name="settings">More settings, as <c>key=value</c>.</param>
    public static Task<NodeServer> StartAsync(INodeAdmin? nodes, params string[] settings) =>
        StartWithAsync(ProgramFeatures.Settings, nodes, settings);

    /// <summary>Starts a server with other features than the program's.</summary>
    public static async Task<NodeServer> StartWithAsync(SettingCatalog catalog, INodeAdmin? nodes, params string[] settings)
    {
        string folder = Directory.CreateTempSubdirectory("streamhouse-nodes-").FullName;
        string[] all = [$"DataDir={folder}", "KafkaPort=0", "GrpcPort=0", "HttpPort=0", "NodeLog:FileBytes=4194304", .. settings];
        SettingValues values = new(catalog);
        foreach (string[] setting in all.Select(s => s.Split('=', 2)))
        {
            values.Add(setting[0], new SettingValue(setting[1], "test"));
        }
        Surroundings host = new(values.Bind(), NullLoggerFactory.Instance) { Nodes = nodes };
        return new(await StreamHouseServer.StartAsync(catalog.Features, host, TestContext.Current.CancellationToken), folder);
    }

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }
}
