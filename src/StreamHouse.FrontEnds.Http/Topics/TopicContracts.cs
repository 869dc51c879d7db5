using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.FrontEnds.Http.Elasticity;
using StreamHouse.Services.Inspection;

namespace StreamHouse.FrontEnds.Http.Topics;

/// <summary>Request to create a topic.</summary>
internal sealed record CreateTopic
{
    /// <summary>1 to 249 characters of <c>a-z A-Z 0-9 . _ -</c>.</summary>
    public required string Name { get; init; }

    /// <summary>Number of partitions, at least 1. Without it, the server's default.</summary>
    public int? Partitions { get; init; }

    /// <summary><c>local</c>, <c>quorum</c> or <c>object</c>. Without it, the server's default. It cannot change later.</summary>
    public string? Durability { get; init; }

    /// <summary>Replicas of each partition, 1 to 5, for quorum topics only. Without it, the server's default.</summary>
    public int? ReplicationFactor { get; init; }

    /// <summary>Settings with Kafka's names. Values are strings, numbers or booleans.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Config { get; init; }
}

/// <summary>Request to change a topic.</summary>
internal sealed record AlterTopic
{
    /// <summary>New number of partitions. It can only grow.</summary>
    public int? Partitions { get; init; }

    /// <summary>Settings to change. <c>null</c> resets one to its default. Missing settings stay unchanged.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Config { get; init; }
}

/// <summary>A topic in a list. Its bytes are missing if the metadata store does not respond.</summary>
internal sealed record TopicSummary(string Name, Guid Id, int Partitions, string Durability, DateTimeOffset CreatedAt, long? Bytes)
{
    /// <summary><c>splitting</c> while a split is running, otherwise <c>active</c>.</summary>
    public string State { get; init; } = "";

    /// <summary>The progress of the last split. Missing if the topic was never split.</summary>
    public SplitProgress? Split { get; init; }
}

/// <summary>A page of topics, and the number of all that match.</summary>
internal sealed record TopicList(IReadOnlyList<TopicSummary> Topics, int Total);

/// <summary>A topic and a page of its partitions.</summary>
internal sealed record PartitionList(TopicSummary Topic, IReadOnlyList<PartitionRow> Partitions);

/// <summary>All settings of a topic, by name.</summary>
internal sealed record TopicSettingList(IReadOnlyList<TopicSettingInfo> Settings);

/// <summary>A topic with its settings and the state of its partitions.</summary>
/// <param name="Name">Name of the topic.</param>
/// <param name="Id">Id of the topic.</param>
/// <param name="Partitions">Number of partitions.</param>
/// <param name="Durability">Durability of records acknowledged with acks=all: <c>local</c>, <c>quorum</c> or <c>object</c>.</param>
/// <param name="CreatedAt">Time of creation.</param>
/// <param name="Config">Every setting with its effective value.</param>
/// <param name="ConfigOverrides">The settings that were set explicitly.</param>
/// <param name="UnusedConfig">Names of the settings that have no effect on this server.</param>
/// <param name="PartitionStates">State of each partition.</param>
/// <param name="ReplicationFactor">Replicas of the first partition. Only quorum topics have it.</param>
internal sealed record TopicDetails(
    string Name, Guid Id, int Partitions, string Durability, DateTimeOffset CreatedAt, IReadOnlyDictionary<string, string> Config,
    IReadOnlyDictionary<string, string> ConfigOverrides, IReadOnlyList<string> UnusedConfig, IReadOnlyList<PartitionState> PartitionStates,
    int? ReplicationFactor = null)
{
    /// <summary><c>splitting</c> while a split is running, otherwise <c>active</c>.</summary>
    public string State { get; init; } = "";

    /// <summary>The progress of the last split. Missing if the topic was never split.</summary>
    public SplitProgress? Split { get; init; }
}

/// <summary>
/// State of a partition; offsets as in the architecture page: log start ≤ tiered end ≤ high watermark ≤ log end. Leader is the address of the server that
/// leads the partition, if that is another one.
/// </summary>
internal sealed record PartitionState(
    int Partition, long LeaderEpoch, long LogStartOffset, long TieredEndOffset, long HighWatermark, long LogEndOffset, long TailBytes, bool Online,
    string? Leader);
