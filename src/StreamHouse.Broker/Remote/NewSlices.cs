using System.Collections.Concurrent;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>
/// Keeps the slices that this process has just committed, so that processes that follow the partitions need not read the metadata. Safe
/// for concurrent use.
/// </summary>
internal sealed class NewSlices(TimeProvider clock)
{
    /// <summary>Slices that are kept per partition. A follower that has missed more reads the metadata.</summary>
    private const int SlicesMax = 16;

    /// <summary>A partition is followed until this time after the last request. Followers send several requests a second.</summary>
    private static readonly TimeSpan FollowedFor = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<TopicPartition, Recent> _followed = new();

    /// <summary>Notes that another process follows a partition, so that its next slices are kept.</summary>
    public void Follow(TopicPartition partition) => _followed.GetOrAdd(partition, static _ => new Recent()).AskedAt = clock.GetTimestamp();

    /// <summary>Notes a committed slice.</summary>
    public void Add(SegmentRow slice)
    {
        if (_followed.TryGetValue(slice.Partition, out Recent? recent))
        {
            lock (recent)
            {
                recent.Slices.Enqueue(slice);
                if (recent.Slices.Count > SlicesMax)
                {
                    recent.Slices.Dequeue();
                }
            }
        }
    }

    /// <summary>Returns the slices from an offset on. Empty if the slice that begins there is not kept.</summary>
    public IReadOnlyList<SegmentRow> From(TopicPartition partition, long offset)
    {
        if (!_followed.TryGetValue(partition, out Recent? recent))
        {
            return [];
        }
        lock (recent)
        {
            List<SegmentRow> slices = [];
            foreach (SegmentRow slice in recent.Slices)
            {
                if (slice.BaseOffset == (slices.Count == 0 ? offset : slices[^1].EndOffset))
                {
                    slices.Add(slice);
                }
            }
            return slices;
        }
    }

    /// <summary>Forgets partitions that no other process follows any more.</summary>
    public void DropUnused()
    {
        foreach ((TopicPartition partition, Recent recent) in _followed)
        {
            if (clock.GetElapsedTime(recent.AskedAt) > FollowedFor)
            {
                _followed.TryRemove(partition, out _);
            }
        }
    }

    private sealed class Recent
    {
        public Queue<SegmentRow> Slices { get; } = new();

        public long AskedAt { get; set; }
    }
}
