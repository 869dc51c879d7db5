using StreamHouse.Contracts;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Changes;
using StreamHouse.Registry.Comparing;
using StreamHouse.Registry.Parsing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Registry.Access;

/// <summary>The changes of one caller. Each checks the caller's rights, and is recorded in the audit log.</summary>
internal sealed class RegistryWrites(
    CatalogKeeper keeper, RegistryReads reads, Comparison comparison, bool isLinked, Caller caller, CancellationToken ct)
{
    /// <summary>Adds a version, unless the subject has the schema.</summary>
    public async Task<Registered> RegisterAsync(string subject, SchemaSource source, bool normalize, Placement place)
    {
        caller.Demand(Right.WriteSubject, subject);
        Catalog catalog = await reads.ReadAsync();
        normalize |= catalog.Normalizes(subject);
        SchemaDraft draft = await reads.ParseAsync(catalog, source, normalize, subject);
        return await RegisterAsync(catalog, subject, draft, normalize, place) with { Doubts = draft.Parsed?.Doubts ?? [] };
    }

    /// <summary>Adds a version of another registry with its id, its number and its text.</summary>
    /// <returns>Whether the version is new.</returns>
    public async Task<bool> ImportAsync(string subject, SchemaSource source, Placement place, bool onlyChecks)
    {
        caller.Demand(Right.WriteSubject, subject);
        DemandIds();
        if (place.Version <= 0)
        {
            throw CatalogDemands.InvalidVersion($"{place.Version}");
        }
        Catalog catalog = await reads.ReadAsync();
        if (onlyChecks && source.References.Any(link => catalog.Find(SubjectNames.Check(link.Subject), link.Version) is null))
        {
            // No stored schema can have a reference that is missing.
            return In(catalog, subject).CheckImport(place, static _ => false) is null;
        }
        SchemaDraft draft = await reads.ParseForeignAsync(catalog, source, subject);
        SubjectVersion? known = In(catalog, subject).CheckImport(place, draft.IsSame);
        if (onlyChecks || (known is { } version && (version.IsDeleted || !place.IsDeleted)))
        {
            return known is null;
        }
        Registered added = await ChangeAsync(
            AuditAction.ImportSchema, subject, (now, changes) => In(now, subject).Import(changes, draft, place), Describe);
        return added.IsNew;
    }

    /// <summary>Deletes a version, or the subject if the number is null. Returns the numbers of the deleted versions.</summary>
    public Task<List<int>> DeleteAsync(string subject, int? number, bool isPermanent)
    {
        caller.Demand(Right.DeleteSubject, subject);
        return ChangeAsync(
            AuditAction.DeleteSchema, subject,
            (now, changes) => number is { } one
                ? Deletion.DeleteVersion(now, changes, subject, one, isPermanent) : Deletion.DeleteSubject(now, changes, subject, isPermanent),
            numbers => $"{(isPermanent ? "permanent" : "soft")}: versions {string.Join(", ", numbers)}");
    }

    /// <summary>Changes the own settings of a subject, or of the registry. Returns the former ones.</summary>
    public Task<SubjectSettings> ConfigureAsync(string subject, Func<SubjectSettings, SubjectSettings> change, bool force)
    {
        DemandSettings(subject);
        return ChangeAsync(
            AuditAction.ChangeSchemaSettings, subject, (now, changes) => Configuration.Change(now, changes, subject, change, force),
            before => Describe(change(before)));
    }

    /// <summary>Demands the right to change the settings of a subject, or of the registry.</summary>
    public void DemandSettings(string subject)
    {
        bool isGlobal = subject == SubjectNames.Global;
        caller.Demand(isGlobal ? Right.AlterClusterSettings : Right.AlterSubjectSettings, isGlobal ? Acl.ClusterName : subject);
    }

    private static string Describe(Registered added) => $"version {added.Version.Number}, id {added.Schema.Id}";

    private static string Describe(SubjectSettings own) => own == SubjectSettings.None ? "no own settings" : string.Join(
        ", ",
        new[] { $"compatibility={own.Level?.Name()}", $"mode={own.Mode?.Name()}", $"normalize={own.Normalize}" }.Where(static s => s[^1] != '='));

    private async Task<Registered> RegisterAsync(Catalog catalog, string subject, SchemaDraft draft, bool normalize, Placement place)
    {
        // Serializers register at each start. That is no change, and works while the metadata is away.
        if (In(catalog, subject).FindKnown(draft, place) is { } known)
        {
            return known;
        }

        // A producer whose messages have other indexes gets a version of its own, if it can.
        bool needsIndexes = catalog.ModeOf(subject) == RegistryMode.ReadWrite;
        if (place == default && await reads.FindSpellingAsync(catalog, subject, draft, normalize, withDeleted: false, needsIndexes) is { } equal)
        {
            return new Registered(equal, catalog.SchemaOf(equal), IsNew: false);
        }
        if (place.Id != 0)
        {
            DemandIds();
        }
        return await ChangeAsync(
            AuditAction.RegisterSchema, subject, (now, changes) => In(now, subject).Register(changes, draft, place, comparison), Describe);
    }

    // Ids belong to all subjects. A chosen one would change how the records of other users are read.
    private void DemandIds() => caller.Demand(Right.AlterCluster);

    private Registration In(Catalog catalog, string subject) =>
        new(catalog, subject, caller.Access.Clock.GetUtcNow().ToUnixTimeMilliseconds(), isLinked);

    private async Task<T> ChangeAsync<T>(AuditAction action, string subject, Func<Catalog, CatalogChanges, T> change, Func<T, string> describe)
    {
        AuditEvent audited = caller.Describe(action, subject == SubjectNames.Global ? "__GLOBAL" : subject);
        T result;
        try
        {
            caller.Admit(audited);
            result = await keeper.ChangeAsync(change, ct);
        }
        catch (BrokerException e)
        {
            await caller.RecordAsync(audited, e.Code);
            throw;
        }
        await caller.RecordAsync(audited with { Details = describe(result) }, BrokerErrorCode.None);
        return result;
    }
}
