using System.Text.Json.Serialization;
using StreamHouse.Client.Administration;

namespace StreamHouse.Client;

/// <summary>The state of a mirror, of a link of an active-active topic, or of one of their partitions. A whole shows its worst partition.</summary>
public enum MirroringState
{
    /// <summary>It follows the source.</summary>
    Copying = 0,

    /// <summary>No leader has reached the source yet.</summary>
    Starting = 1,

    /// <summary>An operator has paused it.</summary>
    Paused = 2,

    /// <summary>The source is away or refuses. The link keeps trying.</summary>
    Waiting = 3,

    /// <summary>The source has sent a bad batch, or the regions differ. It has stopped.</summary>
    Failed = 4,

    /// <summary>The source has removed records that were not copied. It needs a reset.</summary>
    Behind = 5,

    /// <summary>The source has another history. It needs a reset.</summary>
    Diverged = 6,

    /// <summary>A promotion has begun. Producers must still wait.</summary>
    Promoting = 7,

    /// <summary>Producers can write.</summary>
    Promoted = 8,
}

/// <summary>All that follows other clusters.</summary>
/// <param name="Links">The links of the server that has answered.</param>
/// <param name="Mirrors">By topic.</param>
/// <param name="Patterns">By link and pattern.</param>
/// <param name="Regions">One for each active-active topic and each of its other regions.</param>
public sealed record MirrorsInfo(
    IReadOnlyList<MirrorLinkInfo> Links, IReadOnlyList<MirrorInfo> Mirrors, IReadOnlyList<MirrorPatternInfo> Patterns,
    IReadOnlyList<RegionLinkInfo> Regions);

/// <summary>A link to another cluster, without its login.</summary>
/// <param name="Name">Its name in the server's settings.</param>
/// <param name="Address">The Kafka address of the other cluster.</param>
public sealed record MirrorLinkInfo(string Name, string Address);

/// <summary>A pattern that creates mirrors.</summary>
/// <param name="Link">The link.</param>
/// <param name="Pattern">The regular expression.</param>
/// <param name="Problem">Why the last look at the source did not create all mirrors. Null if it did.</param>
public sealed record MirrorPatternInfo(string Link, string Pattern, string? Problem);

/// <summary>A mirror, also a promoted one.</summary>
/// <param name="Topic">Its name in this cluster.</param>
/// <param name="Link">The link.</param>
/// <param name="Source">Its name at the source.</param>
/// <param name="State">The state.</param>
/// <param name="Problem">Why it does not copy everything, or what a promotion waits for. It may quote the source.</param>
public sealed record MirrorInfo(string Topic, string Link, string Source, MirroringState State, string? Problem)
{
    /// <summary>The regular expression of the consumer groups whose offsets follow. Empty for none.</summary>
    public string Groups { get; init; } = "";

    /// <summary>Whether the ACLs of the topic and of those groups follow.</summary>
    [JsonPropertyName("acls")]
    public bool CopiesAcls { get; init; }

    /// <summary>The most bytes that it copies per second. 0 for no limit.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>Whether the promotion was forced.</summary>
    [JsonPropertyName("forced")]
    public bool IsForced { get; init; }

    /// <summary>Whether a planned promotion has begun, and can be cancelled. A partition that stops hides that in <see cref="State"/>.</summary>
    [JsonPropertyName("promoting"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPromoting { get; init; }

    /// <summary>What a promotion loses or has lost besides the lag. A planned promotion without warnings has lost nothing.</summary>
    [OmittedWhenEmpty]
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The known offsets that are still to copy, in all partitions.</summary>
    public long LagOffsets { get; init; }

    /// <summary>Whether <see cref="LagOffsets"/> may be too low, because the source has not just told its end.</summary>
    [JsonPropertyName("lagPartial"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLagPartial => State is not (MirroringState.Copying or MirroringState.Promoted);

    /// <summary>The longest time since a partition last had everything.</summary>
    public TimeSpan Lag { get; init; }

    /// <summary>After a promotion, the offsets that only the source has. It is a lower bound while the source is away.</summary>
    public long StrayOffsets { get; init; }

    /// <summary>The number of its partitions.</summary>
    public int PartitionCount { get; init; }

    /// <summary>In order. Empty in a list of topics.</summary>
    [OmittedWhenEmpty]
    public IReadOnlyList<MirrorPartitionInfo> Partitions { get; init; } = [];

    /// <summary>Whether a partition has stopped. That state hides a planned promotion, which may have sealed the source.</summary>
    internal bool HasStopped => State is MirroringState.Failed or MirroringState.Behind or MirroringState.Diverged;
}

/// <summary>How an active-active topic follows one other region.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Link">The other region.</param>
/// <param name="Merge">The topic's <c>streamhouse.merge</c>.</param>
/// <param name="State">The state.</param>
/// <param name="Problem">Why it does not merge.</param>
public sealed record RegionLinkInfo(string Topic, string Link, string Merge, MirroringState State, string? Problem)
{
    /// <summary>The known offsets that are still to merge, in all partitions.</summary>
    public long LagOffsets { get; init; }

    /// <summary>Whether <see cref="LagOffsets"/> may be too low, because the source has not just told its end.</summary>
    [JsonPropertyName("lagPartial"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLagPartial => State != MirroringState.Copying;

    /// <summary>The longest time since a partition last had everything.</summary>
    public TimeSpan Lag { get; init; }

    /// <summary>The number of its partitions.</summary>
    public int PartitionCount { get; init; }

    /// <summary>In order, with the offsets of the other region. Empty in a list of topics.</summary>
    [OmittedWhenEmpty]
    public IReadOnlyList<MirrorPartitionInfo> Partitions { get; init; } = [];
}

/// <summary>A partition that follows one of another cluster. The figures of other servers' partitions can be some seconds old.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="State">The state.</param>
/// <param name="Offset">The source's offsets below this one are copied. After a promotion, the first offset of the local producers.</param>
/// <param name="SourceOffset">The source's high watermark, as last seen. Null if it was never seen, so lag and loss are unknown.</param>
/// <param name="LagOffsets">The known offsets that are still to copy.</param>
/// <param name="Lag">The time since it last had everything.</param>
/// <param name="StrayOffsets">After a promotion, the offsets that only the source has.</param>
/// <param name="Problem">Why it does not copy.</param>
public sealed record MirrorPartitionInfo(
    int Partition, MirroringState State, long Offset, long? SourceOffset, long LagOffsets, TimeSpan Lag, long StrayOffsets, string? Problem)
{
    /// <summary>Whether <see cref="LagOffsets"/> may be too low, because the source has not just told its end.</summary>
    [JsonPropertyName("lagPartial"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLagPartial => State != MirroringState.Promoted && (State != MirroringState.Copying || SourceOffset is null);
}

/// <summary>The result of a reset or a failback.</summary>
/// <param name="Mirror">The mirror.</param>
/// <param name="Branch">The topic that keeps the former records. Null if the topic has become a mirror in place.</param>
/// <param name="StrayOffsets">After a failback, the offsets that only the branch has.</param>
public sealed record MirrorRestartInfo(MirrorInfo Mirror, string? Branch, long StrayOffsets);
