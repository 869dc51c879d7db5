using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Client.Administration;

/// <summary>
/// Reads another registry by Confluent's protocol, for an import or a link. It goes subject by subject, because other registries lack the route
/// <c>/schemas</c> or cut its list. It follows no redirect, so the login reaches only the given host. Thread-safe.
/// </summary>
internal abstract class ConfluentReader(Uri url, AuthenticationHeaderValue? login, TlsCredentials tls, TimeSpan timeout) : IDisposable
{
    public const int RequestsAtOnce = 4;
    protected const int ResponseBytesMax = 32 << 20;

    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = !url.IsLoopback,
        SslOptions = { ClientCertificateContext = tls.Own, CertificateChainPolicy = tls.CreatePolicy() },
    })
    {
        Timeout = timeout > TimeSpan.Zero && timeout < TimeSpan.FromDays(1) ? timeout : TimeSpan.FromDays(1),
        MaxResponseContentBufferSize = ResponseBytesMax,
    };

    public string Address { get; } = url.AbsoluteUri.TrimEnd('/');

    protected AuthenticationHeaderValue? Login => login;

    /// <summary>Returns a field of an object, unless it is missing or null.</summary>
    public static JsonElement? Optional(JsonElement json, string name) =>
        json.TryGetProperty(name, out JsonElement found) && found.ValueKind != JsonValueKind.Null ? found : null;

    /// <summary>Gets a document, and reads it. Returns null for the status 404.</summary>
    /// <param name="path">The escaped path with its query.</param>
    /// <param name="read">Reads the document. It may throw the exceptions of <see cref="JsonElement"/>.</param>
    public async Task<T?> GetAsync<T>(string path, Func<JsonElement, T?> read, CancellationToken ct)
        where T : class
    {
        using HttpResponseMessage response = await SendAsync(path, ct).ConfigureAwait(false);
        ReadOnlyMemory<byte> body = PlainText.TextInput.WithoutMark(await response.Content.ReadAsByteArrayAsync(ct).ConfigureAwait(false));
        try
        {
            return response.StatusCode == HttpStatusCode.NotFound ? null
                : response.IsSuccessStatusCode ? read(JsonElement.Parse(body.Span))
                : throw Refusal(path, response, body);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw Unreadable(path, e);
        }
    }

    /// <summary>Lists all subjects, also deleted ones. Null if the route is missing.</summary>
    public Task<string[]?> ListSubjectsAsync(CancellationToken ct) =>
        GetAsync<string[]>("/subjects?deleted=true", static json => [.. json.EnumerateArray().Select(TextOf)], ct);

    /// <summary>Lists the versions of a subject, and whether each is deleted.</summary>
    public async Task<Dictionary<int, bool>> ListVersionsAsync(string subject, CancellationToken ct)
    {
        // In this order, a version that is registered meanwhile does not count as deleted.
        HashSet<int> all = await ListNumbersAsync(subject, "?deleted=true", ct).ConfigureAwait(false);
        HashSet<int> live = await ListNumbersAsync(subject, "", ct).ConfigureAwait(false);
        return all.Union(live).ToDictionary(number => number, number => !live.Contains(number));
    }

    /// <summary>Reads a version. Null if the registry lacks it.</summary>
    /// <param name="resolve">Turns the subject in a reference into the one that it means.</param>
    public Task<SchemaVersionInfo?> ReadVersionAsync(string subject, int number, Func<string, string> resolve, CancellationToken ct) => GetAsync(
        $"/subjects/{Uri.EscapeDataString(subject)}/versions/{number}?deleted=true",
        json => new SchemaVersionInfo(subject, number, json.GetProperty("id").GetInt32(), DefinitionOf(json, resolve))
        {
            Fingerprint = Guid.TryParse(Optional(json, "guid")?.ToString(), out Guid guid) ? guid : Guid.Empty,
        },
        ct);

    /// <summary>Reads the versions that the given ones refer to, directly or not, because a choice of subjects can leave them out.</summary>
    public static async Task FollowReferencesAsync(IEnumerable<SchemaVersionInfo> known, Func<string, int, Task<SchemaVersionInfo?>> read)
    {
        Queue<SchemaVersionInfo> open = new(known);
        HashSet<(string, int)> asked = [.. open.Select(static version => (version.Subject, version.Version))];
        while (open.TryDequeue(out SchemaVersionInfo? version))
        {
            foreach ((_, string subject, int number) in version.Definition.References.Where(r => r.Version > 0 && asked.Add((r.Subject, r.Version))))
            {
                if (await read(subject, number).ConfigureAwait(false) is { } found)
                {
                    open.Enqueue(found);
                }
            }
        }
    }

    public void Dispose() => _http.Dispose();

    protected virtual async Task<HttpResponseMessage> SendAsync(string path, CancellationToken ct)
    {
        // Otherwise a subject named ".." would change the route.
        Uri target = new(Address + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using HttpRequestMessage request = new(HttpMethod.Get, target) { Headers = { Authorization = login } };
        request.Headers.Add("Accept", "application/vnd.schemaregistry.v1+json, application/json");

        // Confluent Cloud omits the guids without it.
        request.Headers.Add("Confluent-Accept-Unknown-Properties", "true");
        return await _http.SendAsync(request, ct).ConfigureAwait(false);
    }

    protected abstract Exception Refusal(string path, HttpResponseMessage response, ReadOnlyMemory<byte> body);

    protected abstract Exception Unreadable(string path, Exception cause);

    private static string TextOf(JsonElement json) => json.GetString() ?? throw new FormatException("A text is null.");

    private static SchemaDefinition DefinitionOf(JsonElement json, Func<string, string> resolve)
    {
        SchemaType type = Optional(json, "schemaType")?.GetString() switch
        {
            null or "" or "AVRO" => SchemaType.Avro,
            "PROTOBUF" => SchemaType.Protobuf,
            "JSON" => SchemaType.Json,
            var other => throw new FormatException($"The schema type '{other}' is unknown."),
        };
        return new SchemaDefinition(type, TextOf(json.GetProperty("schema")))
        {
            References = Optional(json, "references") is { } references ? [.. references.EnumerateArray().Select(ReferenceOf)] : [],
            Metadata = Optional(json, "metadata")?.GetRawText(),
            RuleSet = Optional(json, "ruleSet")?.GetRawText(),
        };

        SchemaReferenceInfo ReferenceOf(JsonElement link) =>
            new(TextOf(link.GetProperty("name")), resolve(TextOf(link.GetProperty("subject"))), link.GetProperty("version").GetInt32());
    }

    private async Task<HashSet<int>> ListNumbersAsync(string subject, string query, CancellationToken ct) => await GetAsync(
        $"/subjects/{Uri.EscapeDataString(subject)}/versions{query}", static json => json.EnumerateArray().Select(n => n.GetInt32()).ToHashSet(), ct)
        .ConfigureAwait(false) ?? [];
}
