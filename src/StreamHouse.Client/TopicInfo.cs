namespace StreamHouse.Client;

/// <summary>A topic.</summary>
/// <param name="Id">The topic's id, which is never reused.</param>
/// <param name="Name">The topic's name.</param>
/// <param name="Partitions">Number of partitions.</param>
/// <param name="Durability">The durability that an acknowledgement guarantees.</param>
/// <param name="Config">The settings that were set explicitly, by their Kafka names.</param>
/// <param name="CreatedAt">When the topic was created.</param>
public sealed record TopicInfo(
    Guid Id, string Name, int Partitions, RecordDurability Durability, IReadOnlyDictionary<string, string> Config, DateTimeOffset CreatedAt)
{
    /// <summary>The number of replicas of the first partition. Null unless the topic has <see cref="RecordDurability.Quorum"/>.</summary>
    public int? ReplicationFactor { get; init; }

    /// <summary>The partitions that splits have added, in their order. Empty if the topic was never split.</summary>
    public IReadOnlyList<ChildPartitionInfo> Children { get; init; } = [];
}

/// <summary>A partition that a split has added. It has the newer records of keys that were in its parent.</summary>
/// <param name="Partition">The child's number.</param>
/// <param name="Parent">The parent's number.</param>
/// <param name="SplitOffset">The parent has none of the child's keys at or after this offset. Null while the split is running.</param>
/// <param name="StartedAt">When the split began.</param>
/// <param name="OpenedAt">When the child began to take records. Null while the split is running.</param>
public sealed record ChildPartitionInfo(int Partition, int Parent, long? SplitOffset, DateTimeOffset StartedAt, DateTimeOffset? OpenedAt);

/// <summary>A topic with its effective settings and the state of its partitions.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="EffectiveConfig">Every setting with its value, explicit or default.</param>
/// <param name="UnusedConfig">Names of the settings that have no effect on this server. It stores them for programs made for Kafka.</param>
/// <param name="Partitions">The partitions, by number.</param>
public sealed record TopicDetails(
    TopicInfo Topic, IReadOnlyDictionary<string, string> EffectiveConfig, IReadOnlyList<string> UnusedConfig,
    IReadOnlyList<PartitionInfo> Partitions);

/// <summary>The state of a partition.</summary>
/// <param name="Partition">The partition's number.</param>
/// <param name="LeaderEpoch">The current leader epoch.</param>
/// <param name="LogStartOffset">The first readable offset.</param>
/// <param name="TieredEndOffset">The offset after the last record in objects.</param>
/// <param name="HighWatermark">The offset after the last readable record.</param>
/// <param name="LogEndOffset">The offset that the next record gets.</param>
/// <param name="Leader">The node that leads the partition; empty without a leader.</param>
public sealed record PartitionInfo(
    int Partition, long LeaderEpoch, long LogStartOffset, long TieredEndOffset, long HighWatermark, long LogEndOffset, string Leader)
{
    /// <summary>The name by which lists show the leader. For a server that runs alone, <see cref="Leader"/> is the id of its process.</summary>
    public string LeaderName { get; init; } = Leader;
}

/// <summary>A topic to create.</summary>
/// <param name="Name">1 to 249 of <c>a-z A-Z 0-9 . _ -</c>.</param>
public sealed record NewTopic(string Name)
{
    /// <summary>Number of partitions; null uses the server's default.</summary>
    public int? Partitions { get; init; }

    /// <summary>
    /// The durability of acknowledged records. It never changes. Null uses the server's default. <see cref="RecordDurability.Eventual"/> is invalid.
    /// </summary>
    public RecordDurability? Durability { get; init; }

    /// <summary>
    /// The replicas of each partition of a quorum topic, 1 to 5. An even number is raised by one if there are enough agents. Null uses the server's
    /// default. Other topics refuse it.
    /// </summary>
    public int? ReplicationFactor { get; init; }

    /// <summary>Settings by their Kafka names, such as <c>retention.ms</c>.</summary>
    public IReadOnlyDictionary<string, string> Config { get; init; } = new Dictionary<string, string>();

    /// <summary>Validates the request without creating the topic.</summary>
    public bool ValidateOnly { get; init; }
}

/// <summary>Changes to a topic.</summary>
public sealed record TopicChanges
{
    /// <summary>Settings to change, by their Kafka names.</summary>
    public IReadOnlyDictionary<string, string> SetConfig { get; init; } = new Dictionary<string, string>();

    /// <summary>Settings to reset to their defaults.</summary>
    public IReadOnlyList<string> ResetConfig { get; init; } = [];

    /// <summary>The new number of partitions; null keeps it. It can only grow, and then some keys move to other partitions.</summary>
    public int? Partitions { get; init; }
}
