using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Contracts;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Sections;

namespace StreamHouse.Hosting.Applying;

/// <summary>What a file declares. Clients and the server's start share it.</summary>
internal sealed class Declaration
{
    private readonly List<(Section Section, Place Place)> _sections = [];
    private readonly Mistakes _mistakes = new();

    public Declaration(ApplyFile file) => _mistakes.Try(() => Read(file.Parse(), SectionsOf(file.SchemaFiles)));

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
        foreach (IEnumerable<(Section, Place)> stage in _sections.GroupBy(part => part.Section.BindsCaller))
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
    }

    // A section may need those before it.
    private static Section[] SectionsOf(IReadOnlyDictionary<string, string> schemaFiles) =>
    [
        new SettingSection(), new SchemaSection(schemaFiles), new TopicSection(), new MirrorSection(), new QueueSection(), new QuotaSection(),
        new RightSection(),
    ];

    private void Read(MapNode root, Section[] known)
    {
        string[] keys = [.. known.Select(section => section.Key)];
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
