using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Producers;

/// <summary>Where a topic's keys belong after its splits.</summary>
/// <param name="Hash">The topic's partitioner.</param>
/// <param name="FirstChild">The number of partitions before the first split.</param>
/// <param name="Partitions">The number after the last one.</param>
internal sealed record SplitLayout(KeyHash Hash, int FirstChild, int Partitions)
{
    /// <summary>Null if the topic was never split.</summary>
    public static SplitLayout? Of(GetTopicResponse answer) => answer.Topic.Children is [{ Partition: > 0 } first, ..] children
        ? new(KeyPartitioner.FindHash(answer.Partitioner) ?? KeyHash.Murmur2, first.Partition, first.Partition + children.Count)
        : null;

    /// <summary>Whether a partition refuses a key, because a split has moved it away.</summary>
    public bool Refuses(int partition, OptionalBytes key)
    {
        int home = key.IsNull ? partition : KeyPartitioner.PartitionOf(key.Span, Partitions, Hash);
        for (int parents = FirstChild; parents < Partitions; parents *= 2)
        {
            if (partition < parents && home % (2 * parents) == partition + parents)
            {
                return true;
            }
        }
        return false;
    }
}
