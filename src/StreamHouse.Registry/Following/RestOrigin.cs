using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Registry.Following;

/// <summary>How to reach a registry that speaks Confluent's protocol.</summary>
/// <param name="ReadLogin">Returns <c>user:password</c>, or null. It may throw <see cref="InvalidDataException"/>.</param>
internal sealed record RestAddress(Uri Url, Func<string?> ReadLogin, TlsFiles Tls, TimeSpan Timeout);

/// <summary>
/// Reads one context of a registry by Confluent's protocol. It goes subject by subject, because other registries lack the route <c>/schemas</c> or
/// cut its list. It follows no redirect, so the login reaches only the given host.
/// </summary>
internal sealed class RestOrigin(RestAddress address, Func<string, bool> isChosen, long bytesMax) : ISchemaOrigin
{
    private const int RequestsAtOnce = 4, ResponseBytesMax = 32 << 20, BytesOfVersion = 200;

    private readonly string _url = address.Url.AbsoluteUri.TrimEnd('/');
    private ConcurrentDictionary<(string, int), Entry> _known = new();
    private OriginListing _listing = new([], 0);
    private long _bytes;

    public async Task<OriginListing> ListAsync(CancellationToken ct)
    {
        ConcurrentDictionary<(string, int), Entry> found = new();
        _bytes = 0;
        try
        {
            using HttpClient http = Open();
            JsonElement subjects = await GetAsync(http, "/subjects?deleted=true", ct) ?? throw new IOException($"{_url} has no route /subjects.");

            // Each context has ids of its own.
            bool namesContext = _url.Contains("/contexts/", StringComparison.Ordinal);
            await Parallel.ForEachAsync(
                subjects.EnumerateArray().Select(TextOf).Where(s => (namesContext || SubjectNames.ContextOf(s) == ".") && isChosen(s)).Distinct(),
                new ParallelOptions { MaxDegreeOfParallelism = RequestsAtOnce, CancellationToken = ct },
                (subject, stop) => ReadSubjectAsync(http, subject, found, stop));
            await ReadReferencesAsync(http, found, ct);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException or RegistryException)
        {
            throw new IOException($"{_url} does not answer as a schema registry does.", e);
        }
        catch (Exception e) when (e is HttpRequestException or InvalidDataException
            || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            throw new IOException($"{_url} cannot be read: {(e is OperationCanceledException ? "It did not respond in time." : e.Message)}", e);
        }
        bool isSame = found.Count == _known.Count && found.All(pair => _known.GetValueOrDefault(pair.Key)?.Version == pair.Value.Version);
        _known = found;
        return _listing = isSame ? _listing : new OriginListing([.. found.Values.Select(static entry => entry.Version)], 0);
    }

    public Task<SchemaSource> ReadAsync(OriginVersion version, CancellationToken ct) =>
        Task.FromResult(_known[(version.Subject, version.Number)].Schema);

    private static string TextOf(JsonElement json) => json.GetString() ?? throw new FormatException();

    private static JsonElement? Optional(JsonElement? json, string name) =>
        json is { } owner && owner.TryGetProperty(name, out JsonElement found) && found.ValueKind != JsonValueKind.Null ? found : null;

    // Each listing reads the files again, so a new password or certificate needs no restart.
    private HttpClient Open()
    {
        TlsCredentials tls = address.Tls.Read();
        string? login = address.ReadLogin();
        SocketsHttpHandler handler = new()
        {
            AllowAutoRedirect = false, UseProxy = !address.Url.IsLoopback,
            SslOptions = { ClientCertificateContext = tls.Own, CertificateChainPolicy = tls.CreatePolicy() },
        };
        return new HttpClient(handler)
        {
            Timeout = address.Timeout,
            MaxResponseContentBufferSize = ResponseBytesMax,
            DefaultRequestHeaders =
            {
                { "Accept", "application/vnd.schemaregistry.v1+json, application/json" },
                { "Confluent-Accept-Unknown-Properties", "true" },
                { "Authorization", login is null ? [] : (string[])[$"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(login))}"] },
            },
        };
    }

