using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Hosting;
using StreamHouse.Links;
using StreamHouse.Links.Settings;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Links;

/// <summary>A server in the test's process, at either end of a link. The test can reach its engine.</summary>
internal sealed class LinkSite : IAsyncDisposable
{
    public const string Password = "very-secret";

    /// <summary>Requires logins. The super user admin has <see cref="Password"/>.</summary>
    public static readonly string[] Logins = ["Security:CreateAdmin=true", $"Security:AdminPassword={Password}"];

    public static readonly string[] Quick = ["Regions:SyncInterval=100ms", "Regions:StandstillTime=500ms", "Groups:InitialRebalanceDelay=1ms"];

    private EmbeddedServer _server = null!;

    public IBroker Broker { get; private set; } = null!;

    public IMirrors Mirrors => Broker.Mirrors!;

    public StreamHouseClient Client { get; private set; } = null!;

    public LogLines Log => _server.Lines;

    public ServerEndpoints Endpoints => _server.Endpoints;

    public string Kafka => Endpoints.Kafka;

    /// <summary>The settings of a real Kafka client without a login.</summary>
    public ClientConfig Plain => new() { BootstrapServers = Kafka };

    /// <summary>Starts a single server.</summary>
    /// <param name="settings">As <c>key=value</c>.</param>
    public static Task<LinkSite> StartAsync(params string[] settings) => StartAsync(TestSite.Quiet.With(settings));

    public static async Task<LinkSite> StartAsync(TestSite server)
    {
        Tier.RequireFull("mirrors on the real clock");
        LinkSite site = new();
        site._server = await server.WithDefaults(Quick).StartEmbeddedAsync(host => host with { WrapBroker = broker => site.Broker = broker });
        site.Client = new(new StreamHouseClientOptions
        {
            Addresses = [site.Endpoints.Grpc],
            Login = server.ToOptions().Settings.ContainsKey("Security:CreateAdmin") ? new() { User = "admin", Password = Password } : new(),
        });
        return site;
    }

    /// <summary>Returns a link to this server.</summary>
    public KafkaLink Link(SourceOptions? options = null) => new((options ?? new()) with { Address = Kafka, Timeout = Eventually.Limit });

    public Task CreateTopicAsync(string name, int partitions = 1) => Client.Admin.CreateTopicAsync(new(name) { Partitions = partitions });

    /// <summary>Waits until a mirror meets a condition. A failure shows its last status.</summary>
    public Task<MirrorInfo> AwaitMirrorAsync(string topic, Func<MirrorInfo, bool> condition) => Eventually.ValueAsync(
        async () => (await Mirrors.DescribeAsync(topic, default)).Mirrors.Single(),
        condition,
        explain: last => $"{last}\n{string.Join('\n', last.Partitions)}");

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await _server.DisposeAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', Log.All.Where(line => !line.StartsWith("Info", StringComparison.Ordinal))));
    }
}
