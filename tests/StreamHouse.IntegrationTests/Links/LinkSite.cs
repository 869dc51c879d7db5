using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Hosting;
using StreamHouse.Links;
using StreamHouse.Links.Settings;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Links;

/// <summary>A server in the test's process, at either end of a link. The test can reach its engine.</summary>
internal sealed class LinkSite : IAsyncDisposable
{
    public const string Password = "very-secret";

    /// <summary>Requires logins. The super user admin has <see cref="Password"/>.</summary>
    public static readonly string[] Logins = ["Security:CreateAdmin=true", $"Security:AdminPassword={Password}"];

    public static readonly string[] Quick = ["Regions:SyncInterval=100ms", "Regions:StandstillTime=500ms", "Groups:InitialRebalanceDelay=1ms"];

    private string? _folder;
    private StreamHouseServer _server = null!;

    public IBroker Broker { get; private set; } = null!;

    public IMirrors Mirrors => Broker.Mirrors!;

    public StreamHouseClient Client { get; private set; } = null!;

    public LogLines Log { get; private init; } = null!;

    public ServerEndpoints Endpoints => _server.Endpoints;

    public string Kafka => Endpoints.Kafka;

    /// <summary>The settings of a real Kafka client without a login.</summary>
    public ClientConfig Plain => new() { BootstrapServers = Kafka };

    /// <summary>Starts a single server.</summary>
    /// <param name="settings">As <c>key=value</c>.</param>
    public static async Task<LinkSite> StartAsync(params string[] settings)
    {
        string folder = Directory.CreateTempSubdirectory("streamhouse-link-").FullName;
        StreamHouseServerOptions options = new() { LoggerFactory = new LogLines(), Output = TextWriter.Null };
        string[] all = [$"DataDir={folder}", "KafkaPort=0", "GrpcPort=0", "HttpPort=0", ClusterSite.NoRetention, .. Quick, .. settings];
        foreach (string[] pair in all.Select(s => s.Split('=', 2)))
        {
            options.Settings[pair[0]] = pair[1];
        }
        LinkSite site = await StartAsync(options);
        site._folder = folder;
        return site;
    }

    public static async Task<LinkSite> StartAsync(StreamHouseServerOptions options)
    {
        LinkSite site = new() { Log = (LogLines)options.LoggerFactory! };
        site._server = await StreamHouseServer.StartAsync(
            options, host => host with { WrapBroker = broker => site.Broker = broker }, TestContext.Current.CancellationToken);
        site.Client = new(new StreamHouseClientOptions
        {
            Addresses = [site.Endpoints.Grpc],
            Login = options.Settings.ContainsKey("Security:CreateAdmin") ? new() { User = "admin", Password = Password } : new(),
        });
        return site;
    }

    /// <summary>Returns a link to this server.</summary>
    public KafkaLink Link(SourceOptions? options = null) => new((options ?? new()) with { Address = Kafka, Timeout = Eventually.Limit });

    public Task CreateTopicAsync(string name, int partitions = 1) => Client.Admin.CreateTopicAsync(new(name) { Partitions = partitions });

    /// <summary>Waits until a mirror meets a condition. A failure shows its last status.</summary>
    public async Task<MirrorStatus> AwaitMirrorAsync(string topic, Func<MirrorStatus, bool> condition)
    {
        MirrorStatus? last = null;
        try
        {
            await Eventually.TrueAsync(async () => condition(last = (await Mirrors.DescribeAsync(topic, default)).Mirrors.Single()));
            return last!;
        }
        finally
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"{last}\n{string.Join('\n', last?.Partitions ?? [])}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await _server.DisposeAsync();
        if (_folder is not null)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(
                string.Join('\n', Log.All.Where(line => !line.StartsWith("Info", StringComparison.Ordinal))));
            Directory.Delete(_folder, recursive: true);
        }
    }
}
