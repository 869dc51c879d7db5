using StreamHouse.Broker.Merging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reclaiming;

/// <summary>The slices that move into one new object.</summary>
internal sealed class MovedObjectPlan
{
    // This limit keeps the transaction short.
    private const int SlicesMax = 1000;

    private readonly List<LiveSlice> _slices = [];
    private readonly HashSet<TopicPartition> _partitions = [];

    public IReadOnlyList<LiveSlice> Slices => _slices;

    /// <summary>The memory that its slices need.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// Divides slices among objects. A large topic gets objects of its own, so that its bytes need not move again. Agent groups share no object,
    /// because a group may download all objects that have its slices.
    /// </summary>
    public static List<MovedObjectPlan> Divide(IEnumerable<LiveSlice> slices, MergeOptions options)
    {
        Dictionary<TopicId, long> bytes = slices.AggregateBy(s => s.Row.Partition.Topic, 0L, (sum, s) => sum + SliceTrim.BytesToRead(s)).ToDictionary();
        List<MovedObjectPlan> all = [];
        foreach (IEnumerable<LiveSlice> related in slices.GroupBy(
            s => (s.AgentGroup, bytes[s.Row.Partition.Topic] >= options.LargeSliceBytes / 4 ? s.Row.Partition.Topic : default)))
        {
            List<MovedObjectPlan> plans = [];
            foreach (LiveSlice slice in related)
            {
                if (!plans.Exists(plan => plan.TryAdd(slice, options.ObjectBytesMax)))
                {
                    plans.Add(new MovedObjectPlan());
                    plans[^1].TryAdd(slice, long.MaxValue);
                }
            }
            all.AddRange(plans);
        }
        return all;
    }

    // An object has at most one slice of a partition.
    private bool TryAdd(LiveSlice slice, long bytesMax)
    {
        long bytes = Bytes + SliceTrim.BytesToRead(slice);
        if (bytes > bytesMax || _slices.Count == SlicesMax || !_partitions.Add(slice.Row.Partition))
        {
            return false;
        }
        _slices.Add(slice);
        Bytes = bytes;
        return true;
    }
}
