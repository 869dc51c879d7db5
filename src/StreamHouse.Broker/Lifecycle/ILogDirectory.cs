using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>The lifecycle workers' view of the partitions that this process leads.</summary>
public interface ILogDirectory
{
    /// <summary>A snapshot of the partitions that this process leads.</summary>
    IReadOnlyList<LedPartition> LedPartitions { get; }

    /// <summary>Reports that the metadata has a new log start: records below it are out of range.</summary>
    void LogStartAdvanced(TopicPartition partition, long logStart);
}

/// <summary>A partition that this process leads.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Topic">Its topic's name.</param>
/// <param name="Config">Its topic's settings.</param>
/// <param name="Holder">The incarnation that holds the lease.</param>
/// <param name="Epoch">The lease's epoch.</param>
/// <param name="HighWatermark">Readers see offsets below it.</param>
/// <param name="LogStart">First readable offset.</param>
public sealed record LedPartition(
    TopicPartition Partition, string Topic, TopicConfig Config, Guid Holder, long Epoch, long HighWatermark, long LogStart);
