namespace StreamHouse.Services.Security.Rules;

/// <summary>How the records of a topic are shown to people. The rules belong to the name, so they outlive the topic, as ACLs do.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Schema">The schema of its values, or null.</param>
/// <param name="Masks">Its masks, or null.</param>
internal sealed record RecordRules(string Topic, StoredSchema? Schema = null, StoredMasks? Masks = null)
{
    /// <summary>Whether a topic hides all that another one masks, so that it may get copies of the records.</summary>
    public static bool MayCopy(AccessRules rules, string source, string target) =>
        rules.Records.GetValueOrDefault(source) is not { Masks: { } masks } from
        || (rules.Records.GetValueOrDefault(target) is { Masks: not null } to && to.Masks.Covers(masks) && to.Schema == from.Schema);

    /// <summary>Roughly the size of the document.</summary>
    public long CountChars() =>
        200 + (Schema?.Text.Length ?? 0) + (Masks?.Paths.Concat(Masks.Headers).Concat(Masks.Patterns).Sum(t => t.Length) ?? 0);
}

/// <summary>An uploaded schema.</summary>
/// <param name="Type"><c>avro</c> or <c>protobuf</c>.</param>
/// <param name="Text">The content of its file.</param>
/// <param name="Message">The name of the Protobuf message. May be empty.</param>
internal sealed record StoredSchema(string Type, string Text, string Message);

/// <summary>The masks of a topic.</summary>
/// <param name="Paths">JSON paths in values.</param>
/// <param name="Headers">Names of headers.</param>
/// <param name="Patterns">Regular expressions for keys, values and headers.</param>
/// <param name="Key">Whether keys are masked.</param>
internal sealed record StoredMasks(IReadOnlyList<string> Paths, IReadOnlyList<string> Headers, IReadOnlyList<string> Patterns, bool Key)
{
    /// <summary>Whether these masks include all of the others.</summary>
    public bool Covers(StoredMasks other) => (Key || !other.Key) && !other.Paths.Except(Paths).Any() && !other.Headers.Except(Headers).Any()
        && !other.Patterns.Except(Patterns).Any();

    /// <summary>The masks that hide what these or the others do.</summary>
    public StoredMasks With(StoredMasks? other) => other is null
        ? this
        : new([.. Paths.Union(other.Paths)], [.. Headers.Union(other.Headers)], [.. Patterns.Union(other.Patterns)], Key || other.Key);
}
