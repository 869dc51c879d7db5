using StreamHouse.Contracts;
using StreamHouse.Records;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Comparing;
using StreamHouse.Registry.Parsing;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Registry.Access;

/// <summary>The reads of one caller. Each checks the caller's rights before it reveals whether something exists.</summary>
internal sealed class RegistryReads(CatalogKeeper keeper, SchemaParser parser, Comparison comparison, Caller caller, CancellationToken ct)
{
    // A look-up with normalization parses the stored versions, so it only looks at the newest.
    private const int NormalizedVersionsMax = 100;
    private const int NormalizedBytesMax = SchemaLimits.TextCharsMax;

    private const CompatibilityLevel Both = CompatibilityLevel.Backward | CompatibilityLevel.Forward;

    /// <summary>The catalog as this server knows it, with its own changes.</summary>
    public Catalog Known => keeper.Current;

    public bool MayRead(string subject) => caller.May(Right.ReadSubject, subject);

    /// <summary>Returns the newest catalog. Its reader must leave out what <see cref="MayRead(string)"/> denies.</summary>
    public ValueTask<Catalog> ReadAsync() => keeper.ReadIfPossibleAsync(ct);

    /// <summary>Returns the newest catalog, for a request about one subject. Every user may see the settings that subjects inherit.</summary>
    public ValueTask<Catalog> ReadAsync(string subject)
    {
        if (subject != SubjectNames.Global)
        {
            caller.Demand(Right.ReadSubject, subject);
        }
        return ReadAsync();
    }

    /// <summary>Returns the versions that the caller may read, by subject and number.</summary>
    public IEnumerable<SubjectVersion> Visible(IEnumerable<SubjectVersion> versions, bool withDeleted) =>
        versions.Where(version => (withDeleted || !version.IsDeleted) && MayRead(version.Subject));

    /// <summary>Whether the caller may read a subject that has this schema.</summary>
    public bool MayRead(Catalog catalog, StoredSchema schema) => caller.IsSuper || Visible(catalog.UsesOf(schema.Id), withDeleted: true).Any();

    /// <summary>Returns a schema by its id or guid. These never change, so only an unknown one makes the server ask the metadata.</summary>
    public async ValueTask<(Catalog Catalog, StoredSchema Schema)> GetAsync(SchemaKey key)
    {
        Catalog catalog = keeper.Current;
        if (Find() is null && !keeper.IsComplete)
        {
            // "Not found" makes a consumer fail for good, so a copy that may be old must not say it.
            catalog = await keeper.ReadAsync().WaitAsync(ct);
        }
        if (Find() is { } schema)
        {
            return (catalog, schema);
        }
        if (catalog.FindAll(key).FirstOrDefault() is not { } hidden)
        {
            throw new RegistryException(RegistryError.SchemaNotFound, $"Schema with the {key} not found.");
        }
        caller.Check(Right.ReadSubject, catalog.UsesOf(hidden.Id).First().Subject);
        throw new BrokerException(
            BrokerErrorCode.SubjectNotAuthorized, $"User '{caller.Login.User}' may read no subject that has the schema with the {key}.");

        StoredSchema? Find() => catalog.FindAll(key).FirstOrDefault(found => MayRead(catalog, found));
    }

    /// <summary>Returns a schema's text, or its serialized form if it has one.</summary>
    public ValueTask<string> TextOfAsync(Catalog catalog, StoredSchema schema, bool isSerialized) =>
        isSerialized && schema.Format == SchemaFormat.Protobuf
            ? new(parser.InTurnAsync(() => parser.Of(catalog, schema).SerializedText, ct)) : new(schema.ReadText());

    /// <summary>Parses a caller's schema. The caller must be able to read what it refers to.</summary>
    public Task<SchemaDraft> ParseAsync(Catalog catalog, SchemaSource source, bool normalize)
    {
        source = source with { References = [.. source.References.Select(static link => link with { Subject = SubjectNames.Check(link.Subject) })] };
        foreach (SchemaLink link in source.References)
        {
            caller.Demand(Right.ReadSubject, link.Subject);
        }
        return parser.InTurnAsync(() => parser.Parse(catalog, source, normalize), ct);
    }

    /// <summary>Returns the version of a subject that has a schema.</summary>
    public async Task<(Catalog Catalog, SubjectVersion Version)> LookupAsync(string subject, SchemaSource source, bool normalize, bool withDeleted)
    {
        Catalog catalog = await ReadAsync(subject);
        catalog.RequireSubject(subject, withDeleted);
        normalize |= catalog.Normalizes(subject);
        SchemaDraft draft = await ParseAsync(catalog, source, normalize);
        return (catalog, draft.FindIn(catalog, subject, withDeleted)
            ?? (normalize ? await FindNormalizedAsync(catalog, subject, draft, withDeleted) : null)
            ?? throw new RegistryException(RegistryError.SchemaNotFound, $"Schema not found in subject '{subject}'."));
    }

    /// <summary>Finds a version that was registered without normalization, and equals a normalized draft once it is normalized too.</summary>
    public Task<SubjectVersion?> FindNormalizedAsync(Catalog catalog, string subject, SchemaDraft draft, bool withDeleted) => parser.InTurnAsync(
        () =>
        {
            long bytes = 0;
            return catalog.VersionsOf(subject, withDeleted).Take(NormalizedVersionsMax)
                .TakeWhile(version => (bytes += catalog.SchemaOf(version).Utf8.Length) <= NormalizedBytesMax)
                .Select(static version => (SubjectVersion?)version).FirstOrDefault(version => IsEqual(catalog.SchemaOf(version!.Value)));

            bool IsEqual(StoredSchema stored) => stored.Format == draft.Source.Format && draft.Source is { Metadata: null, RuleSet: null }
                && stored.References.ToHashSet().SetEquals(draft.Source.References) && parser.Of(catalog, stored).NormalizedText == draft.Source.Text;
        },
        ct);

    /// <summary>Compares a schema with one version, or with all that a registration would compare it with.</summary>
    public async Task<Verdict> CheckAsync(string subject, SchemaSource source, int? number, CompatibilityLevel? level)
    {
        Catalog catalog = await ReadAsync(subject);
        CompatibilityLevel applied = level ?? catalog.LevelOf(subject);
        if (number is > 0 or SubjectVersion.Latest && !catalog.VersionsOf(subject, withDeleted: false).Any())
        {
            throw new RegistryException(RegistryError.VersionNotFound, $"Subject '{subject}' has no version to compare with.");
        }
        IEnumerable<SubjectVersion> versions = number is null
            ? Comparison.VersionsFor(catalog, subject, applied) : [catalog.RequireVersion(subject, number.Value, withDeleted: false)];
        SchemaDraft draft = await ParseAsync(catalog, source, normalize: false);
        return await parser.InTurnAsync(() => comparison.Explain(catalog, draft.Parsed, versions, applied), ct);
    }

    /// <summary>Compares two versions in both directions.</summary>
    public Task<(Verdict Verdict, IEnumerable<(char Sign, string Text)> Lines)> DiffAsync(Catalog catalog, SubjectVersion from, SubjectVersion to) =>
        parser.InTurnAsync(
            () => (comparison.Explain(catalog, parser.Of(catalog, catalog.SchemaOf(to)), [from], Both),
                LineDiff.Of(catalog.SchemaOf(from), catalog.SchemaOf(to))),
            ct);
}
