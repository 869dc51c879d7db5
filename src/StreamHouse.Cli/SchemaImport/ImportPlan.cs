using StreamHouse.Cli.Schemas;
using StreamHouse.Client;

namespace StreamHouse.Cli.SchemaImport;

/// <summary>Something that cannot be copied. A null subject is the registry, and a null version is a level.</summary>
internal sealed record ImportConflict(string? Subject, int? Version, int? Id, string Problem)
{
    public ImportConflict(SchemaVersionInfo version, string problem)
        : this(version.Subject, version.Version, version.Id, problem)
    {
    }
}

/// <summary>A level that an import sets. A null subject is the registry.</summary>
internal sealed record LevelChange(string? Subject, string Before, string Level);

/// <summary>What an import must write. Making it changes nothing.</summary>
internal sealed class ImportPlan
{
    /// <summary>The versions that are missing here. Each follows those that it refers to.</summary>
    public List<SchemaVersionInfo> Missing { get; } = [];

    /// <summary>The versions that the source has soft-deleted since an earlier import, in the same order.</summary>
    public List<SchemaVersionInfo> Deleted { get; } = [];

    public List<LevelChange> Levels { get; } = [];

    public List<ImportConflict> Conflicts { get; } = [];

    public static async Task<ImportPlan> MakeAsync(SourceContent source, SchemaAdmin target, CancellationToken ct)
    {
        ImportPlan plan = new();
        Dictionary<int, SchemaVersionInfo> firstOfId = [];
        foreach (SchemaVersionInfo version in plan.Sort(source.Versions))
        {
            // The server compares each version only with what it has, so it cannot see this conflict.
            if (!firstOfId.TryAdd(version.Id, version) && firstOfId[version.Id] is var first && !AreEqual(first.Definition, version.Definition))
            {
                plan.Conflicts.Add(new(version, $"The source gives this id to another schema too: version {first.Version} of {first.Subject}."));
                continue;
            }
            await plan.CheckAsync(version, target, ct);
        }
        foreach ((string subject, string level) in source.Levels.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            await plan.CheckLevelAsync(subject, level, target, ct);
        }
        if (source.GlobalLevel is { } global)
        {
            await plan.CheckLevelAsync(null, global, target, ct);
        }
        return plan;
    }

    private static bool AreEqual(SchemaDefinition one, SchemaDefinition other) => one.Type == other.Type && one.Text == other.Text;

    // A queue, not recursion: the source decides how long a chain of references is.
    private List<SchemaVersionInfo> Sort(IReadOnlyList<SchemaVersionInfo> versions)
    {
        SchemaVersionInfo[] all = [.. versions.OrderBy(v => v.Subject, StringComparer.Ordinal).ThenBy(v => v.Version)];
        int[] awaited = [.. all.Select(v => v.Definition.References.Count)];
        ILookup<(string, int), int> users = all
            .SelectMany((v, index) => v.Definition.References.Select(r => (Target: (r.Subject, r.Version), index)))
            .ToLookup(u => u.Target, u => u.index);
        PriorityQueue<int, int> ready = new(Enumerable.Range(0, all.Length).Where(index => awaited[index] == 0).Select(index => (index, index)));
        List<SchemaVersionInfo> sorted = [];
        while (ready.TryDequeue(out int next, out _))
        {
            sorted.Add(all[next]);
            ready.EnqueueRange(users[(all[next].Subject, all[next].Version)].Where(user => --awaited[user] == 0).Select(user => (user, user)));
        }
        HashSet<(string, int)> placed = [.. sorted.Select(v => (v.Subject, v.Version))];
        foreach (SchemaVersionInfo version in all.Where((_, index) => awaited[index] > 0))
        {
            SchemaReferenceInfo open = version.Definition.References.First(r => !placed.Contains((r.Subject, r.Version)));
            Conflicts.Add(new(version, $"It needs version {open.Version} of {open.Subject}, which the source lacks or cannot resolve."));
        }
        return sorted;
    }

    private async Task CheckAsync(SchemaVersionInfo version, SchemaAdmin target, CancellationToken ct)
    {
        try
        {
            if (await target.ImportAsync(version, validateOnly: true, ct))
            {
                Missing.Add(version);
            }
            else if (version.IsDeleted && !(await target.GetVersionAsync(version.Subject, version.Version, includeDeleted: true, ct: ct)).IsDeleted)
            {
                Deleted.Add(version);
            }
        }
        catch (StreamHouseException e) when (
            e.Code is StreamHouseErrorCode.SchemaChangeRefused or StreamHouseErrorCode.InvalidSchema or StreamHouseErrorCode.InvalidRequest)
        {
            Conflicts.Add(new(version, e.Message));
        }
    }

    private async Task CheckLevelAsync(string? subject, string level, SchemaAdmin target, CancellationToken ct)
    {
        if (!SchemaOptions.Levels.Contains(level, StringComparer.OrdinalIgnoreCase))
        {
            Conflicts.Add(new(subject, null, null, $"The level '{level}' is unknown."));
        }
        else if (subject is null || !Conflicts.Exists(conflict => conflict.Subject == subject))
        {
            SchemaSettingsInfo here = await target.GetSettingsAsync(subject, ct);
            if (!level.Equals(here.Compatibility, StringComparison.OrdinalIgnoreCase) || (subject is not null && !here.HasOwnCompatibility))
            {
                Levels.Add(new(subject, here.Compatibility, level.ToUpperInvariant()));
            }
        }
    }
}
