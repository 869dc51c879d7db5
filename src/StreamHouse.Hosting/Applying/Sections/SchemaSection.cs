using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.Registry.Access;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Changes;
using StreamHouse.Registry.Parsing;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Hosting.Applying.Sections;

/// <summary>A subject with its newest schema. Only the registry itself has no schema.</summary>
internal sealed record WantedSubject(string Name, CompatibilityLevel? Level, SchemaSource? Source);

/// <summary>The subjects of the schema registry.</summary>
/// <param name="files">The texts of the schema files, by path.</param>
internal sealed class SchemaSection(IReadOnlyDictionary<string, string> files) : ListSection<WantedSubject>(
    ApplyFile.SchemasKey, "subject", "compatibility", "type", "schema", ApplyFile.FileKey, "references", "metadata", "ruleSet")
{
    private const string Kind = "schema";
    private const string All = "*";
    private const int ReferenceDepthMax = 100;

    /// <summary>Parses the schemas that need no others, and so no server.</summary>
    public void ParseAlone(Mistakes mistakes)
    {
        using SchemaParser parser = new();
        foreach ((Entry entry, WantedSubject wanted) in Entries.Where(pair => pair.Wanted.Source is { References: [] }))
        {
            mistakes.Try(() => TextOf(entry).Check(() => parser.Parse(Catalog.Empty, wanted.Source!, normalize: false)));
        }
    }

    public override async Task PlanAsync(Plan plan, Place section)
    {
        Dictionary<string, (Entry Entry, WantedSubject Wanted)> open = EntriesOf(plan).ToDictionary(pair => pair.Wanted.Name);
        foreach (string subject in open.Keys.Prepend(SubjectNames.Global).ToList())
        {
            await VisitAsync(subject, depth: 0);
        }

        // A schema follows those that it refers to.
        async Task VisitAsync(string subject, int depth)
        {
            if (depth > ReferenceDepthMax || !open.Remove(subject, out (Entry Entry, WantedSubject Wanted) next))
            {
                return;
            }
            foreach (SchemaLink link in next.Wanted.Source?.References ?? [])
            {
                await VisitAsync(link.Subject, depth + 1);
            }
            bool hasLevel = await plan.TryAsync(Place.Of(next.Entry, "compatibility"), place => PlanLevelAsync(plan, place, next.Wanted));
            if (hasLevel && next.Wanted.Source is { } source)
            {
                await plan.TryAsync(new Place(next.Entry, TextOf(next.Entry).Line), place => PlanVersionAsync(plan, place, subject, source));
            }
        }
    }

    public override async Task PruneAsync(Plan plan, Place section)
    {
        RegistryPreview preview = await plan.ReadSchemasAsync();
        List<string> unwanted = [.. List(plan, preview.Catalog).Except(Entries.Select(pair => pair.Wanted.Name))];
        unwanted.RemoveAll(subject => !plan.MayPrune(section, Claim.OfSubject(subject), $"subject '{subject}'"));
        if (plan.Registry.Links.Any && unwanted.Count > 0)
        {
            plan.Warn(section, "No subject is pruned, because links copy subjects into this registry. Use 'streamctl schema delete'.");
            return;
        }
        while (unwanted.RemoveAll(subject => TryDelete(plan, section, preview, subject)) > 0)
        {
            // Each round frees the subjects that the deleted ones have referred to.
            plan.Cancellation.ThrowIfCancellationRequested();
        }
        unwanted.ForEach(subject => plan.Warn(section, $"Subject '{subject}' stays, because another schema refers to it."));
    }

    public override IEnumerable<string> ListClaims(Plan plan)
    {
        foreach ((_, WantedSubject wanted) in Entries)
        {
            if (wanted.Source is not null && plan.Caller.May(Right.WriteSubject, wanted.Name))
            {
                yield return Claim.OfSubject(wanted.Name);
            }
            bool mayConfigure = wanted.Name == SubjectNames.Global
                ? plan.Caller.May(RightTo.AlterClusterSettings)
                : plan.Caller.May(Right.AlterSubjectSettings, wanted.Name);
            if (wanted.Level is not null && mayConfigure)
            {
                yield return Claim.OfCompatibility(wanted.Name);
            }
        }
    }

    public override async Task<JsonNode?> ExportAsync(Plan plan)
    {
        Catalog catalog = (await plan.ReadSchemasAsync()).Catalog;
        JsonArray subjects = new([.. List(plan, catalog).Select(subject => Export(catalog, subject))]);
        if (catalog.OwnSettingsOf(SubjectNames.Global).Level is { } level)
        {
            subjects.Insert(0, Shown.Entry(("subject", All), ("compatibility", level.Name())));
        }
        return subjects;
    }

    protected override WantedSubject Read(Entry entry, Mistakes mistakes)
    {
        Field? compatibility = entry["compatibility"];
        CompatibilityLevel? level = compatibility?.Check(() => SettingNames.ParseLevel(compatibility.Text().Replace('-', '_')));
        if (entry.Require("subject").Name() is not All and var name)
        {
            return new WantedSubject(SubjectNames.Check(name), level, ReadSource(entry));
        }
        return (entry["schema"] ?? entry[ApplyFile.FileKey]) is { } text
            ? throw text.Refuse("needs a subject. \"*\" only sets the default compatibility.")
            : new WantedSubject(SubjectNames.Global, level, Source: null);
    }

    protected override string NameOf(WantedSubject wanted) => $"subject '{Show(wanted.Name)}'";

    private static string Show(string subject) => subject == SubjectNames.Global ? All : subject;

    private static Field TextOf(Entry entry) => entry.Require("schema", ApplyFile.FileKey);

    private static RegistryWrites Writes(Plan plan) => plan.Registry.WritesOf(plan.Caller, plan.Cancellation);

    private static SubjectVersion Latest(Catalog catalog, string subject) => catalog.VersionsOf(subject, withDeleted: false).FirstOrDefault();

    private static IEnumerable<string> List(Plan plan, Catalog catalog) => plan.Registry.ReadsOf(plan.Caller, plan.Cancellation)
        .Visible(catalog.Versions, withDeleted: false).Select(version => version.Subject).Distinct();

    private static SchemaLink ReadLink(Field item)
    {
        Entry link = new(item, "name", "subject", "version");
        return new SchemaLink(link.Require("name").Name(), link.Require("subject").Name(), link["version"]?.Count() ?? SubjectVersion.Latest);
    }

    private static JsonObject Export(Catalog catalog, string subject)
    {
        StoredSchema schema = catalog.SchemaOf(Latest(catalog, subject));
        IEnumerable<JsonObject> references = schema.References.Select(link => Shown.Entry(
            ("name", link.Name),
            ("subject", link.Subject),
            ("version", link.Version == Latest(catalog, link.Subject).Number ? null : link.Version)));
        return Shown.Entry(
            ("subject", subject),
            ("compatibility", catalog.OwnSettingsOf(subject).Level?.Name()),
            ("type", FieldValues.WordOf(schema.Format)),
            ("schema", schema.ReadText()),
            ("references", new JsonArray([.. references])),
            ("metadata", schema.Metadata),
            ("ruleSet", schema.RuleSet));
    }

    private static async Task PlanLevelAsync(Plan plan, Place place, WantedSubject wanted)
    {
        if (wanted.Name != SubjectNames.Global)
        {
            plan.Caller.Demand(Right.ReadSubject, wanted.Name);
        }
        RegistryPreview preview = await plan.ReadSchemasAsync();
        CompatibilityLevel? before = preview.Catalog.OwnSettingsOf(wanted.Name).Level;
        string claim = Claim.OfCompatibility(wanted.Name);
        if (before != wanted.Level && (wanted.Level is not null || plan.MayPrune(place, claim, $"compatibility of '{Show(wanted.Name)}'")))
        {
            preview.Configure(wanted.Name, Alter);
            plan.Changes.Add(new Change(
                place, Verb.Alter, Kind, Show(wanted.Name), $"compatibility {Shown.Step("", before?.Name(), wanted.Level?.Name())}",
                () => Writes(plan).ConfigureAsync(wanted.Name, Alter, force: false))
            {
                Pruned = wanted.Level is null ? [claim] : [],
            });
        }

        SubjectSettings Alter(SubjectSettings own) => own with { Level = wanted.Level };
    }

    private static async Task PlanVersionAsync(Plan plan, Place place, string subject, SchemaSource source)
    {
        RegistryPreview preview = await plan.ReadSchemasAsync();
        Registered found = await preview.RegisterAsync(subject, source);
        foreach (SchemaFault doubt in found.Doubts)
        {
            plan.Warn(place, doubt.Description);
        }
        if (found.IsNew)
        {
            plan.Changes.Add(new Change(
                place, Verb.Create, Kind, subject, $"version {found.Version.Number}",
                () => Writes(plan).RegisterAsync(subject, source, normalize: false, place: default)));
        }
        else if (Latest(preview.Catalog, subject).Number > found.Version.Number)
        {
            plan.Warn(place, $"This is version {found.Version.Number} of subject '{subject}'. Its newer versions stay.");
        }
    }

    private static bool TryDelete(Plan plan, Place section, RegistryPreview preview, string subject)
    {
        try
        {
            preview.SoftDelete(subject);
        }
        catch (RegistryException e) when (e.Error == RegistryError.StillReferenced)
        {
            return false;
        }
        plan.Changes.Add(new Change(section, Verb.Delete, Kind, subject, "", () => Writes(plan).DeleteAsync(subject, null, isPermanent: false))
        {
            DeletesShared = true,
            Pruned = [Claim.OfSubject(subject)],
        });
        return true;
    }

    private SchemaSource ReadSource(Entry entry)
    {
        Field given = TextOf(entry);
        string? path = given.Key == ApplyFile.FileKey ? given.Text() : null;
        string text = path is null ? given.Document() : files.GetValueOrDefault(path) ?? throw given.Refuse("names a schema that was not sent.");

        // A file that ends with .json can be Avro too.
        SchemaFormat format = (entry["type"], Path.GetExtension(path)?.ToLowerInvariant()) switch
        {
            (null, ".avsc") => SchemaFormat.Avro,
            (null, ".proto") => SchemaFormat.Protobuf,
            (null, _) => throw given.Refuse("does not tell its format. Add the key type with avro, protobuf or json."),
            ({ } type, _) => type.Choice(Enum.GetValues<SchemaFormat>()),
        };
        return new SchemaSource(format, text, [.. entry["references"].Items().Select(ReadLink)])
        {
            Metadata = entry["metadata"]?.Document(), RuleSet = entry["ruleSet"]?.Document(),
        };
    }
}
