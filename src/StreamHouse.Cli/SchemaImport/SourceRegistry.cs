using System.Collections.Concurrent;
using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Administration;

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

/// <summary>Reads what an import copies.</summary>
internal sealed class SourceRegistry(RestConnection source)
{
    private const long CharsMax = 1L << 29, CharsOfVersion = 256;

    private readonly ConcurrentDictionary<(string Subject, int Version), SchemaVersionInfo> _versions = new();
    private readonly ConcurrentDictionary<string, string> _levels = new();
    private readonly ConcurrentQueue<string> _normalizing = new();
    private readonly HashSet<string> _listed = [];
    private long _chars;

    /// <summary>Reads the subjects that the caller chooses. Call it once.</summary>
    public async Task<SourceContent> ReadAsync(Func<string, bool> isChosen, CancellationToken ct)
    {
        string[] subjects = await source.ListSubjectsAsync(ct)
            ?? throw new CommandException(ExitCode.Failure, $"{source.Address} is no schema registry: it has no route /subjects.", "Check --from.");
        _listed.UnionWith(subjects);
        string[] chosen = [.. subjects.Where(isChosen).Distinct()];
        await Parallel.ForEachAsync(
            chosen, new ParallelOptions { MaxDegreeOfParallelism = ConfluentReader.RequestsAtOnce, CancellationToken = ct }, ReadSubjectAsync);
        await ConfluentReader.FollowReferencesAsync(_versions.Values, async (subject, number) =>
            await ReadVersionAsync(subject, number, (await source.ListVersionsAsync(subject, ct)).GetValueOrDefault(number, true), ct));
        string[] empty = [.. chosen.Except(_versions.Keys.Select(key => key.Subject))];
        return new SourceContent([.. _versions.Values], _levels, await ReadLevelAsync("/config", ct), empty)
        {
            Normalizing = [.. _normalizing.Order(StringComparer.Ordinal)],
        };
    }

    /// <summary>Returns the context in a name such as <c>:.test:orders</c>, or a dot.</summary>
    public static string ContextOf(string subject) =>
        subject.StartsWith(":.", StringComparison.Ordinal) && subject.IndexOf(':', 1) is > 0 and var end ? subject[1..end] : ".";

    private static string? LevelOf(JsonElement json) =>
        (ConfluentReader.Optional(json, "compatibilityLevel") ?? ConfluentReader.Optional(json, "compatibility"))?.GetString();

    private async ValueTask ReadSubjectAsync(string subject, CancellationToken ct)
    {
        foreach ((int number, bool isDeleted) in await source.ListVersionsAsync(subject, ct))
        {
            _ = await ReadVersionAsync(subject, number, isDeleted, ct) ?? throw new CommandException(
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
            if (ConfluentReader.Optional(json, "normalize")?.ValueKind == JsonValueKind.True)
            {
                _normalizing.Enqueue(route);
            }
            return LevelOf(json);
        },
        ct);

    private async Task<SchemaVersionInfo?> ReadVersionAsync(string subject, int number, bool isDeleted, CancellationToken ct)
    {
        if (await source.ReadVersionAsync(subject, number, named => Resolve(named, ContextOf(subject)), ct) is not { Definition: var schema } version)
        {
            return null;
        }
        long chars = CharsOfVersion + schema.Text.Length + (schema.Metadata?.Length ?? 0) + (schema.RuleSet?.Length ?? 0)
            + schema.References.Sum(static r => CharsOfVersion + r.Name.Length + r.Subject.Length);
        return _versions[(subject, number)] = Interlocked.Add(ref _chars, chars) <= CharsMax
            ? version with { IsDeleted = isDeleted }
            : throw new CommandException(ExitCode.Failure, "The schemas need more than 1 GiB of memory.", "Import them in parts, with --prefix.");
    }

    // A reference without a context means the context of its subject, if that has such a subject.
    private string Resolve(string subject, string context) => _listed.Contains($":{context}:{subject}") ? $":{context}:{subject}"
        : subject.StartsWith(":.:", StringComparison.Ordinal) ? subject[3..] : subject;
}
