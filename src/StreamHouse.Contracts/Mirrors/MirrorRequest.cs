using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Mirrors;

/// <summary>Asks for mirrors. It has either a topic or a pattern. Patterns are regular expressions that must match a whole name.</summary>
/// <param name="Link">The name of a link in the settings.</param>
public sealed record MirrorRequest(string Link)
{
    /// <summary>The topic's name in this cluster.</summary>
    public string? Topic { get; init; }

    /// <summary>The topic's name at the source. Null if it is <see cref="Topic"/>.</summary>
    public string? Source { get; init; }

    /// <summary>Chooses topics of the source, also those that are created later.</summary>
    public string? Pattern { get; init; }

    /// <summary>Chooses the consumer groups whose offsets follow. Null for all, empty for none.</summary>
    public string? Groups { get; init; }

    /// <summary>Whether the ACLs of the topic and of those groups follow.</summary>
    public bool CopiesAcls { get; init; }

    /// <summary>The most bytes that each mirror copies per second. 0 for no limit.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>Null for the server's default. A failback keeps the topic's.</summary>
    public Durability? Durability { get; init; }
}
