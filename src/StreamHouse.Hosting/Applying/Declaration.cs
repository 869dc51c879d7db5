using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Contracts;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.Hosting.Applying.Sections;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Hosting.Applying;

/// <summary>What a file declares. Clients and the server's start share it.</summary>
internal sealed class Declaration
{
    private const string NameKey = "name";
    private const int NameCharsMax = 255;

    private readonly List<(Section Section, Place Place)> _sections = [];
    private readonly Mistakes _mistakes = new();
    private readonly string _version;
    private string _name;

    public Declaration(ApplyFile file)
    {
        _name = file.Name;
        _version = Claim.Hash(file.SchemaFiles.OrderBy(schema => schema.Key, StringComparer.Ordinal).Select(schema => schema.Value).Prepend(file.Text));
        _mistakes.Try(() => Read(file.Parse(), SectionsOf(file.SchemaFiles)));
    }

    /// <summary>Whether the list of <see cref="Mistakes"/> stops before the file's end.</summary>
    public bool HasMoreMistakes => _mistakes.HasMore;

    /// <summary>The mistakes that the file has on any server, by line.</summary>
    public IEnumerable<Problem> Mistakes => _mistakes.Found.OrderBy(mistake => mistake.Line)
        .Select(mistake => new Problem(new Place(null, mistake.Line), BrokerErrorCode.InvalidRequest, mistake.Message));

    /// <summary>Returns a file with the present state. It leaves out a section that the caller may not read, so that nothing prunes it.</summary>
    public static async Task<JsonObject> ExportAsync(Plan plan)
    {
        await plan.RefreshAsync();
        JsonObject file = [];
        foreach (Section section in SectionsOf(new Dictionary<string, string>()))
        {
            try
            {
                if (await section.ExportAsync(plan) is { } content)
                {
                    file[section.Key] = content;
                }
            }
            catch (BrokerException e) when (
                e.Code is BrokerErrorCode.ClusterNotAuthorized or BrokerErrorCode.TopicNotAuthorized or BrokerErrorCode.GroupNotAuthorized)
            {
                plan.Warn(default, $"The {section.Key} are left out. {e.Message}");
            }
        }
        return file;
    }

    public FileMemory OpenMemory(AccessControl access, string agentGroup, bool isOfStart) =>
        new(access, new AppliedFile(AuditEvent.Shorten(_name, NameCharsMax), agentGroup, isOfStart), _version);

    /// <summary>Adds invalid schemas to the <see cref="Mistakes"/>. Otherwise only a plan finds them.</summary>
    public void ParseSchemas() => _sections.Select(part => part.Section).OfType<SchemaSection>().SingleOrDefault()?.ParseAlone(_mistakes);

    /// <summary>Fills a plan. A file with mistakes plans nothing, because an unreadable entry would look like one to prune.</summary>
    public async Task PlanAsync(Plan plan)
    {
        plan.Problems.AddRange(Mistakes);
        if (plan.Problems.Count > 0 || !await plan.TryAsync(default, _ => plan.RefreshAsync()))
        {
            return;
        }
        plan.Memory.Read(plan.Caller.Access.Rules.Current);
        if (plan.Memory.IsOutdated)
        {
            plan.Warn(default, "The server skips this file, because others have started with a newer version. To apply it anyway, change its text.");
            return;
        }
        foreach (IEnumerable<(Section, Place)> stage in SectionsToPlan(plan).GroupBy(part => part.Section.BindsCaller))
        {
            foreach ((Section section, Place place) in stage)
            {
                await plan.TryAsync(place, _ => section.PlanAsync(plan, place));
            }
            foreach ((Section section, Place place) in plan.Prunes ? stage.Reverse() : [])
            {
                await plan.TryAsync(place, _ => section.PruneAsync(plan, place));
            }
        }
        if (plan is { Prunes: true, SparesUndeclared: true, Memory.IsBlank: true })
        {
            plan.Warn(default, plan.Memory.Name.Length == 0
                ? $"Nothing is pruned, because the file has no name by which the server could know what it has declared. Add the key '{NameKey}'."
                : $"Nothing is pruned, because no file named '{plan.Memory.Name}' has declared anything before.");
        }
    }

    /// <summary>Stores what the file declares. Call it after the changes, because it names only what exists.</summary>
    public Task RememberAsync(Plan plan) => plan.TryAsync(default, async _ =>
    {
        await plan.RefreshAsync();
        await plan.Memory.RememberAsync([.. _sections.SelectMany(part => part.Section.ListClaims(plan)).Distinct()], plan.Cancellation);
    });

    // A section may need those before it.
    private static Section[] SectionsOf(IReadOnlyDictionary<string, string> schemaFiles) =>
    [
        new SettingSection(), new SchemaSection(schemaFiles), new TopicSection(), new MirrorSection(), new QueueSection(), new QuotaSection(),
        new RightSection(),
    ];

    // A start file that has lost its last right usually lacks the whole section.
    private IEnumerable<(Section Section, Place Place)> SectionsToPlan(Plan plan) =>
        plan.Memory.IsOfStart && !_sections.Exists(part => part.Section is RightSection) ? _sections.Append((new RightSection(), default)) : _sections;

    private void Read(MapNode root, Section[] known)
    {
        string[] keys = [NameKey, .. known.Select(section => section.Key)];
        _mistakes.Try(() => _name = root[NameKey]?.Name() ?? _name);
        _mistakes.NoteUnknown(root.Fields.Where(field => field.Key is not ['x', '-', ..]), keys);
        foreach (Section section in known)
        {
            // A section without a value counts as missing. A file that was cut off there must not prune everything.
            if (root[section.Key] is { Value: not TextNode { IsNull: true } } field)
            {
                _mistakes.Try(() => section.Read(field, _mistakes));
                _sections.Add((section, new Place(null, field.Line)));
            }
        }
    }
}
