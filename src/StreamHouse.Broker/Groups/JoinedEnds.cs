using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Remembers where the children ended that a group found waiting when it joined. Later children need nothing, because their split gives the group
/// offset 0. Guarded by the group's lock.
/// </summary>
internal sealed class JoinedEnds(GroupTimers timers)
{
    // A classic rebalance can take minutes.
    private static readonly TimeSpan KeptAfterRelease = TimeSpan.FromMinutes(10);

    private readonly Dictionary<TopicId, int> _partitionsAtJoin = [];
    private readonly Dictionary<TopicPartition, (long End, long Due)> _ends = [];

    /// <summary>Whether an earlier coordinator saw the group join. The children's present ends would then skip records.</summary>
    public bool IsContinued { get; init; }

    /// <summary>Notes the subscribed topics. Returns the children whose ends are still unknown.</summary>
    public List<TopicPartition> Follow(List<TopicDescription> subscribed)
    {
        List<TopicPartition> unknown = [];
        foreach (TopicDescription topic in subscribed)
        {
            _partitionsAtJoin.TryAdd(topic.Id, topic.Partitions);
            unknown.AddRange((topic.Splits?.Children ?? []).Where(c => c.Child < _partitionsAtJoin[topic.Id])
                .Select(c => new TopicPartition(topic.Id, c.Child)).Where(child => !_ends.ContainsKey(child)));
        }
        return unknown;
    }

    /// <summary>Notes the result of a review.</summary>
    /// <param name="children">What <see cref="Follow"/> has returned.</param>
    /// <param name="ends">The ends that could be read. The other children start at 0, which skips nothing.</param>
    /// <param name="released">The children that do not wait.</param>
    public void Note(List<TopicPartition> children, Dictionary<TopicPartition, long> ends, HashSet<TopicPartition> released)
    {
        foreach (TopicPartition child in children)
        {
            _ends.TryAdd(child, (IsContinued ? 0 : ends.GetValueOrDefault(child), released.Contains(child) ? long.MinValue : long.MaxValue));
        }
        foreach (TopicPartition child in released)
        {
            if (_ends.TryGetValue(child, out (long End, long Due) known) && known.Due == long.MaxValue)
            {
                _ends[child] = (known.End, timers.After(KeptAfterRelease));
            }
        }
    }

    /// <summary>Returns the end of a child that has waited, and was released lately.</summary>
    public long? Find(TopicPartition child) =>
        _ends.TryGetValue(child, out (long End, long Due) known) && known.Due != long.MaxValue && timers.Now < known.Due ? known.End : null;
}