    private async ValueTask ReadSubjectAsync(HttpClient http, string subject, ConcurrentDictionary<(string, int), Entry> found, CancellationToken ct)
    {
        // In this order, a version that is registered meanwhile does not count as deleted.
        string name = Uri.EscapeDataString(subject);
        HashSet<int> all = await NumbersAsync("?deleted=true"), live = await NumbersAsync("");
        bool isUnchanged = false;
        string? level = null;
        foreach ((int index, int number) in all.Union(live).OrderDescending().Index())
        {
            Entry? known = _known.GetValueOrDefault((subject, number));
            Entry entry = (isUnchanged ? known : null) ?? await ReadVersionAsync(http, subject, number, ct)
                ?? throw new IOException($"{_url} lists a version {number}, but does not return it.");

            // A subject that was deleted for good uses its numbers again. Then its newest version has another id.
            isUnchanged |= known?.Version.Id == entry.Version.Id;
            if (index == 0)
            {
                level = isUnchanged ? known!.Version.Level
                    : Optional(await GetAsync(http, $"/config/{name}?defaultToGlobal=true", ct), "compatibilityLevel")?.GetString();
            }
            Keep(found, entry with { Version = entry.Version with { IsDeleted = !live.Contains(number), Level = level } });
        }

        async Task<HashSet<int>> NumbersAsync(string query) =>
            await GetAsync(http, $"/subjects/{name}/versions{query}", ct) is { } list ? [.. list.EnumerateArray().Select(n => n.GetInt32())] : [];
    }

    // The chosen subjects may refer to others.
    private async Task ReadReferencesAsync(HttpClient http, ConcurrentDictionary<(string, int), Entry> found, CancellationToken ct)
    {
        HashSet<(string, int)> asked = [.. found.Keys];
        for (Queue<Entry> open = new(found.Values); open.TryDequeue(out Entry? entry);)
        {
            foreach (SchemaLink link in entry.Schema.References.Where(link => asked.Add((link.Subject, link.Version))))
            {
                if (await ReadVersionAsync(http, link.Subject, link.Version, ct) is { } referenced)
                {
                    Keep(found, referenced);
                    open.Enqueue(referenced);
                }
            }
        }
    }

    private void Keep(ConcurrentDictionary<(string, int), Entry> found, Entry entry) =>
        found[(entry.Version.Subject, entry.Version.Number)] = Interlocked.Add(ref _bytes, BytesOfVersion + entry.Schema.Text.Length) <= bytesMax
            ? entry : throw new IOException($"{_url} has more schemas than Registry:BytesMax allows. Choose some with the link's setting Subjects.");

    private async Task<Entry?> ReadVersionAsync(HttpClient http, string subject, int number, CancellationToken ct)
    {
        if (await GetAsync(http, $"/subjects/{Uri.EscapeDataString(subject)}/versions/{number}?deleted=true", ct) is not { } json)
        {
            return null;
        }
        SchemaSource schema = new(
            SettingNames.ParseFormat(Optional(json, "schemaType")?.GetString() is { Length: > 0 } type ? type : "AVRO"),
            TextOf(json.GetProperty("schema")), Optional(json, "references") is { } links ? [.. links.EnumerateArray().Select(LinkOf)] : [])
        {
            Metadata = Optional(json, "metadata")?.GetRawText(), RuleSet = Optional(json, "ruleSet")?.GetRawText(),
        };
        Guid? guid = Guid.TryParse(Optional(json, "guid")?.ToString(), out Guid named) ? named : null;
        return new Entry(new OriginVersion(subject, number, json.GetProperty("id").GetInt32(), guid, IsDeleted: false, Level: null), schema);

        SchemaLink LinkOf(JsonElement link) => new(
            TextOf(link.GetProperty("name")), SubjectNames.Within(SubjectNames.ContextOf(subject), TextOf(link.GetProperty("subject"))),
            link.GetProperty("version").GetInt32());
    }

    /// <returns>Null for the status 404.</returns>
    private async Task<JsonElement?> GetAsync(HttpClient http, string path, CancellationToken ct)
    {
        // Otherwise a subject named ".." would change the route.
        using HttpResponseMessage response =
            await http.GetAsync(new Uri(_url + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }), ct);
        return response.StatusCode == HttpStatusCode.NotFound ? null
            : response.IsSuccessStatusCode ? JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(ct))
            : throw new IOException($"{_url} responded with the status {(int)response.StatusCode}.");
    }

    private sealed record Entry(OriginVersion Version, SchemaSource Schema);
}
