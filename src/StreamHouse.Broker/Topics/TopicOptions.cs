using System.ComponentModel.DataAnnotations;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Topics;

/// <summary>Defaults and limits of topics.</summary>
public sealed record TopicOptions
{
    /// <summary>Partitions of a new topic if the request names no number. 1 to <see cref="PartitionsPerTopicMax"/>.</summary>
    [Range(1, 100_000)]
    public int PartitionsDefault { get; init; } = 4;

    /// <summary>Durability of a new topic if the request names none.</summary>
    public Durability DurabilityDefault { get; init; } = Durability.Local;

    /// <summary>Maximum number of partitions of one topic. 1 to 100,000.</summary>
    [Range(1, 100_000)]
    public int PartitionsPerTopicMax { get; init; } = 20_000;

    /// <summary>Maximum number of partitions of all topics. An idle one takes at most 8 KiB of a node of a cluster. 1 to 1,000,000.</summary>
    [Range(1, 1_000_000)]
    public int PartitionsMax { get; init; } = 100_000;
}
