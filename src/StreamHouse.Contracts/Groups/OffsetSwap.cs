using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Groups;

/// <summary>A change of a committed offset that takes effect only if the offset is still the expected one.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">The expected offset, or <see cref="None"/>.</param>
/// <param name="To">The new offset, or <see cref="None"/>.</param>
public readonly record struct OffsetSwap(TopicPartition Partition, long From, long To)
{
    /// <summary>Stands for no committed offset, as in Kafka. It matches every negative offset.</summary>
    public const long None = -1;
}
