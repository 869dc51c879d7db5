namespace StreamHouse.Contracts.Mirrors;

/// <summary>
/// The names of the read-only facts about a topic or a group. The links of other clusters read them with its settings.
/// </summary>
public static class LinkFacts
{
    /// <summary>The client id of links. Only they get facts that are too long for other Kafka clients.</summary>
    public const string ClientId = "streamhouse-link";

    /// <summary>Of a group: a line for each partition of its queues that has dead records. It begins with the topic and the partition.</summary>
    public const string DeadRecords = "streamhouse.queue.dead";

    /// <summary>Of a sealed topic: <c>partition:offset</c> for each partition that will get no more records.</summary>
    public const string FinalOffsets = "streamhouse.final.offsets";

    /// <summary>Of a sealed topic: the number of its partitions.</summary>
    public const string FinalPartitions = "streamhouse.final.partitions";

    /// <summary>Of a mirror, also a promoted one: one more than the same number of its source.</summary>
    public const string Generation = "streamhouse.mirror.generation";

    /// <summary>Of a mirror, also a promoted one: the id of its source topic.</summary>
    public const string MirrorOf = "streamhouse.mirror.of";

    /// <summary>Of a promoted mirror: <c>partition:offset:epoch</c>, with the source's epoch of the last copied batch.</summary>
    public const string PromotedOffsets = "streamhouse.promoted.offsets";

    /// <summary>Of a promoted mirror: the time of the promotion, in ms since 1970.</summary>
    public const string PromotedAt = "streamhouse.promoted.at";

    /// <summary>Of a promoted mirror: the last of its source's <see cref="Starts"/> that it has seen.</summary>
    public const string PromotedStart = "streamhouse.promoted.start";

    /// <summary>Of every topic: <c>number:id</c> for each of the last starts of the cluster's servers.</summary>
    public const string Starts = "streamhouse.starts";

    /// <summary>Of every topic: the cluster's version, read with the <see cref="Starts"/>. Each new leader epoch raises it.</summary>
    public const string StartsVersion = "streamhouse.starts.version";

    /// <summary>Of every topic: the number of partitions that the responding server knows.</summary>
    public const string Partitions = "streamhouse.partitions";

    /// <summary>Of every topic that the link may read: its masks and their schema. Empty without masks.</summary>
    public const string Masks = "streamhouse.masks";

    /// <summary>Of a split topic: <c>child:offset</c> for each added partition. The offset is -1 while the child is closed.</summary>
    public const string SplitOffsets = "streamhouse.split.offsets";

    /// <summary>Of an active-active topic: its replica id, or <see cref="Outdated"/>.</summary>
    public const string Replica = "streamhouse.replica";

    /// <summary>Of an active-active topic: the topic ids of removed regions.</summary>
    public const string Removed = "streamhouse.removed";

    /// <summary>Stands for a replica that must join again with an empty topic.</summary>
    public const string Outdated = "outdated";
}
