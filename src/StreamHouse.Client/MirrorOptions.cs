namespace StreamHouse.Client;

/// <summary>What a new mirror copies, and how.</summary>
public sealed record MirrorOptions
{
    /// <summary>The topic's name at the source. Null if it is the same as here. A pattern takes none.</summary>
    public string? Source { get; init; }

    /// <summary>A regular expression for the whole names of the consumer groups whose offsets follow. Null for all, empty for none.</summary>
    public string? Groups { get; init; }

    /// <summary>Whether the ACLs of the topic and of those groups follow.</summary>
    public bool CopiesAcls { get; init; }

    /// <summary>The most bytes that each mirror copies per second. 0 for no limit.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>Null for the server's default. A failback ignores it, and keeps the topic's.</summary>
    public RecordDurability? Durability { get; init; }
}
