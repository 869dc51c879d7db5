using Confluent.Kafka;
using StreamHouse.Client;
using StreamHouse.Testing;

namespace StreamHouse.Registry.Tests;

/// <summary>A test server with clients of the registry.</summary>
internal sealed class Rig : IAsyncDisposable
{
    private Rig(TestServer server, string? user) =>
        (Server, Rest, Client) = (server, new Rest(server.HttpAddress, user), ClientOf(server, user));

    public TestServer Server { get; }

    public Rest Rest { get; }

    public StreamHouseClient Client { get; }

    public static async Task<Rig> StartAsync(params string[] settings)
    {
        TestServerOptions options = new()
        {
            Settings = { ["Limits:FailuresPerSecondMax"] = "10000", ["Security:LoginTimeout"] = "2m", ["Tail:WaitTimeout"] = "2m" },
        };
        Array.ForEach(settings, setting => options.Settings[setting.Split('=')[0]] = setting.Split('=', 2)[1]);
        TestServer server = await TestServer.StartAsync(options, new StoppedStopwatch(), CancellationToken.None);
        return new Rig(server, options.Settings.ContainsKey("Security:AdminPassword") ? "admin" : null);
    }

    public static StreamHouseClient ClientOf(TestServer server, string? user) => new(new StreamHouseClientOptions
    {
        Addresses = [server.GrpcAddress], Login = user is null ? new() : new() { User = user, Password = $"{user}-secret" },
        ConnectTimeout = Eventually.Limit, CallTimeout = Eventually.Limit,
    });

    public static byte[] Framed(int id, params byte[] payload) => [0, (byte)(id >> 24), (byte)(id >> 16), (byte)(id >> 8), (byte)id, .. payload];

    /// <summary>Creates a topic with settings such as <c>name=value</c>.</summary>
    public Task CreateTopicAsync(string name, params string[] settings) => Client.Admin.CreateTopicAsync(
        new NewTopic(name) { Partitions = 1, Config = settings.Select(s => s.Split('=')).ToDictionary(s => s[0], s => s[1]) });

    /// <summary>Produces one batch over HTTP. Returns null, or the reason of its refusal.</summary>
    public async Task<string?> ProduceAsync(string topic, params (byte[]? Key, byte[]? Value)[] records)
    {
        Answer answer = await Rest.SendAsync(
            $"POST /v1/topics/{topic}/records?encoding=base64", new { records = records.Select(r => new { key = r.Key, value = r.Value }) },
            "application/json");
        return answer.Status == 200 ? null : $"{answer.Json.GetProperty("code")}: {answer.Json.GetProperty("detail")}";
    }

    public IProducer<byte[]?, byte[]?> KafkaProducer(CompressionType compression = CompressionType.None) => new ProducerBuilder<byte[]?, byte[]?>(
        new ProducerConfig { BootstrapServers = Server.BootstrapServers, CompressionType = compression, EnableIdempotence = true })
        .SetLogHandler((_, _) => { }).Build();

    public async ValueTask DisposeAsync()
    {
        Rest.Dispose();
        await Client.DisposeAsync();
        await Server.DisposeAsync();
    }

    /// <summary>Timers fire, but no time elapses. So comparisons, trials, searches and checks never use up their time.</summary>
    private sealed class StoppedStopwatch : TimeProvider
    {
        private readonly long _timestamp = System.GetTimestamp();

        public override long GetTimestamp() => _timestamp;
    }
}
