using System.Net;
using Microsoft.Extensions.Logging;
using StreamHouse.Client;
using StreamHouse.Hosting;

namespace StreamHouse.Races.Workloads;

/// <summary>The whole server inside this process. With its small limits it uploads, merges and reuses buffers all the time.</summary>
internal sealed record HostedServer(IPEndPoint Kafka, string Grpc, StreamHouseClient Client)
{
    private static readonly string[] Settings =
    [
        "GrpcPort=0", "HttpPort=0", "KafkaPort=0",
        "NodeLog:FileBytes=4194304", "NodeLog:BypassBytes=16384", "LocalUploads:FlushInterval=200ms", "Tail:RetainedBytesMax=0",
        "SegmentCache:BlockBytes=65536", "SegmentCache:BytesMax=1048576", "Merging:Interval=500ms", "Merging:ObjectsMin=4",
        "Lifecycle:RetentionInterval=500ms", "Compaction:Interval=500ms", "Compaction:DirtyBytesMin=0", "Kafka:ConnectionRequestsMax=8",
    ];

    /// <summary>Starts the server, does the work, and stops the server.</summary>
    public static async Task RunAsync(string folder, Func<HostedServer, Task> work)
    {
        using ILoggerFactory logs = CreateLogs();
        StreamHouseServer server = await StartAsync(logs, $"DataDir={folder}");
        await using (StreamHouseClient client = new(server.Endpoints.Grpc))
        {
            await await Task.WhenAny(work(new HostedServer(IPEndPoint.Parse(server.Endpoints.Kafka), server.Endpoints.Grpc, client)), server.Completion);
        }
        await server.StopAsync();
    }

    public static ILoggerFactory CreateLogs() => LoggerFactory.Create(static logging => logging.SetMinimumLevel(LogLevel.Warning)
        .AddFilter("Grpc", LogLevel.None).AddConsole(static console => console.LogToStandardErrorThreshold = LogLevel.Trace));

    /// <summary>Starts a server with the small limits, and with further settings as <c>key=value</c>.</summary>
    public static Task<StreamHouseServer> StartAsync(ILoggerFactory logs, params string[] settings)
    {
        StreamHouseServerOptions options = new() { LoggerFactory = logs };
        foreach (string[] setting in Settings.Concat(settings).Select(s => s.Split('=', 2)))
        {
            options.Settings[setting[0]] = setting[1];
        }
        return StreamHouseServer.StartAsync(options);
    }

    /// <summary>Creates a topic with one partition.</summary>
    public async Task<string> CreateTopicAsync(string name, RecordDurability durability = RecordDurability.Local) =>
        (await Client.Admin.CreateTopicAsync(new NewTopic(name) { Partitions = 1, Durability = durability })).Name;
}
