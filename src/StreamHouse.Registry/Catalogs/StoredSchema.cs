using System.Text;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Registry.Catalogs;

/// <summary>A schema's reference to a version of a subject.</summary>
internal sealed record SchemaLink(string Name, string Subject, int Version);

/// <summary>A schema as clients send and get it.</summary>
internal sealed record SchemaSource(SchemaFormat Format, string Text, IReadOnlyList<SchemaLink> References)
{
    /// <summary>Confluent's <c>metadata</c> as JSON, or null.</summary>
    public string? Metadata { get; init; }

    /// <summary>Confluent's <c>ruleSet</c> as JSON, or null.</summary>
    public string? RuleSet { get; init; }
}

/// <summary>A schema with its id. Immutable.</summary>
/// <param name="id">Its id.</param>
/// <param name="guid">Its guid.</param>
/// <param name="fingerprint">A hash that equal schemas share, whatever their metadata and rules are.</param>
/// <param name="source">Its content.</param>
internal sealed class StoredSchema(int id, Guid guid, Guid fingerprint, SchemaSource source)
{
    public int Id => id;

    public Guid Guid => guid;

    public Guid Fingerprint => fingerprint;

    public SchemaFormat Format { get; } = source.Format;

    /// <summary>The text in UTF-8, which takes half the memory of a string.</summary>
    public byte[] Utf8 { get; } = Encoding.UTF8.GetBytes(source.Text);

    public IReadOnlyList<SchemaLink> References { get; } = source.References.Count == 0 ? Array.Empty<SchemaLink>() : source.References;

    public string? Metadata { get; } = source.Metadata;

    public string? RuleSet { get; } = source.RuleSet;

    /// <summary>Roughly the memory that the schema takes in a <see cref="Catalog"/>.</summary>
    public long Bytes => 400 + Utf8.Length + (2L * ((Metadata?.Length ?? 0) + (RuleSet?.Length ?? 0)))
        + References.Sum(static link => 200L + (2 * (link.Name.Length + link.Subject.Length)));

    public string ReadText() => Encoding.UTF8.GetString(Utf8);

    public SchemaSource ToSource() => new(Format, ReadText(), References) { Metadata = Metadata, RuleSet = RuleSet };
}

/// <summary>A version of a subject.</summary>
internal readonly record struct SubjectVersion(string Subject, int Number, int Id, bool IsDeleted = false, long RegisteredAtMs = 0)
{
    /// <summary>Selects the latest version in place of a number.</summary>
    public const int Latest = -1;

    /// <summary>Roughly the memory that the version takes in a <see cref="Catalog"/>.</summary>
    public long Bytes => 200 + (2 * Subject.Length);
}
