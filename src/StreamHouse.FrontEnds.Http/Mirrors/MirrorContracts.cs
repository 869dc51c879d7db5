using StreamHouse.Client;

namespace StreamHouse.FrontEnds.Http.Mirrors;

/// <summary>Asks for a mirror, or for a pattern of mirrors. Patterns are regular expressions that must match a whole name.</summary>
internal sealed record NewMirror
{
    /// <summary>The name of a link in the servers' settings.</summary>
    public required string Link { get; init; }

    /// <summary>The mirror's name in this cluster.</summary>
    public string? Topic { get; init; }

    /// <summary>Its name at the source. Without it, the same.</summary>
    public string? Source { get; init; }

    /// <summary>Instead of a topic: chooses topics of the source, also those that are created later.</summary>
    public string? Pattern { get; init; }

    /// <summary>Chooses the consumer groups whose offsets follow. Without it all, and none if it is empty.</summary>
    public string? Groups { get; init; }

    /// <summary>Whether the ACLs of the topic and of those groups follow.</summary>
    public bool Acls { get; init; }

    /// <summary>The most bytes that each mirror copies per second. 0 for no limit.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary><c>local</c>, <c>quorum</c> or <c>object</c>. Without it, the server's default.</summary>
    public string? Durability { get; init; }
}

/// <summary>Asks that a former source becomes a mirror of the topic that was promoted from it.</summary>
internal sealed record NewFailback
{
    /// <summary>The link to the cluster with the promoted topic.</summary>
    public required string Link { get; init; }

    /// <summary>The name of the promoted topic. Without it, the same.</summary>
    public string? Source { get; init; }

    /// <summary>Chooses the consumer groups whose offsets follow. Without it all, and none if it is empty.</summary>
    public string? Groups { get; init; }

    /// <summary>Whether the ACLs of the topic and of those groups follow.</summary>
    public bool Acls { get; init; }

    /// <summary>The most bytes that the mirror copies per second. 0 for no limit.</summary>
    public long BytesPerSecond { get; init; }
}

/// <summary>Limits a mirror.</summary>
internal sealed record NewMirrorLimit
{
    /// <summary>0 ends the limit.</summary>
    public required long BytesPerSecond { get; init; }
}

/// <summary>Begins or cancels a promotion.</summary>
/// <param name="Mode"><c>planned</c>, <c>forced</c> or <c>cancel</c>. Without it, planned.</param>
internal sealed record NewPromotion(string? Mode = null);

/// <summary>The mirrors that a request has created.</summary>
internal sealed record CreatedMirrors(IReadOnlyList<MirrorInfo> Mirrors);

/// <summary>The result of deleting a mirror.</summary>
/// <param name="TopicDeleted">False for a promoted topic, which stays.</param>
internal sealed record DeletedMirror(bool TopicDeleted);
