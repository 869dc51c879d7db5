namespace StreamHouse.Broker.Assigning;

/// <summary>A member's topics and preferred assignor. All lists are sorted and have no duplicates.</summary>
/// <param name="Names">The topics that it names.</param>
/// <param name="Pattern">Its regular expression; empty for none.</param>
/// <param name="Matched">The topics that match the regular expression.</param>
/// <param name="Assignor">The assignor that it prefers; empty for none.</param>
internal sealed record Subscription(string[] Names, string Pattern, string[] Matched, string Assignor)
{
    // A rough estimate for a string and its entries in lists, without its characters.
    private const int TextBytes = 48;

    public static Subscription None { get; } = new([], "", [], "");

    /// <summary>All subscribed topics. A topic can appear twice.</summary>
    public IEnumerable<string> Topics => Names.Concat(Matched);

    /// <summary>Memory used by the subscription, in bytes.</summary>
    public long Bytes => Topics.Append(Pattern).Sum(text => TextBytes + (sizeof(char) * (long)text.Length));

    /// <summary>Sorts names and removes duplicates.</summary>
    public static string[] Sort(IEnumerable<string> names) => [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    /// <summary>Whether both subscriptions have the same names and pattern. The matched topics may differ.</summary>
    public bool AsksAlike(Subscription other) => Pattern == other.Pattern && Names.AsSpan().SequenceEqual(other.Names);

    /// <summary>Whether both have the same topics.</summary>
    public bool HasSameTopics(Subscription other) => AsksAlike(other) && Matched.AsSpan().SequenceEqual(other.Matched);
}
