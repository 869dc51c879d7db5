using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;

namespace StreamHouse.IntegrationTests.Http;

/// <summary>Calls the HTTP API with a plain HTTP client.</summary>
internal sealed class HttpCalls(Uri server) : IDisposable
{
    private readonly HttpClient _client = new(new SocketsHttpHandler { ResponseDrainTimeout = TimeSpan.Zero })
    {
        BaseAddress = server, Timeout = Eventually.Limit,
    };

    public async Task<(HttpStatusCode Status, JsonNode? Answer)> SendAsync(
        HttpMethod method, string path, string? body = null, string type = "application/json")
    {
        using HttpRequestMessage request = new(method, path);
        if (body is not null)
        {
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
            request.Content.Headers.ContentType = MediaTypeHeaderValue.Parse(type);
        }
        using HttpResponseMessage response = await _client.SendAsync(request, Ct);
        string text = await response.Content.ReadAsStringAsync(Ct);
        return (response.StatusCode, text.Length == 0 ? null : JsonNode.Parse(text));
    }

    public Task<string> TextAsync(string path) => _client.GetStringAsync(path, Ct);

    public async Task CreateTopicAsync(string name, int partitions = 1, string durability = "local")
    {
        (HttpStatusCode status, JsonNode? answer) = await SendAsync(
            HttpMethod.Post, "/v1/topics", $$"""{"name":"{{name}}","partitions":{{partitions}},"durability":"{{durability}}"}""");
        status.ShouldBe(HttpStatusCode.Created, answer?.ToJsonString());
    }

    /// <summary>Waits until every partition has a leader. The creation of a topic waits only two seconds for that.</summary>
    public Task UntilLedAsync() => Eventually.TrueAsync(
        async () => JsonNode.Parse(await TextAsync("/v1/cluster/assignments?state=offline"))!["assignments"]!.AsArray().Count == 0,
        "Every partition has a leader");

    public async Task ProduceAsync(string topic, string body)
    {
        (HttpStatusCode status, JsonNode? answer) = await SendAsync(HttpMethod.Post, $"/v1/topics/{topic}/records", body);
        status.ShouldBe(HttpStatusCode.OK, answer?.ToJsonString());
    }

    public async Task<List<JsonNode>> ReadAsync(string path)
    {
        (HttpStatusCode status, JsonNode? answer) = await SendAsync(HttpMethod.Get, path);
        status.ShouldBe(HttpStatusCode.OK, answer?.ToJsonString());
        return [.. answer!["records"]!.AsArray().Select(r => r!)];
    }

    /// <summary>Polls readiness until it has the expected status. The server caches the answer for a second.</summary>
    /// <returns>The last status.</returns>
    public Task<HttpStatusCode> ReadinessAsync(HttpStatusCode expected) =>
        Eventually.ValueAsync(async () => (await SendAsync(HttpMethod.Get, "/health/ready")).Status, status => status == expected);

    /// <summary>Polls readiness until exactly the expected checks fail.</summary>
    public async Task UntilFailingAsync(string[] checks)
    {
        (HttpStatusCode status, JsonNode? answer) = await Eventually.ValueAsync(
            () => SendAsync(HttpMethod.Get, "/health/ready"),
            r => r.Answer!["checks"]!.AsArray().Where(c => (string?)c!["status"] != "ok").Select(c => (string)c!["name"]!).SequenceEqual(checks));
        status.ShouldBe(checks.Length == 0 ? HttpStatusCode.OK : HttpStatusCode.ServiceUnavailable, answer!.ToJsonString());
    }

    /// <summary>The value of a metric with one series.</summary>
    public async Task<double> MetricAsync(string name) => double.Parse(
        (await TextAsync("/metrics")).Split('\n').Single(line => line.Split(' ', '{')[0] == name).Split(' ')[^1], CultureInfo.InvariantCulture);

    public Task UntilMetricAsync(string name, Func<double, bool> condition) => Eventually.ValueAsync(() => MetricAsync(name), condition, name);

    /// <summary>Reads the next events that carry records.</summary>
    public async IAsyncEnumerable<(string Id, string Data)> FollowAsync(string path, string? lastId, int count, [EnumeratorCancellation] CancellationToken ct = default)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct, Ct);
        patience.CancelAfter(Eventually.Limit);
        using HttpRequestMessage request = new(HttpMethod.Get, path);
        if (lastId is not null)
        {
            request.Headers.Add("Last-Event-ID", lastId);
        }
        using HttpResponseMessage response = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, patience.Token);
        response.StatusCode.ShouldBe(HttpStatusCode.OK);
        using StreamReader reader = new(await response.Content.ReadAsStreamAsync(patience.Token));
        string id = "";
        while (count > 0 && await reader.ReadLineAsync(patience.Token) is { } line)
        {
            if (line.StartsWith("id: ", StringComparison.Ordinal))
            {
                id = line[4..];
            }
            else if (line.StartsWith("data: ", StringComparison.Ordinal))
            {
                count--;
                yield return (id, line[6..]);
            }
        }
    }

    public void Dispose() => _client.Dispose();
}
