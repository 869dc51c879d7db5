using System.Net;
using System.Text;
using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Kafka;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Regions;

/// <summary>A cluster of one server in this process. It keeps its folder and its Kafka port when it starts again.</summary>
internal sealed class Region(string name, TestSite site) : IAsyncDisposable
{
    private readonly string _folder = TestSite.CreateFolder();
    private readonly int _port = FreePorts.Next();
    private string[] _settings = [];
    private EmbeddedServer? _server;
    private StreamHouseClient? _client;

    public string Name => name;

    /// <summary>The setting by which another server links to this one.</summary>
    public string Link => $"Links:{name}:Address={Kafka}";

    public string Kafka => $"127.0.0.1:{_port}";

    public StreamHouseClient Client => _client!;

    public Uri Grpc => _server!.Grpc;

    public Uri Http => _server!.Http;

    /// <param name="settings">More settings. Without any, those of the last start.</param>
    public async Task StartAsync(params string[] settings)
    {
        _settings = settings.Length > 0 ? settings : _settings;
        _server = await site.In(_folder).WithDefaults("Regions:SyncInterval=100ms", "NodeLog:FileBytes=4194304")
            .With([$"KafkaPort={_port}", $"Regions:Name={name}", .. _settings]).StartEmbeddedAsync();
        _client = new StreamHouseClient(_server.Grpc.ToString());
    }

    public async Task StopAsync()
    {
        await (_client?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);
        if (_server is { Log: [_, ..] log })
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"The log of {name}:\n{log}");
        }
        (_client, _server) = (null, null);
    }

    /// <summary>Runs a line of streamctl, and checks its exit code and what it prints.</summary>
    public Task<CliRun> RunAsync(string line, int exitCode = 0, params string[] phrases) => CliRun.CheckAsync(_server!.Grpc, line, exitCode, phrases);

    /// <summary>Sends a request of the form <c>METHOD PATH [BODY]</c>, checks its status, and returns its JSON.</summary>
    public async Task<JsonElement> SendAsync(string request, HttpStatusCode status = HttpStatusCode.OK, string? origin = null)
    {
        string[] parts = request.Split(' ', 3);
        using HttpClient http = new() { BaseAddress = Http };
        using HttpRequestMessage message = new(new HttpMethod(parts[0]), parts[1]);
        message.Content = parts.Length > 2 ? new StringContent(parts[2], Encoding.UTF8, "application/json") : null;
        if (origin is not null)
        {
            message.Headers.Add("Origin", origin);
        }
        using HttpResponseMessage response = await http.SendAsync(message, Ct);
        string body = await response.Content.ReadAsStringAsync(Ct);
        response.StatusCode.ShouldBe(status, $"{request}: {body}");
        return JsonElement.Parse(body.Length > 0 ? body : "null");
    }

    /// <summary>Sends one record over Kafka's protocol, and returns the error.</summary>
    public async Task<KafkaErrorCode> ProduceOverKafkaAsync(string topic, string? key, string? value, int partition = 0, string? header = null)
    {
        using RawClient kafka = await RawClient.ConnectAsync(new IPEndPoint(IPAddress.Loopback, _port));
        return (await kafka.ProduceAsync(topic, BatchOf(key, value, header), partition: partition)).ErrorCode;
    }

    /// <summary>Its transactions stay open for as long as a test runs, even on a busy machine.</summary>
    public Producer CreateTransactionalProducer() =>
        Client.CreateProducer(new ProducerOptions { TransactionalId = "test", TransactionTimeout = TimeSpan.FromMinutes(10) });

    /// <summary>Creates a topic with one partition, and writes values to it.</summary>
    public async Task CreateAsync(string topic, params string[] values)
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, Ct);
        await (values.Length > 0 ? RunAsync($"produce {topic} {string.Join(' ', values)}") : Task.CompletedTask);
    }

    /// <summary>Returns the values of a partition, in order.</summary>
    public async Task<string[]> ReadAsync(string topic, int partition = 0) =>
        (await CliRun.RunAsync(_server!.Grpc, "consume", topic, "--partition", $"{partition}", "-o", "raw")).Lines;

    /// <summary>Waits until the first partition has exactly these values.</summary>
    public Task UntilItHasAsync(string topic, params string[] values) =>
        Eventually.TrueAsync(async () => (await ReadAsync(topic)).SequenceEqual(values), $"{topic} at {name} has {string.Join(' ', values)}");

    public Task<MirrorInfo> UntilAsync(string topic, Func<MirrorInfo, bool> condition) =>
        Eventually.ValueAsync(() => Client.Mirrors.GetAsync(topic, Ct), condition, $"a state of {topic} at {name}");

    public async Task<long?> ReadOffsetAsync(string group, string topic) =>
        (await Client.Admin.FetchGroupOffsetsAsync(group, ct: Ct)).Where(o => o.Topic == topic).Select(o => (long?)o.Offset).SingleOrDefault();

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static byte[] BatchOf(string? key, string? value, string? header) => TestBatch.Of(
        [new(TestBatch.Utf8(value), key, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), header is null ? [] : [new(header, new byte[1])])]);
}
