using System.Collections.Concurrent;
using System.Net.Http.Headers;
using System.Text;
using StreamHouse.Client;
using StreamHouse.Client.Administration;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Rpc.Tls;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Registry.Following;

/// <summary>How to reach a registry that speaks Confluent's protocol.</summary>
/// <param name="ReadLogin">Returns <c>user:password</c>, or null. It may throw <see cref="InvalidDataException"/>.</param>
internal sealed record RestAddress(Uri Url, Func<string?> ReadLogin, TlsFiles Tls, TimeSpan Timeout);

/// <summary>Reads one context of a registry by Confluent's protocol.</summary>
internal sealed class RestOrigin(RestAddress address, Func<string, bool> isChosen, long bytesMax) : ISchemaOrigin
{
    private const int BytesOfVersion = 200;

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
            // Each listing reads the files again, so a new password or certificate needs no restart.
            using Reader source = new(address);
            string[] subjects = await source.ListSubjectsAsync(ct) ?? throw new IOException($"{_url} has no route /subjects.");

            // Each context has ids of its own.
            bool namesContext = _url.Contains("/contexts/", StringComparison.Ordinal);
            await Parallel.ForEachAsync(
                subjects.Where(s => (namesContext || SubjectNames.ContextOf(s) == ".") && isChosen(s)).Distinct(),
                new ParallelOptions { MaxDegreeOfParallelism = ConfluentReader.RequestsAtOnce, CancellationToken = ct },
                (subject, stop) => ReadSubjectAsync(source, subject, found, stop));
            await ConfluentReader.FollowReferencesAsync(found.Values.Select(static entry => entry.Read), async (subject, number) =>
                await ReadVersionAsync(source, subject, number, ct) is { } referenced ? Keep(found, referenced).Read : null);
        }
        catch (RegistryException e)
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

    public Task<SchemaSource> ReadAsync(OriginVersion version, CancellationToken ct)
    {
        SchemaDefinition schema = _known[(version.Subject, version.Number)].Read.Definition;
        SchemaFormat format = SettingNames.ParseFormat(schema.Type.ToString().ToUpperInvariant());
        return Task.FromResult(new SchemaSource(format, schema.Text, [.. schema.References.Select(r => new SchemaLink(r.Name, r.Subject, r.Version))])
        {
            Metadata = schema.Metadata, RuleSet = schema.RuleSet,
        });
    }

    private static async Task<Entry?> ReadVersionAsync(Reader source, string subject, int number, CancellationToken ct) =>
        await source.ReadVersionAsync(subject, number, named => SubjectNames.Within(SubjectNames.ContextOf(subject), named), ct) is { } read
            ? new(new(subject, number, read.Id, read.Fingerprint == Guid.Empty ? null : read.Fingerprint, IsDeleted: false, Level: null), read)
            : null;

    private async ValueTask ReadSubjectAsync(Reader source, string subject, ConcurrentDictionary<(string, int), Entry> found, CancellationToken ct)
    {
        Dictionary<int, bool> deleted = await source.ListVersionsAsync(subject, ct);
        bool isUnchanged = false;
        string? level = null;
        foreach ((int index, int number) in deleted.Keys.OrderDescending().Index())
        {
            Entry? known = _known.GetValueOrDefault((subject, number));
            Entry entry = (isUnchanged ? known : null) ?? await ReadVersionAsync(source, subject, number, ct)
                ?? throw new IOException($"{_url} lists a version {number}, but does not return it.");

            // A subject that was deleted for good uses its numbers again. Then its newest version has another id.
            isUnchanged |= known?.Version.Id == entry.Version.Id;
            if (index == 0)
            {
                level = isUnchanged ? known!.Version.Level : await source.GetAsync(
                    $"/config/{Uri.EscapeDataString(subject)}?defaultToGlobal=true",
                    static json => ConfluentReader.Optional(json, "compatibilityLevel")?.GetString(), ct);
            }
            Keep(found, entry with { Version = entry.Version with { IsDeleted = deleted[number], Level = level } });
        }
    }

    private Entry Keep(ConcurrentDictionary<(string, int), Entry> found, Entry entry) => found[(entry.Version.Subject, entry.Version.Number)] =
        Interlocked.Add(ref _bytes, BytesOfVersion + entry.Read.Definition.Text.Length) <= bytesMax
            ? entry : throw new IOException($"{_url} has more schemas than Registry:BytesMax allows. Choose some with the link's setting Subjects.");

    private sealed record Entry(OriginVersion Version, SchemaVersionInfo Read);

    // Its errors quote nothing, because users who may not read the source see them.
    private sealed class Reader(RestAddress address) : ConfluentReader(address.Url, LoginOf(address), address.Tls.Read(), address.Timeout)
    {
        protected override Exception Refusal(string path, HttpResponseMessage response, ReadOnlyMemory<byte> body) =>
            new IOException($"{Address} responded with the status {(int)response.StatusCode}.");

        protected override Exception Unreadable(string path, Exception cause) =>
            new IOException($"{Address} does not answer as a schema registry does.", cause);

        private static AuthenticationHeaderValue? LoginOf(RestAddress address) =>
            address.ReadLogin() is { } login ? new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login))) : null;
    }
}
