namespace StreamHouse.Contracts.Mirrors;

/// <summary>The state of a mirror, of a link of an active-active topic, or of one of their partitions. A whole shows its worst partition.</summary>
public enum MirrorState
{
    /// <summary>It follows the source.</summary>
    Copying,

    /// <summary>No leader has reached the source yet.</summary>
    Starting,

    /// <summary>An operator has paused it.</summary>
    Paused,

    /// <summary>The source is away or refuses. The link keeps trying.</summary>
    Waiting,

    /// <summary>The source has sent a bad batch, or the regions differ. It has stopped.</summary>
    Failed,

    /// <summary>The source has removed records that were not copied. It has stopped, and needs a reset.</summary>
    Behind,

    /// <summary>The source has another history. It has stopped, and needs a reset.</summary>
    Diverged,

    /// <summary>A promotion has begun. Producers must still wait.</summary>
    Promoting,

    /// <summary>Producers can write.</summary>
    Promoted,
}

/// <summary>All that follows other clusters.</summary>
/// <param name="Links">The links of the server that answers, by name.</param>
/// <param name="Mirrors">By topic.</param>
/// <param name="Patterns">By link and pattern.</param>
/// <param name="Regions">One for each active-active topic and each of its other regions, by topic and link.</param>
public sealed record MirrorOverview(
    IReadOnlyList<LinkInfo> Links, IReadOnlyList<MirrorStatus> Mirrors, IReadOnlyList<MirrorPattern> Patterns, IReadOnlyList<RegionStatus> Regions);

/// <summary>A link without its login.</summary>
public sealed record LinkInfo(string Name, string Address);

/// <summary>A pattern that creates mirrors.</summary>
/// <param name="Link">The link.</param>
/// <param name="Pattern">The regular expression.</param>
/// <param name="Problem">Why the last look at the source did not create all mirrors. Null if it did.</param>
public sealed record MirrorPattern(string Link, string Pattern, string? Problem);

/// <summary>A mirror.</summary>
/// <param name="Topic">Its name in this cluster.</param>
/// <param name="Link">The link.</param>
/// <param name="Source">Its name at the source.</param>
/// <param name="State">The state.</param>
/// <param name="Problem">Why it does not copy everything, or what a promotion waits for. It may quote the source.</param>
/// <param name="Partitions">All partitions, in order.</param>
public sealed record MirrorStatus(
    string Topic, string Link, string Source, MirrorState State, string? Problem, IReadOnlyList<MirrorPartition> Partitions)
{
    /// <summary>See <see cref="MirrorRequest.Groups"/>. Never null.</summary>
    public string Groups { get; init; } = "";

    /// <summary>See <see cref="MirrorRequest.CopiesAcls"/>.</summary>
    public bool CopiesAcls { get; init; }

    /// <summary>See <see cref="MirrorRequest.BytesPerSecond"/>.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>Whether the promotion was forced.</summary>
    public bool IsForced { get; init; }

    /// <summary>What a promotion loses or has lost besides the lag, such as the state of a group. They may name topics and groups of the source.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The sum over all partitions.</summary>
    public long LagOffsets => Partitions.Sum(static p => p.LagOffsets);

    /// <summary>The largest of all partitions.</summary>
    public double LagSeconds => Partitions.Select(static p => p.LagSeconds).DefaultIfEmpty().Max();

    /// <summary>The sum over all partitions.</summary>
    public long StrayOffsets => Partitions.Sum(static p => p.StrayOffsets);
}

/// <summary>A partition that follows one of another cluster. The figures of other servers' partitions can be some seconds old.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="State">The state.</param>
/// <param name="Offset">The source's offsets below this one are copied. After a promotion, the first offset of the local producers.</param>
/// <param name="SourceOffset">The source's high watermark, as last seen. -1 if it was never seen.</param>
/// <param name="LagSeconds">The time since the partition last had everything. 0 after a promotion.</param>
/// <param name="Problem">Why it does not copy.</param>
public sealed record MirrorPartition(int Partition, MirrorState State, long Offset, long SourceOffset, double LagSeconds, string? Problem)
{
    /// <summary>The known offsets that are still to copy. 0 after a promotion.</summary>
    public long LagOffsets => State == MirrorState.Promoted ? 0 : Math.Max(0, SourceOffset - Offset);

    /// <summary>After a promotion, the offsets that only the source has. It is a lower bound of the loss while the source is away.</summary>
    public long StrayOffsets => State == MirrorState.Promoted ? Math.Max(0, SourceOffset - Offset) : 0;
}

/// <summary>How an active-active topic follows one other region.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Link">The other region.</param>
/// <param name="Merge">The topic's <c>streamhouse.merge</c>.</param>
/// <param name="State">The state.</param>
/// <param name="Problem">Why it does not merge.</param>
/// <param name="Partitions">All partitions, in order. Their offsets are those of the other region.</param>
public sealed record RegionStatus(
    string Topic, string Link, string Merge, MirrorState State, string? Problem, IReadOnlyList<MirrorPartition> Partitions)
{
    /// <summary>The sum over all partitions.</summary>
    public long LagOffsets => Partitions.Sum(static p => p.LagOffsets);

    /// <summary>The largest of all partitions.</summary>
    public double LagSeconds => Partitions.Select(static p => p.LagSeconds).DefaultIfEmpty().Max();
}
