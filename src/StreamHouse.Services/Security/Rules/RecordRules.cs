using System.Security.Cryptography;
using System.Text;
using StreamHouse.Contracts;

namespace StreamHouse.Services.Security.Rules;

/// <summary>How the records of a topic are shown to people. The rules belong to the name, so they outlive the topic, as ACLs do.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Schema">The schema of its values, or null.</param>
/// <param name="Masks">Its masks, or null.</param>
internal sealed record RecordRules(string Topic, StoredSchema? Schema = null, StoredMasks? Masks = null)
{
    /// <summary>What each link's source had when it was last read. Null if none had masks. Older servers ignore it.</summary>
    public IReadOnlyDictionary<string, FollowedRules>? Followed { get; init; }

    /// <summary>The masked topics whose queues have written dead letters into this one. Null for none. Older servers ignore it.</summary>
    public IReadOnlyList<string>? Origins { get; init; }

    /// <summary>Whether a topic hides all that another one masks, so that it may get copies of the records.</summary>
    public static bool MayCopy(AccessRules rules, string source, string target) =>
        rules.Records.GetValueOrDefault(source) is not { Masks: { } masks } from
        || (rules.Records.GetValueOrDefault(target) is { Masks: not null } to && to.Masks.Covers(masks) && to.Schema == from.Schema);

    /// <summary>Adds the schema and the masks of the original of a new copy.</summary>
    /// <exception cref="BrokerException">The schemas differ. This one could give a masked field another name.</exception>
    public RecordRules Inherit(RecordRules original) => original.Masks is not null && Schema is not null && Schema != original.Schema
        ? throw new BrokerException(
            BrokerErrorCode.InvalidRequest, $"'{original.Topic}' has masks, and the name '{Topic}' has another schema. Choose another name.")
        : this with
        {
            Schema = Schema ?? original.Schema,
            Masks = original.Masks?.With(Masks) ?? Masks,
            Origins = original.Origins is { } origins ? [.. origins.Union(Origins ?? [])] : Origins,
        };

    /// <summary>Notes what a link's source has. Null forgets the link.</summary>
    public RecordRules WithFollowed(string link, FollowedRules? theirs)
    {
        Dictionary<string, FollowedRules> all = Followed?.ToDictionary() ?? [];
        all.Remove(link);
        if (theirs is not null)
        {
            all[link] = theirs;
        }
        return this with { Followed = all.Count > 0 ? all : null };
    }

    /// <summary>Roughly the size of the document.</summary>
    public long CountChars() => 200 + (Schema?.Text.Length ?? 0) + (Masks?.CountChars() ?? 0)
        + (Followed?.Values.Sum(theirs => 200 + theirs.Masks.CountChars()) ?? 0)
        + (Origins?.Sum(origin => origin.Length + 3L) ?? 0);
}

/// <summary>The masks of a topic in another cluster, and the <see cref="StoredSchema.Digest"/> of its schema.</summary>
internal sealed record FollowedRules(StoredMasks Masks, string? SchemaDigest)
{
    public bool IsSameAs(FollowedRules? other) =>
        other is not null && SchemaDigest == other.SchemaDigest && Masks.Covers(other.Masks) && other.Masks.Covers(Masks);
}

/// <summary>An uploaded schema.</summary>
/// <param name="Type"><c>avro</c> or <c>protobuf</c>.</param>
/// <param name="Text">The content of its file.</param>
/// <param name="Message">The name of the Protobuf message. May be empty.</param>
internal sealed record StoredSchema(string Type, string Text, string Message)
{
    public string Digest() => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Type}\n{Message}\n{Text}")));
}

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

    /// <summary>The masks that the others lack. Null if there is none.</summary>
    public StoredMasks? Without(StoredMasks? other) => other is null ? this
        : other.Covers(this) ? null
        : new([.. Paths.Except(other.Paths)], [.. Headers.Except(other.Headers)], [.. Patterns.Except(other.Patterns)], Key && !other.Key);

    public long CountChars() => Paths.Concat(Headers).Concat(Patterns).Sum(text => text.Length + 3L);
}
