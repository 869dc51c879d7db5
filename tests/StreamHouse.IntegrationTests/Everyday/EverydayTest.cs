using System.Text;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Everyday;

/// <summary>One server for the tests of a class.</summary>
public sealed class EverydayServer : IAsyncLifetime
{
    internal EmbeddedServer Running { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Running = await TestSite.Quiet.With(BackgroundWork.Checkpoints)
        .With("Http:Hosts=streams.example.org")
        .StartEmbeddedAsync();

    public ValueTask DisposeAsync() => Running.DisposeAsync();
}

/// <summary>Uses a server as people do: by streamctl and HTTP.</summary>
public abstract class EverydayTest(EverydayServer server) : IClassFixture<EverydayServer>, IDisposable
{
    internal EmbeddedServer Server { get; } = server.Running;

    protected StreamHouseClient Client { get; } = new(server.Running.Grpc.ToString());

    protected HttpClient Http { get; } = new() { BaseAddress = server.Running.Http };

    public void Dispose()
    {
        Client.Dispose();
        Http.Dispose();
        GC.SuppressFinalize(this);
    }

    internal Task<CliRun> RunAsync(params string[] args) => CliRun.RunAsync(Server.Grpc, args);

    internal Task<CliRun> PipeAsync(byte[] input, params string[] args) => CliRun.RunAsync(Server.Grpc, input, args, Ct);

    /// <summary>Runs streamctl on a terminal, and types an answer.</summary>
    internal Task<CliRun> AnswerAsync(string answer, params string[] args) => CliRun.AnswerAsync(Server.Grpc, answer, args);

    protected static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    protected async Task<string> TopicAsync(int partitions = 1, params string[] settings) => (await Client.Admin.CreateTopicAsync(
        new NewTopic($"t{Guid.NewGuid():N}")
        {
            Partitions = partitions, Config = settings.Select(
            s => s.Split('=')).ToDictionary(s => s[0], s => s[1])
        })).Name;

    /// <summary>Returns the records as KEY|VALUE.</summary>
    protected async Task<string[]> ReadAsync(string topic) => (await RunAsync("consume", topic, "-o", "raw", "--key-separator", "|")).Lines;

    /// <summary>Returns the status and the body.</summary>
    protected async Task<string> PostAsync(string path, byte[] body, string type = "application/x-ndjson")
    {
        using HttpResponseMessage response = await Http.PostAsync(path, new ByteArrayContent(body) { Headers = { ContentType = new(type) } }, Ct);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync(Ct)}";
    }
}
