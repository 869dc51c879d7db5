using StreamHouse.Client;
using StreamHouse.WebConsole.Parts;

namespace StreamHouse.WebConsole.Schemas;

/// <summary>The fields of a new schema, as they are typed. Immutable, so that a check belongs to exactly one draft.</summary>
/// <param name="Subject">The subject.</param>
/// <param name="Schema">The schema. <see cref="References"/> replaces its references.</param>
internal sealed record SchemaDraft(string Subject, SchemaDefinition Schema)
{
    public IReadOnlyList<ReferenceDraft> References { get; init; } =
        [.. Schema.References.Select(r => new ReferenceDraft(r.Name, r.Subject, $"{r.Version}"))];

    /// <summary>The topic whose records the check reads. Empty for none.</summary>
    public string Topic { get; init; } = "";

    /// <summary>Whether the check reads the keys in place of the values.</summary>
    public bool ReadsKeys => Subject.EndsWith(Subjects.KeySuffix, StringComparison.Ordinal) != SwapsPart;

    /// <summary>Whether the person has chosen another part of the records than the subject's name suggests.</summary>
    public bool SwapsPart { get; init; }

    /// <exception cref="ArgumentException">A field is missing or wrong.</exception>
    public SchemaDefinition ToDefinition() => Subject.Length == 0 || string.IsNullOrWhiteSpace(Schema.Text)
        ? throw new ArgumentException("Enter a subject and a schema.")
        : Schema with { References = [.. References.Where(r => r != new ReferenceDraft()).Select(r => r.ToInfo())] };
}

/// <summary>The fields of a reference, as they are typed.</summary>
internal sealed record ReferenceDraft(string Name = "", string Subject = "", string Version = "")
{
    private const int Latest = -1;

    public SchemaReferenceInfo ToInfo() => Name.Length == 0 || Subject.Length == 0
        ? throw new ArgumentException("A reference needs a name and a subject.") : new(Name, Subject, Subjects.ParseVersion(Version) ?? Latest);
}
