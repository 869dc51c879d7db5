using System.Text.Json;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Services.Security.Copying;

namespace StreamHouse.Registry.Following;

/// <summary>Reads the settings of a topic at a link's source. Null if the source lacks the API.</summary>
internal delegate Task<IReadOnlyDictionary<string, string>?> SettingsReader(string topic, CancellationToken ct);

/// <summary>Reads the registry of another StreamHouse through the link's own connection.</summary>
internal sealed class LinkOrigin(SettingsReader read) : ISchemaOrigin
{
    private (string? Stamp, OriginListing Listing)? _last;
    private Dictionary<int, SchemaSource> _page = [];

    // The stamp is read first. So a change between two pages makes the next call list again.
    public async Task<OriginListing> ListAsync(CancellationToken ct)
    {
        LinkAnswer head = await AskAsync(LinkAnswers.Stamp, ct);
        if (_last is { } last && last.Stamp == head.Stamp)
        {
            return last.Listing;
        }
        List<OriginVersion> versions = [];
        for (string after = "0:"; (await AskAsync($"{LinkAnswers.VersionsAfter}:{after}", ct)).Versions is [_, ..] page;)
        {
            versions.AddRange(
                versions.Count < OriginListing.VersionsMax && page.TrueForAll(static v => v?.Subject is not null)
                    ? page : throw new IOException("The source's list of versions is invalid, or too long."));
            after = $"{page[^1].Number}:{page[^1].Subject}";
        }
        (_last, _page) = ((head.Stamp, new OriginListing(versions, head.Counter)), []);
        return _last.Value.Listing;
    }

    public async Task<SchemaSource> ReadAsync(OriginVersion version, CancellationToken ct)
    {
        if (!_page.ContainsKey(version.Id))
        {
            _page = (await AskAsync($"{LinkAnswers.SchemasFrom}:{version.Id}", ct)).Schemas ?? [];
        }
        return _page.GetValueOrDefault(version.Id) is { Text: not null } schema && Enum.IsDefined(schema.Format)
            && schema.References?.All(static link => link is { Name: not null, Subject: not null }) == true
            ? schema : throw new IOException($"The source lists the schema {version.Id}, but does not return it.");
    }

    /// <summary>See <see cref="LinkAnswer.Hidden"/>. It may run beside other calls.</summary>
    public async Task<int> CountHiddenAsync(string topic, CancellationToken ct) => (await AskAsync($"{LinkAnswers.Hidden}:{topic}", ct)).Hidden;

    private async Task<LinkAnswer> AskAsync(string question, CancellationToken ct)
    {
        try
        {
            string json = (await read(ISchemaAnswers.Prefix + question, ct))?.GetValueOrDefault(ISchemaAnswers.Fact) ?? "";
            return JsonSerializer.Deserialize(json, LinkJson.Default.LinkAnswer) ?? throw new JsonException();
        }
        catch (JsonException e)
        {
            throw new IOException("The source's answer about its schemas is invalid.", e);
        }
    }
}
