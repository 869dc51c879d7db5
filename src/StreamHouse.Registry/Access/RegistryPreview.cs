using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Changes;
using StreamHouse.Registry.Parsing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Registry.Access;

/// <summary>Tries the changes of <see cref="RegistryWrites"/> on a copy of the catalog. Each sees the earlier ones, and nothing is stored.</summary>
internal sealed class RegistryPreview(RegistryParts parts, Catalog start, Caller caller, CancellationToken ct)
{
    public Catalog Catalog { get; private set; } = start;

    /// <summary>Returns the version that has the schema, or would get it.</summary>
    public async Task<Registered> RegisterAsync(string subject, SchemaSource source)
    {
        RegistryReads reads = parts.ReadsOf(caller, ct);
        bool normalize = Catalog.Normalizes(subject);
        bool needsIndexes = Catalog.ModeOf(subject) == RegistryMode.ReadWrite;
        SchemaDraft draft = await reads.ParseAsync(Catalog, source, normalize, subject);
        SubjectVersion? known = draft.FindIn(Catalog, subject, withDeleted: false)
            ?? await reads.FindSpellingAsync(Catalog, subject, draft, normalize, withDeleted: false, needsIndexes);
        if (known is { } version)
        {
            return new Registered(version, Catalog.SchemaOf(version), IsNew: false);
        }
        caller.Demand(Right.WriteSubject, subject);
        Registered added = Try(changes => new Registration(Catalog, subject, nowMs: 0).Register(changes, draft, place: default, parts.Comparison));
        return added with { Doubts = draft.Parsed?.Doubts ?? [] };
    }

    public void Configure(string subject, Func<SubjectSettings, SubjectSettings> change)
    {
        parts.WritesOf(caller, ct).DemandSettings(subject);
        Try(changes => Configuration.Change(Catalog, changes, subject, change, force: false));
    }

    public void SoftDelete(string subject)
    {
        caller.Demand(Right.DeleteSubject, subject);
        Try(changes => Deletion.DeleteSubject(Catalog, changes, subject, isPermanent: false));
    }

    private T Try<T>(Func<CatalogChanges, T> change)
    {
        CatalogChanges changes = new(Catalog.LastId, parts.Keeper.Random);
        T result = change(changes);
        Catalog = parts.Keeper.After(Catalog, changes);
        return result;
    }
}
