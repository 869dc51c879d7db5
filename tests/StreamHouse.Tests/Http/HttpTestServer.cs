using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.FrontEnds.Http;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Server.Guides;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Http;

/// <summary>The HTTP API on a loopback port, hosted as in the server.</summary>
internal sealed class HttpTestServer : IAsyncDisposable
{
    private readonly WebListener _listener;

    private HttpTestServer(IBroker broker, HttpApiOptions options, Action<IServiceCollection>? register)
    {
        Metrics = new BrokerMetrics();
        _listener = new WebListener(
            new("HTTP", "--http-port", new(IPAddress.Loopback, 0), 1000),
            Logs,
            services =>
            {
                services.AddSingleton(broker).AddSingleton<IMetricSource>(Metrics).AddSingleton(new FrontEndMetrics(Metrics.Meter)).AddSingleton(Identity);
                services.AddSingleton(new FetchMemory(new KafkaOptions().FetchesBytesMax, PacedClock.Instance)).AddHttpApi(options);
                services.AddSingleton(TestAccess.Open()).AddSingleton<TimeProvider>(PacedClock.Instance).AddGuideLinks();
                register?.Invoke(services);
            },
            static app =>
            {
                app.MapHttpApi();
                app.MapGuides();
            });
    }

    public LogLines Logs { get; } = new() { LevelMin = LogLevel.Warning };

    public BrokerMetrics Metrics { get; }

    /// <summary>What the start page shows of the server.</summary>
    public ServerIdentity Identity { get; } = new("data")
    {
        Listeners =
        [
            new BoundListener("kafka-internal", "Kafka (internal)", new IPEndPoint(IPAddress.Any, 9092), static () => 0),
            new BoundListener("grpc", "gRPC", new IPEndPoint(IPAddress.Loopback, 50051), static () => 0),
        ],
    };

    /// <summary>Closes a connection at once when a test stops reading from it.</summary>
    public HttpClient Client { get; } = new(new SocketsHttpHandler { ResponseDrainTimeout = TimeSpan.Zero }) { Timeout = Eventually.Limit };

    public T Service<T>()
        where T : notnull => _listener.Services.GetRequiredService<T>();

    public static async Task<HttpTestServer> StartAsync(IBroker broker, HttpApiOptions? options = null, Action<IServiceCollection>? register = null)
    {
        var server = new HttpTestServer(broker, options ?? new HttpApiOptions(), register);
        IPEndPoint endpoint = await server._listener.StartAsync(CancellationToken.None);
        server.Client.BaseAddress = new Uri($"http://{endpoint}");
        return server;
    }

    /// <summary>Stops the API as the server does on SIGTERM.</summary>
    public async Task StopAsync(TimeSpan within)
    {
        using var timeout = new CancellationTokenSource(within);
        await _listener.StopAsync(timeout.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync(TimeSpan.FromSeconds(5));
        Client.Dispose();
        await _listener.DisposeAsync();
        Metrics.Dispose();
    }

    /// <summary>Sends a request and reads the whole response.</summary>
    public async Task<Answer> SendAsync(HttpMethod method, string path, string? body = null, string type = "application/json")
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null)
        {
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
            request.Content.Headers.ContentType = type.Length == 0 ? null : MediaTypeHeaderValue.Parse(type);
        }
        return await SendAsync(request);
    }

    public async Task<Answer> SendAsync(HttpRequestMessage request)
    {
        using HttpResponseMessage response = await Client.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        string? type = response.Content.Headers.ContentType?.MediaType;
        return new Answer(response.StatusCode, type, text, response.Headers.ToDictionary(h => h.Key, h => string.Join(",", h.Value)));
    }

    public Task<Answer> GetAsync(string path) => SendAsync(HttpMethod.Get, path);

    public Task<Answer> PostAsync(string path, string body, string type = "application/json") => SendAsync(HttpMethod.Post, path, body, type);

    public async Task CreateTopicAsync(string name, int partitions = 1) =>
        (await PostAsync("/v1/topics", $$"""{"name":"{{name}}","partitions":{{partitions}}}""")).Status.ShouldBe(HttpStatusCode.Created);
}

/// <summary>A response with its body.</summary>
internal sealed record Answer(HttpStatusCode Status, string? Type, string Text, IReadOnlyDictionary<string, string> Headers)
{
    public JsonNode Json => JsonNode.Parse(Text)!;

    /// <summary>Checks that this is a complete problem document, and that its detail contains <paramref name="words"/>.</summary>
    public void ShouldBeProblem(HttpStatusCode status, BrokerErrorCode code, string words)
    {
        Status.ShouldBe(status, Text);
        Type.ShouldBe("application/problem+json");
        ((int)Json["status"]!).ShouldBe((int)status);
        ((string?)Json["code"]).ShouldBe(code.ToString());
        ((bool)Json["retriable"]!).ShouldBe(code.IsRetriable());
        ((string?)Json["type"]).ShouldNotBeNull().ShouldStartWith("urn:streamhouse:problem:");
        ((string?)Json["title"]).ShouldNotBeNullOrEmpty();
        ((string?)Json["instance"]).ShouldNotBeNull().ShouldStartWith("/");
        ((string?)Json["detail"]).ShouldNotBeNull().ShouldContain(words);
        ((string)Json["detail"]!).ShouldNotContain("StreamHouse.FrontEnds", customMessage: "Users do not know the server's types.");
    }
}
