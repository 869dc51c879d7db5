using System.Collections.Concurrent;
using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.SchemaImport;

/// <summary>What an import copies.</summary>
/// <param name="Versions">The versions of the chosen subjects, and all versions that they refer to.</param>
/// <param name="Levels">The subjects that have a level of their own.</param>
/// <param name="GlobalLevel">The registry's level, or null if it does not tell.</param>
/// <param name="EmptySubjects">The chosen subjects of which the registry returns no version.</param>
internal sealed record SourceContent(
    IReadOnlyList<SchemaVersionInfo> Versions, IReadOnlyDictionary<string, string> Levels, string? GlobalLevel, IReadOnlyList<string> EmptySubjects)
{
    /// <summary>The routes of the settings in which <c>normalize</c> is on.</summary>
    public IReadOnlyList<string> Normalizing { get; init; } = [];
}

/// <summary>Reads another registry subject by subject, because Karapace and Redpanda may lack the route <c>/schemas</c>.</summary>
internal sealed class SourceRegistry(RestConnection source)
{
    private const int RequestsAtOnce = 4;
    private const long CharsMax = 1L << 29, CharsOfVersion = 256;

    private readonly ConcurrentDictionary<(string Subject, int Version), SchemaVersionInfo> _versions = new();
    private readonly ConcurrentDictionary<string, string> _levels = new();
    private readonly ConcurrentQueue<string> _normalizing = new();
    private readonly HashSet<string> _listed = [];
    private long _chars;

    /// <summary>Reads the subjects that the caller chooses. Call it once.</summary>
    public async Task<SourceContent> ReadAsync(Func<string, bool> isChosen, CancellationToken ct)
    {
        string[] subjects = await source.GetAsync<string[]>("/subjects?deleted=true", json => [.. json.EnumerateArray().Select(TextOf)], ct)
            ?? throw new CommandException(ExitCode.Failure, $"{source.Address} is no schema registry: it has no route /subjects.", "Check --from.");
        _listed.UnionWith(subjects);
        string[] chosen = [.. subjects.Where(isChosen).Distinct()];
        await Parallel.ForEachAsync(
            chosen, new ParallelOptions { MaxDegreeOfParallelism = RequestsAtOnce, CancellationToken = ct }, ReadSubjectAsync);
        await ReadReferencesAsync(ct);
        string[] empty = [.. chosen.Except(_versions.Keys.Select(key => key.Subject))];
        return new SourceContent([.. _versions.Values], _levels, await ReadLevelAsync("/config", ct), empty)
        {
            Normalizing = [.. _normalizing.Order(StringComparer.Ordinal)],
        };
    }

    /// <summary>Returns the context in a name such as <c>:.test:orders</c>, or a dot.</summary>
    public static string ContextOf(string subject) =>
        subject.StartsWith(":.", StringComparison.Ordinal) && subject.IndexOf(':', 1) is > 0 and var end ? subject[1..end] : ".";

    private static string TextOf(JsonElement json) => json.GetString() ?? throw new FormatException("A text is null.");

    private static JsonElement? Optional(JsonElement json, string name) =>
        json.TryGetProperty(name, out JsonElement found) && found.ValueKind != JsonValueKind.Null ? found : null;

    private static string? LevelOf(JsonElement json) => (Optional(json, "compatibilityLevel") ?? Optional(json, "compatibility"))?.GetString();

    private SchemaDefinition DefinitionOf(JsonElement json, string context)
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
            References = Optional(json, "references") is { } references ? [.. references.EnumerateArray().Select(r => ReferenceOf(r, context))] : [],
            Metadata = Optional(json, "metadata")?.GetRawText(),
            RuleSet = Optional(json, "ruleSet")?.GetRawText(),
        };
    }

    // A reference without a context means the context of its subject, if that has such a subject.
    private SchemaReferenceInfo ReferenceOf(JsonElement json, string context)
    {
        string subject = TextOf(json.GetProperty("subject")), inside = $":{context}:{subject}";
        subject = _listed.Contains(inside) ? inside : subject.StartsWith(":.:", StringComparison.Ordinal) ? subject[3..] : subject;
        return new(TextOf(json.GetProperty("name")), subject, json.GetProperty("version").GetInt32());
    }

    private async ValueTask ReadSubjectAsync(string subject, CancellationToken ct)
    {
        // In this order, a version that is registered meanwhile does not count as deleted.
        HashSet<int> all = await NumbersAsync(subject, "?deleted=true", ct), live = await NumbersAsync(subject, "", ct);
        foreach (int number in all.Union(live))
        {
            _ = await ReadVersionAsync(subject, number, isDeleted: !live.Contains(number), ct) ?? throw new CommandException(
                ExitCode.Failure, $"{source.Address} lists version {number} of {subject}, but does not return it.",
                "If it was deleted meanwhile, run the import again.");
        }
        if (await ReadLevelAsync($"/config/{Uri.EscapeDataString(subject)}", ct) is { } level)
        {
            _levels[subject] = level;
        }
    }

    private Task<string?> ReadLevelAsync(string route, CancellationToken ct) => source.GetAsync(
        route,
        json =>
        {
            if (Optional(json, "normalize")?.ValueKind == JsonValueKind.True)
            {
                _normalizing.Enqueue(route);
            }
            return LevelOf(json);
        },
        ct);

    // The choice can leave out the subjects that the chosen ones need.
    private async Task ReadReferencesAsync(CancellationToken ct)
    {
        HashSet<(string, int)> asked = [.. _versions.Keys];
        for (Queue<SchemaVersionInfo> open = new(_versions.Values); open.TryDequeue(out SchemaVersionInfo? version);)
        {
            foreach ((_, string subject, int number) in version.Definition.References.Where(r => r.Version > 0 && asked.Add((r.Subject, r.Version))))
            {
                if (await ReadVersionAsync(subject, number, !(await NumbersAsync(subject, "", ct)).Contains(number), ct) is { } found)
                {
                    open.Enqueue(found);
                }
            }
        }
    }

    private async Task<HashSet<int>> NumbersAsync(string subject, string query, CancellationToken ct) => await source.GetAsync(
        $"/subjects/{Uri.EscapeDataString(subject)}/versions{query}", json => json.EnumerateArray().Select(n => n.GetInt32()).ToHashSet(), ct) ?? [];

    private async Task<SchemaVersionInfo?> ReadVersionAsync(string subject, int number, bool isDeleted, CancellationToken ct)
    {
        SchemaVersionInfo? version = await source.GetAsync($"/subjects/{Uri.EscapeDataString(subject)}/versions/{number}?deleted=true", Read, ct);
        return version is null ? null : _versions[(subject, number)] = version;

        SchemaVersionInfo Read(JsonElement json) => Interlocked.Add(ref _chars, CharsOfVersion + json.GetRawText().Length) > CharsMax
            ? throw new CommandException(ExitCode.Failure, "The schemas need more than 1 GiB of memory.", "Import them in parts, with --prefix.")
            : new(subject, number, json.GetProperty("id").GetInt32(), DefinitionOf(json, ContextOf(subject)))
            {
                IsDeleted = isDeleted,
                Fingerprint = Guid.TryParse(Optional(json, "guid")?.ToString(), out Guid guid) ? guid : Guid.Empty,
            };
    }
}
