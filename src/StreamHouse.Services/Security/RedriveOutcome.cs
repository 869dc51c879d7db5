namespace StreamHouse.Services.Security;

/// <summary>What a redrive has done, and what it has left.</summary>
/// <param name="Redriven">The records that are ready again.</param>
/// <param name="StillDead">The dead and expired records that stay in the chosen partitions.</param>
/// <param name="NamesOffsets">Whether the request has chosen offsets.</param>
internal sealed record RedriveOutcome(long Redriven, long StillDead, bool NamesOffsets)
{
    /// <summary>Why records stay dead, and how to reach them. Null if none does.</summary>
    public string? Warning => StillDead == 0 ? null
        : $"Some records stay dead, because they are {(NamesOffsets ? "outside these offsets or " : "")}out of reach. "
            + "A record is out of reach if its topic has lost it and no letter has its copy, or if it is older than the dead ranges that a queue "
            + "tracks. To run those older ones, create a queue on their letters.";
}
