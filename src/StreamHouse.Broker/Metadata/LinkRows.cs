using System.Text.Json.Serialization;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>All that follows other clusters, as one transaction has read it.</summary>
public sealed record LinkRows(IReadOnlyList<StoredMirror> Mirrors, IReadOnlyList<StoredPattern> Patterns, IReadOnlyList<StoredRegion> Regions)
{
    /// <summary>No rows.</summary>
    public static LinkRows None { get; } = new([], [], []);
}

/// <summary>The steps of a promotion.</summary>
public enum MirrorPhase
{
    /// <summary>None has begun.</summary>
    Following = 0,

    /// <summary>A planned one waits for the source's last records.</summary>
    Sealing = 1,

    /// <summary>A planned one was cancelled. The seal is still to be removed.</summary>
    Unsealing = 2,

    /// <summary>Each leader opens its partition to producers.</summary>
    Promoted = 3,
}

/// <summary>A row of <c>mirrors</c>.</summary>
/// <param name="Topic">The local topic.</param>
/// <param name="Link">The link.</param>
/// <param name="Source">The topic's name at the source.</param>
/// <param name="SourceCluster">The source's cluster id. Empty if it names none.</param>
/// <param name="SourceTopic">The topic's id at the source. Empty if it names none.</param>
/// <param name="Groups">See <see cref="MirrorRequest.Groups"/>.</param>
public sealed record StoredMirror(TopicId Topic, string Link, string Source, string SourceCluster, Guid SourceTopic, string Groups)
{
    /// <summary>A cluster with mirrors gives out no lower producer id. Clusters without mirrors do not reach it.</summary>
    public const long ProducerIdMin = 1L << 44;

    /// <summary>Grows with each change.</summary>
    public long Version { get; init; }

    /// <summary>The agent group that has created it.</summary>
    public string AgentGroup { get; init; } = "";

    /// <summary>See <see cref="MirrorRequest.CopiesAcls"/>.</summary>
    public bool CopiesAcls { get; init; }

    /// <summary>See <see cref="MirrorRequest.BytesPerSecond"/>.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>When the topic began to follow. After a failback in place, when the source was promoted.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>
    /// One more than that of the source, if that has been a mirror. Of two topics that were promoted from each other, it tells the newer.
    /// </summary>
    public long Generation { get; init; }

    /// <summary>Whether an operator has paused it.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Counts the resumes and the planned promotions.</summary>
    public int Attempt { get; init; }

    /// <summary>The step of its promotion.</summary>
    public MirrorPhase Phase { get; init; }

    /// <summary>Whether the promotion was forced.</summary>
    public bool IsForced { get; init; }

    /// <summary>Whether this mirror may have set the source's seal. A cancellation removes no other seal.</summary>
    public bool OwnsSeal { get; init; }

    /// <summary>When the phase became <see cref="MirrorPhase.Promoted"/>.</summary>
    public DateTimeOffset? PromotedAt { get; init; }

    /// <summary>The topic's partitions at that time. The store sets it.</summary>
    public int PromotedPartitions { get; init; }

    /// <summary>Why the source is another topic now. It stops all partitions.</summary>
    public string? Divergence { get; init; }

    /// <summary>Why settings, partitions or group offsets do not follow.</summary>
    public string? SyncProblem { get; init; }

    /// <summary>What a planned promotion or its cancellation waits for.</summary>
    public string? Waiting { get; init; }

    /// <summary>The source's high watermarks after the promotion, as last seen. Null before the first look.</summary>
    public IReadOnlyList<long>? SourceEnds { get; init; }

    /// <summary>Whether the source of a promoted mirror is gone or has failed back, so that it has no stray records.</summary>
    public bool IsRetired { get; init; }

    // An older server refuses the fields below. So they are set only once all servers know them, and left out until then.

    /// <summary>Whether this mirror may have a claim on the source's seal. <see cref="OwnsSeal"/> is false then.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasClaim { get; init; }

    /// <summary>Whether a failback has kept the topic's own group offsets. The link replaces them, but never deletes them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool InheritsOffsets { get; init; }

    /// <summary>What the stored group offsets lack, one warning a line.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? GroupWarnings { get; init; }

    /// <summary>The source's topics whose records were missing here when the group offsets passed them, separated by commas.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? PassedTopics { get; init; }

    /// <summary>What the promotion has found out about the records, one warning a line.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? RecordWarnings { get; init; }

    /// <summary>Whether retention keeps the copied records that a group has not read.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsUnread { get; init; }

    /// <summary>The last start in the <see cref="ServerStarts"/> of the source. A compacted mirror stores a mark, before any record of a new epoch.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? SourceStart { get; init; }
}

/// <summary>A row of <c>mirror_patterns</c>.</summary>
/// <param name="Id">Its identity.</param>
/// <param name="AgentGroup">The agent group that gets its mirrors.</param>
/// <param name="Request">The link, the pattern, and the options of its mirrors.</param>
/// <param name="Seen">The source's topics that have had a mirror. So a deleted mirror does not come back.</param>
public sealed record StoredPattern(Guid Id, string AgentGroup, MirrorRequest Request, IReadOnlyList<string> Seen)
{
    /// <summary>Grows with each change.</summary>
    public long Version { get; init; }

    /// <summary>See <see cref="Client.MirrorPatternInfo.Problem"/>.</summary>
    public string? Problem { get; init; }
}

/// <summary>A row of <c>region_topics</c>.</summary>
/// <param name="Topic">The active-active topic.</param>
/// <param name="Peers">The topic's id in each region that it has read from.</param>
/// <param name="Removed">The topic's ids in regions that were removed.</param>
public sealed record StoredRegion(TopicId Topic, IReadOnlyDictionary<string, string> Peers, IReadOnlyList<string> Removed)
{
    /// <summary>Grows with each change.</summary>
    public long Version { get; init; }

    /// <summary>The replica id. The store sets it to 0 when the topic may have lost records. The next leader then draws a new one.</summary>
    public long Replica { get; init; }

    /// <summary>A recent time at which the topic was served. In a restored copy, it tells the copy's age.</summary>
    public DateTimeOffset AliveAt { get; init; }

    /// <summary>Whether the topic may lack tombstones that the other regions have dropped.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>The row of a topic that has none yet.</summary>
    public static StoredRegion First(TopicId topic, DateTimeOffset aliveAt) => new(topic, new Dictionary<string, string>(), []) { AliveAt = aliveAt };
}
