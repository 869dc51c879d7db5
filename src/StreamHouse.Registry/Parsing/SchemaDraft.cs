using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Registry.Parsing;

/// <summary>A client's schema that is parsed, and not stored yet.</summary>
/// <param name="Source">The content to store.</param>
/// <param name="Parsed">The parsed schema. Null if it comes from another registry, and this one cannot parse it.</param>
/// <param name="Referenced">The ids of the schemas that its references stood for when it was parsed.</param>
internal sealed record SchemaDraft(SchemaSource Source, ParsedSchema? Parsed, IReadOnlyList<int> Referenced)
{
    public Guid Fingerprint { get; } =
        SchemaHashes.FingerprintOf(Source.Format, Parsed?.Identity ?? SchemaHashes.IdentityOfText(Source), Source.References);

    public ParsedSchema RequireParsed() =>
        Parsed ?? throw new RegistryException(RegistryError.InvalidSchema, "The schema is invalid. It can only be imported.");

    /// <summary>Whether a stored schema has the same content, metadata and rules.</summary>
    public bool IsSame(StoredSchema stored) =>
        stored.Fingerprint == Fingerprint && stored.Metadata == Source.Metadata && stored.RuleSet == Source.RuleSet;

    /// <summary>Returns the version of a subject that has this schema. It prefers the newest that is not deleted.</summary>
    public SubjectVersion? FindIn(Catalog catalog, string subject, bool withDeleted)
    {
        // Serializers send neither metadata nor rules, and must find the versions that have some.
        bool isBare = Source is { Metadata: null, RuleSet: null };
        return catalog.FindEqual(Fingerprint).Where(stored => isBare || IsSame(stored)).SelectMany(stored => catalog.UsesOf(stored.Id, subject))
            .Where(version => withDeleted || !version.IsDeleted).Select(static version => (SubjectVersion?)version)
            .MaxBy(static version => (!version!.Value.IsDeleted, version.Value.Number));
    }
}
