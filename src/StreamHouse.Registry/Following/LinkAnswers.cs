using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Contracts;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Copying;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Registry.Following;

/// <summary>An answer to a link. Other releases read it, so its fields are only added to.</summary>
internal sealed record LinkAnswer
{
    /// <summary>Changes with the registry and with the rights.</summary>
    public string? Stamp { get; init; }

    public long Counter { get; init; }

    /// <summary>The next versions by subject and number. An empty page ends the list.</summary>
    public List<OriginVersion>? Versions { get; init; }

    public Dictionary<int, SchemaSource>? Schemas { get; init; }

    /// <summary>The number of subjects that a topic may use, and that the link may not read.</summary>
    public int Hidden { get; init; }
}

/// <summary>Answers the questions of <see cref="LinkOrigin"/>.</summary>
internal sealed class LinkAnswers(CatalogKeeper keeper) : ISchemaAnswers
{
    public const string Stamp = "stamp", VersionsAfter = "versions", SchemasFrom = "schemas", Hidden = "hidden";

    private const int PageVersions = 500, PageBytes = 256 << 10;

    public async Task<string> AnswerAsync(Caller caller, string question, CancellationToken ct)
    {
        // A promotion relies on the answer, so an old copy must not give it.
        Catalog catalog = keeper.IsComplete ? keeper.Current : await keeper.ReadAsync().WaitAsync(ct);
        LinkAnswer answer = question.Split(':', 3) switch
        {
            [Stamp] => new() { Stamp = $"{catalog.Revision}.{catalog.LastId}.{caller.Access.Rules.Current.Version}", Counter = catalog.LastId },
            [VersionsAfter, var number, var subject] => new() { Versions = ListVersions(caller, catalog, new(subject, NumberOf(number), 0)) },
            [SchemasFrom, var id] => new() { Schemas = ListSchemas(caller, catalog, NumberOf(id)) },
            [Hidden, var topic] => new() { Hidden = CountHidden(caller, catalog, topic) },
            _ => throw Unknown(),
        };
        return JsonSerializer.Serialize(answer, LinkJson.Default.LinkAnswer);
    }

    private static BrokerException Unknown() => new(BrokerErrorCode.InvalidRequest, "This server does not know that question about its schemas.");

    private static int NumberOf(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int n) ? n : throw Unknown();

    private static List<OriginVersion> ListVersions(Caller caller, Catalog catalog, SubjectVersion after) =>
    [
        .. catalog.Versions.From(after).Where(v => (v.Subject, v.Number) != (after.Subject, after.Number) && caller.May(Right.ReadSubject, v.Subject))
            .Take(PageVersions)
            .Select(v => new OriginVersion(v.Subject, v.Number, v.Id, catalog.SchemaOf(v).Guid, v.IsDeleted, catalog.LevelOf(v.Subject).Name())),
    ];

    private static Dictionary<int, SchemaSource> ListSchemas(Caller caller, Catalog catalog, int first)
    {
        Dictionary<int, SchemaSource> page = [];
        long bytes = 0;
        foreach (SubjectVersion use in catalog.UsesFrom(first).Where(use => !page.ContainsKey(use.Id) && caller.May(Right.ReadSubject, use.Subject)))
        {
            StoredSchema schema = catalog.SchemaOf(use);
            bytes += schema.Bytes;
            if (bytes > PageBytes && page.Count > 0)
            {
                break;
            }
            page[use.Id] = schema.ToSource();
        }
        return page;
    }

    private static int CountHidden(Caller caller, Catalog catalog, string topic)
    {
        caller.Demand(Right.DescribeTopicSettings, topic);
        return catalog.Versions.Select(static v => v.Subject).Distinct()
            .Count(subject => SubjectNames.MayServe(subject, topic) && !caller.May(Right.ReadSubject, subject));
    }
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(LinkAnswer))]
internal sealed partial class LinkJson : JsonSerializerContext;
