using StreamHouse.Contracts.Mirrors;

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

/// <summary>All that follows other clusters.</summary>
/// <param name="Links">The links of the server that answers.</param>
/// <param name="Regions">One for each active-active topic and each of its other regions.</param>
internal sealed record MirrorList(
    IReadOnlyList<LinkInfo> Links, IReadOnlyList<MirrorDetails> Mirrors, IReadOnlyList<PatternDetails> Patterns, IReadOnlyList<RegionDetails> Regions)
{
    public static MirrorList Of(MirrorOverview overview, bool withPartitions) => new(
        overview.Links, [.. overview.Mirrors.Select(mirror => MirrorDetails.Of(mirror, withPartitions))],
        [.. overview.Patterns.Select(p => new PatternDetails(p.Link, p.Pattern, p.Problem))],
        [.. overview.Regions.Select(region => RegionDetails.Of(region, withPartitions))]);
}

/// <summary>The mirrors that a request has created.</summary>
internal sealed record CreatedMirrors(IReadOnlyList<MirrorDetails> Mirrors);

/// <summary>A pattern that creates mirrors.</summary>
/// <param name="Problem">Why the last look at the source did not create all mirrors.</param>
internal sealed record PatternDetails(string Link, string Pattern, string? Problem = null);

/// <summary>A mirror.</summary>
/// <param name="Source">Its name at the source.</param>
/// <param name="State">copying, starting, paused, waiting, failed, behind, diverged, promoting or promoted.</param>
/// <param name="Forced">Whether the promotion was forced.</param>
/// <param name="StrayOffsets">After a promotion, the offsets that only the source has.</param>
/// <param name="Problem">Why it does not copy everything, or what a promotion waits for.</param>
/// <param name="Partitions">Absent in a list of topics.</param>
/// <param name="Warnings">What a promotion loses or has lost besides the lag. Absent if there are none.</param>
internal sealed record MirrorDetails(
    string Topic, string Link, string Source, string State, string Groups, bool Acls, long BytesPerSecond, bool Forced, long LagOffsets,
    double LagSeconds, long StrayOffsets, int PartitionCount, string? Problem = null, IReadOnlyList<CopiedPartitionDetails>? Partitions = null,
    IReadOnlyList<string>? Warnings = null)
{
    public static MirrorDetails Of(MirrorStatus mirror, bool withPartitions = true) => new(
        mirror.Topic, mirror.Link, mirror.Source, CopiedPartitionDetails.NameOf(mirror.State), mirror.Groups, mirror.CopiesAcls,
        mirror.BytesPerSecond, mirror.IsForced, mirror.LagOffsets, mirror.LagSeconds, mirror.StrayOffsets, mirror.Partitions.Count, mirror.Problem,
        withPartitions ? [.. mirror.Partitions.Select(CopiedPartitionDetails.Of)] : null, mirror.Warnings.Count > 0 ? mirror.Warnings : null);
}

/// <summary>How an active-active topic follows one other region.</summary>
/// <param name="Link">The other region.</param>
/// <param name="Partitions">With the offsets of the other region. Absent in a list of topics.</param>
internal sealed record RegionDetails(
    string Topic, string Link, string Merge, string State, long LagOffsets, double LagSeconds, int PartitionCount, string? Problem = null,
    IReadOnlyList<CopiedPartitionDetails>? Partitions = null)
{
    public static RegionDetails Of(RegionStatus region, bool withPartitions) => new(
        region.Topic, region.Link, region.Merge, CopiedPartitionDetails.NameOf(region.State), region.LagOffsets, region.LagSeconds,
        region.Partitions.Count, region.Problem, withPartitions ? [.. region.Partitions.Select(CopiedPartitionDetails.Of)] : null);
}

/// <summary>A partition that follows one of another cluster.</summary>
/// <param name="Offset">The source's offsets below this one are copied. After a promotion, the first offset of the local producers.</param>
/// <param name="LagSeconds">The time since the partition last had everything.</param>
/// <param name="SourceOffset">The source's high watermark, as last seen. Absent if it was never seen.</param>
internal sealed record CopiedPartitionDetails(
    int Partition, string State, long Offset, long LagOffsets, double LagSeconds, long StrayOffsets, long? SourceOffset = null,
    string? Problem = null)
{
    public static CopiedPartitionDetails Of(MirrorPartition p) => new(
        p.Partition, NameOf(p.State), p.Offset, p.LagOffsets, p.LagSeconds, p.StrayOffsets, p.SourceOffset < 0 ? null : p.SourceOffset, p.Problem);

    public static string NameOf(MirrorState state) => state.ToString().ToLowerInvariant();
}

/// <summary>The result of a reset or a failback.</summary>
/// <param name="StrayOffsets">After a failback, the offsets that only the branch has.</param>
/// <param name="Branch">The topic that keeps the former records. Absent if the topic has become a mirror in place.</param>
internal sealed record RestartedMirror(MirrorDetails Mirror, long StrayOffsets, string? Branch = null);

/// <summary>The result of deleting a mirror.</summary>
/// <param name="TopicDeleted">False for a promoted topic, which stays.</param>
internal sealed record DeletedMirror(bool TopicDeleted);
