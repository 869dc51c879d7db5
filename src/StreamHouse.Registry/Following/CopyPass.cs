using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Parsing;

namespace StreamHouse.Registry.Following;

/// <summary>A version of another registry that is not here.</summary>
internal sealed record MissingVersion(OriginVersion Version, string Reason);

/// <summary>
/// Copies one listing. Ids and guids stay as they are. A version keeps its number if that is free, because two regions can add to one subject at
/// once. Modes and levels do not apply. Several servers may run it at once.
/// </summary>
/// <param name="followsDeletions">Whether soft deletions follow.</param>
/// <param name="record">Records a change in the audit log.</param>
internal sealed class CopyPass(
    CatalogKeeper keeper, SchemaParser parser, ISchemaOrigin origin, OriginListing listing, bool followsDeletions, TimeProvider clock,
    Func<SubjectVersion, Task> record)
{
    private const int ReferenceDepthMax = 100, NumberMax = 2_000_000_000;

    private readonly Dictionary<(string, int), OriginVersion> _listed =
        listing.Versions.DistinctBy(static v => (v.Subject, v.Number)).ToDictionary(static v => (v.Subject, v.Number));

    // Null for a version that is here.
    private readonly Dictionary<OriginVersion, string?> _reasons = [];

    /// <summary>Copies the chosen subjects, and the versions that they refer to. One version that fails holds up no other.</summary>
    public async Task<List<MissingVersion>> RunAsync(Func<string, bool> isChosen, CancellationToken ct)
    {
        List<MissingVersion> missing = [];
        foreach (OriginVersion version in _listed.Values.Where(v => isChosen(v.Subject)).OrderBy(static v => v.Id).ThenBy(static v => v.Number))
        {
            if (await TryCopyAsync(version, depth: 0, ct) is { } reason)
            {
                missing.Add(new MissingVersion(version, reason));
            }
        }
        return missing;
    }

    private static RegistryException Refusal(string reason) => new(RegistryError.NotPermitted, reason);

    private static RegistryException Taken(int id) =>
        Refusal($"The id {id} belongs to another schema here. Delete that schema's versions permanently, if no record needs it.");

    private static SubjectVersion? FindUse(Catalog catalog, OriginVersion version) =>
        catalog.Find(version.Subject, version.Number) is { } exact && exact.Id == version.Id ? exact
        : catalog.UsesOf(version.Id, version.Subject).Select(static use => (SubjectVersion?)use).LastOrDefault();

    private async Task<string?> TryCopyAsync(OriginVersion version, int depth, CancellationToken ct)
    {
        if (depth <= ReferenceDepthMax && _reasons.TryAdd(version, "Its references form a circle."))
        {
            try
            {
                await CopyAsync(version, depth, ct);
                _reasons[version] = null;
            }
            catch (RegistryException e)
            {
                _reasons[version] = e.Message;
            }
        }
        return _reasons.GetValueOrDefault(version, "Its references are too deep.");
    }

    private async Task CopyAsync(OriginVersion version, int depth, CancellationToken ct)
    {
        if (SubjectNames.Check(version.Subject) != version.Subject || version.Id <= 0 || version.Number is <= 0 or > NumberMax)
        {
            throw Refusal("Its subject, its id or its number is invalid.");
        }
        StoredSchema? same = keeper.Current.Find(version.Id);
        SchemaDraft? draft = null;
        if (same is null || same.Guid != version.Guid)
        {
            SchemaSource sent = await origin.ReadAsync(version, ct);
            if (same is null && keeper.Current.WasRemoved(version.Id, version.Guid ?? SchemaHashes.GuidOf(sent)))
            {
                // Otherwise two linked clusters would undo each other's permanent deletions.
                _ = version.IsDeleted ? 0 : throw Refusal("It was deleted permanently here. Delete it at the source too, or import it.");
                return;
            }
            SchemaSource source = sent with { References = await CopyReferencesAsync(sent, depth, ct) };
            if (same?.ToSource() is not { } stored || stored with { References = source.References } != source
                || !stored.References.SequenceEqual(source.References))
            {
                (draft, same) = (await parser.InTurnAsync(() => parser.ParseForeign(keeper.Current, source), ct), null);
            }
        }
        if (await keeper.ChangeAsync((catalog, changes) => Decide(catalog, changes, version, same, draft), ct, asksStore: false) is { } changed)
        {
            await record(changed);
        }
    }

    // A reference names a version by its number, which may be another one here.
    private async Task<List<SchemaLink>> CopyReferencesAsync(SchemaSource source, int depth, CancellationToken ct)
    {
        List<SchemaLink> links = [];
        foreach (SchemaLink link in source.References)
        {
            links.Add(
                _listed.GetValueOrDefault((link.Subject, link.Version)) is { } named && await TryCopyAsync(named, depth + 1, ct) is null
                && FindUse(keeper.Current, named) is { } here
                    ? link with { Version = here.Number }
                    : throw Refusal($"It refers to version {link.Version} of subject '{link.Subject}', which is not copied."));
        }
        return links;
    }

    /// <param name="same">The schema that is known to be the source's, or null.</param>
    /// <param name="draft">Otherwise the source's schema.</param>
    private SubjectVersion? Decide(Catalog catalog, CatalogChanges changes, OriginVersion version, StoredSchema? same, SchemaDraft? draft)
    {
        Invariant.Check(same is null != draft is null, "A copied version has either a stored schema or a draft.");
        StoredSchema? present = catalog.Find(version.Id);
        if (present is not null && (draft is null ? present.Guid != same!.Guid : !draft.IsSame(present) && present.Guid != version.Guid))
        {
            throw Taken(version.Id);
        }
        if (present is null)
        {
            if (draft is null
                || !draft.Source.References.Select(link => catalog.Find(link.Subject, link.Version)?.Id ?? 0).SequenceEqual(draft.Referenced))
            {
                throw Refusal("The registry here has changed meanwhile.");
            }
            changes.Put(new StoredSchema(version.Id, version.Guid ?? SchemaHashes.GuidOf(draft.Source), draft.Fingerprint, draft.Source));
            if (SchemaIds.AreClose(catalog.LastId, version.Id))
            {
                changes.MoveCounter(catalog);
            }
        }
        SubjectVersion? changed = Place(catalog, version);
        Invariant.Check(present is not null || changed is not null, "A copied schema has a version.");
        if (changed is { } placed)
        {
            Invariant.Check((catalog.Find(placed.Subject, placed.Number)?.Id ?? placed.Id) == placed.Id, "A copy replaces no version.");
            changes.Put(placed);
            if (version.Level is { } name && catalog.OwnSettingsOf(version.Subject) is { Level: null } own
                && SettingNames.ParseLevel(name) is var level && level != catalog.LevelOf(version.Subject))
            {
                changes.Put(version.Subject, own with { Level = level });
            }
        }
        return changed;
    }

    private SubjectVersion? Place(Catalog catalog, OriginVersion version)
    {
        int next = catalog.VersionsOf(version.Subject, withDeleted: true).FirstOrDefault().Number + 1;
        SubjectVersion added = new(version.Subject, version.Number, version.Id, version.IsDeleted, clock.GetUtcNow().ToUnixTimeMilliseconds());
        return FindUse(catalog, version) switch
        {
            null => catalog.Find(version.Subject, version.Number) is null ? added : added with { Number = next },
            { } use when use.Number == version.Number =>
                followsDeletions && version.IsDeleted && !use.IsDeleted ? use with { IsDeleted = true } : null,

            // The source has registered a deleted schema again.
            { IsDeleted: true } when !version.IsDeleted && version.Number >= next => added,
            _ => null,
        };
    }
}
