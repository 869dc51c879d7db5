using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>Knows which slices lie next to each other. An object has its leader's partitions of a topic in the order of their numbers.</summary>
internal static class Neighbours
{
    private const int DistanceMax = 32;

    /// <param name="findLed">Returns null for a partition that this process does not lead.</param>
    public static bool Are(TopicPartition one, TopicPartition other, Func<TopicPartition, object?> findLed)
    {
        long distance = Math.Abs((long)one.Partition - other.Partition);
        if (one.Topic != other.Topic || distance is 0 or > DistanceMax)
        {
            return false;
        }
        for (int step = 1; step < distance; step++)
        {
            if (findLed(new TopicPartition(one.Topic, Math.Min(one.Partition, other.Partition) + step)) is not null)
            {
                return false;
            }
        }
        return distance == 1 || findLed(one) is not null;
    }
}
