using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Uploads;

/// <summary>Gives the large topics of an upload objects of their own. Such an object goes with its topic's records, so nothing has to be copied.</summary>
internal static class UploadShares
{
    /// <summary>An upload becomes at most this many objects, however many topics it has.</summary>
    private const int ObjectsMax = 8;

    // A bucket charges for each PUT.
    private const int LocalBytesMin = 1 << 20;
    private const int BucketBytesMin = 4 << 20;

    /// <summary>Returns the slices of each object, in the given order.</summary>
    public static List<List<SealedSlice>> Divide(List<SealedSlice> slices, long bytes, bool isLocal)
    {
        long ownBytesMin = Math.Max(isLocal ? LocalBytesMin : BucketBytesMin, bytes / ObjectsMax);
        if (bytes <= ownBytesMin)
        {
            return [slices];
        }
        HashSet<TopicId> large =
            [.. slices.AggregateBy(TopicOf, 0L, static (sum, slice) => sum + slice.Bytes).Where(topic => topic.Value > ownBytesMin).Select(t => t.Key)];
        return [.. slices.GroupBy(slice => large.Contains(TopicOf(slice)) ? TopicOf(slice) : default, static (_, some) => some.ToList())];
    }

    private static TopicId TopicOf(SealedSlice slice) => slice.Partition.Partition.Topic;
}
