using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>What one server asks another about the clients of a split topic.</summary>
/// <param name="Partitions">The partitions that it concerns.</param>
public sealed record SplitCall(IReadOnlyList<TopicPartition> Partitions)
{
    /// <summary>Asks these parents to wait for this producer's retry. -1 stands for all producers that are not idempotent.</summary>
    public long? RetryingProducer { get; init; }

    /// <summary>Asks these children to wait for this producer's late batches.</summary>
    public long? LateProducer { get; init; }

    /// <summary>Asks where the clients with these ids have begun to read these parents.</summary>
    public IReadOnlyList<string>? Readers { get; init; }

    /// <summary>How long ago the readers may have begun. Null for any time.</summary>
    public TimeSpan? Within { get; init; }
}

/// <summary>The response to a <see cref="SplitCall"/>.</summary>
public sealed record SplitAnswer
{
    /// <summary>Whether the parents still take moved keys.</summary>
    public bool IsAccepting { get; init; }

    /// <summary>For each partition, the lowest offset at which one of the readers has begun. Null if the server has seen none of them.</summary>
    public IReadOnlyList<long?> Starts { get; init; } = [];
}
