using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace StreamHouse.Registry.Tests;

/// <summary>A response of the registry's routes.</summary>
internal sealed record Answer(int Status, string Text, HttpResponseHeaders Headers)
{
    public JsonElement Json => JsonElement.Parse(Text);

    /// <summary>The error code, or 200.</summary>
    public int Code => Status == 200 ? 200 : Json.GetProperty("error_code").GetInt32();

    public string Message => Json.GetProperty("message").GetString()!;

    public JsonElement this[string name] => Status == 200 ? Json.GetProperty(name) : throw new InvalidOperationException(Text);
}

/// <summary>A client of the registry's routes.</summary>
internal sealed class Rest(string address, string? user = null, bool isOldClient = false) : IDisposable
{
    public const string Type = "application/vnd.schemaregistry.v1+json";

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false })
    {
        DefaultRequestHeaders =
        {
            Authorization = user is null ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{user}-secret"))),
        },
    };

    /// <summary>An Avro record whose fields are given as <c>name:type</c>, or <c>name:type=default</c>.</summary>
    public static string Record(string name, params string[] fields) =>
        $$"""{"type":"record","name":"{{name}}","fields":[{{string.Join(',', fields.Select(field => Field(field.Split(':', '='))))}}]}""";

    public static object[] Link(string name, string subject, int version = 1) => [new { name, subject, version }];

    /// <summary>Sends a line such as <c>GET /subjects</c>. Strings and bytes are sent as they are, and any other body as JSON.</summary>
    public async Task<Answer> SendAsync(string line, object? body = null, string type = Type)
    {
        string[] words = line.Split(' ', 2);
        using HttpRequestMessage request = new(new HttpMethod(words[0]), address.TrimEnd('/') + words[1])
        {
            Content = body is null ? null : body is byte[] bytes ? new ByteArrayContent(bytes)
                : new StringContent(body as string ?? JsonSerializer.Serialize(body), Encoding.UTF8, type),
        };
        request.Headers.Add("Confluent-Accept-Unknown-Properties", isOldClient ? [] : (string[])["true"]);
        using HttpResponseMessage response = await _http.SendAsync(request);
        return new Answer((int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers);
    }

    public async Task<Answer> ExpectAsync(int code, string line, object? body = null)
    {
        Answer answer = await SendAsync(line, body);
        answer.Code.ShouldBe(code, $"{line}: {answer.Text}");
        return answer;
    }

    public async Task<string> TextAsync(string line, object? body = null) => (await ExpectAsync(200, line, body)).Text;

    public async Task<int> RegisterAsync(string subject, string schema, string? schemaType = null, object[]? references = null) =>
        (await SendAsync($"POST /subjects/{Uri.EscapeDataString(subject)}/versions", new { schema, schemaType, references }))["id"].GetInt32();

    public void Dispose() => _http.Dispose();

    private static string Field(string[] parts) =>
        $$"""{"name":"{{parts[0]}}","type":"{{parts[1]}}"{{(parts.Length > 2 ? $",\"default\":{parts[2]}" : "")}}}""";
}
