using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Producers;

/// <summary>The partition that gets a topic's records without a key. It is led in the producer's zone, if any partition is. Thread-safe.</summary>
/// <param name="zone">The preferred zone. Empty uses all partitions.</param>
/// <param name="random">Chooses among the partitions.</param>
internal sealed class StickyPartition(string zone, Random random)
{
    private readonly Lock _gate = new();
    private int[] _candidates = [];
    private int _place;
    private volatile int _current;

    public int Current => _current;

    /// <summary>Applies new metadata of the topic.</summary>
    public void Learn(GetTopicResponse topic)
    {
        int count = topic.Topic.Partitions;
        int[] near = [.. topic.Partitions.Where(p => zone.Length > 0 && p.LeaderZone == zone && p.Partition < count).Select(p => p.Partition)];
        int[] candidates = near.Length > 0 ? near : [.. Enumerable.Range(0, count)];
        lock (_gate)
        {
            if (!candidates.AsSpan().SequenceEqual(_candidates))
            {
                _candidates = candidates;
                MoveTo(random.Next(candidates.Length));
            }
        }
    }

    /// <summary>Chooses another partition at random.</summary>
    public void Move()
    {
        lock (_gate)
        {
            if (_candidates.Length > 1)
            {
                int next = random.Next(_candidates.Length - 1);
                MoveTo(next >= _place ? next + 1 : next);
            }
        }
    }

    private void MoveTo(int place) => (_place, _current) = (place, _candidates[place]);
}
