namespace StreamHouse.Contracts.Topics;

/// <summary>One partition of one topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition's number, from 0.</param>
public readonly record struct TopicPartition(TopicId Topic, int Partition)
{
    /// <summary>Sorts by topic, then by number.</summary>
    public static Comparer<TopicPartition> KeyOrder { get; } = Comparer<TopicPartition>.Create(
        static (a, b) => a.Topic == b.Topic ? a.Partition.CompareTo(b.Partition) : a.Topic.Value.CompareTo(b.Topic.Value));

    /// <inheritdoc/>
    public override string ToString() => $"{Topic}/{Partition}";
}
