using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Remembers where the children ended when a group first joined, until it has offsets in them. Later children start at 0.
/// Guarded by the group's lock.
/// </summary>
/// <param name="timers">The time.</param>
/// <param name="left">What earlier members have left. They may have read a parent, and stopped before they got its child.</param>
internal sealed class JoinedEnds(GroupTimers timers, Dictionary<TopicPartition, long> left)
{
    // A classic rebalance can take minutes.
    private static readonly TimeSpan KeptAfterRelease = TimeSpan.FromMinutes(10);

    private readonly Dictionary<TopicId, int> _partitionsAtJoin = [];
    private readonly Dictionary<TopicPartition, (long End, long Due)> _ends = [];
    private readonly HashSet<TopicPartition> _committed = [];

    /// <summary>
    /// The children that an earlier coordinator has assigned. Null unless one saw the group join. The present ends would then skip records.
    /// </summary>
    public HashSet<TopicPartition>? Adopted { get; init; }

    /// <summary>Notes the subscribed topics. Returns the children whose ends are still unknown.</summary>
    public List<TopicPartition> Follow(List<TopicDescription> subscribed)
    {
        List<TopicPartition> unknown = [];
        foreach (TopicDescription topic in subscribed)
        {
            _partitionsAtJoin.TryAdd(topic.Id, topic.Partitions);
            unknown.AddRange((topic.Splits?.Children ?? []).Where(c => c.Child < _partitionsAtJoin[topic.Id])
                .Select(c => new TopicPartition(topic.Id, c.Child)).Where(child => !_ends.ContainsKey(child)));

            // A split gives no offset to a group that joins after it, and this server may have heard of it only after the join.
            foreach (PartitionSplit later in (topic.Splits?.Children ?? []).Where(c => c.Child >= _partitionsAtJoin[topic.Id]))
            {
                _ends.TryAdd(new TopicPartition(topic.Id, later.Child), (0, long.MaxValue));
            }
        }
        return unknown;
    }

    /// <summary>Notes the result of a review.</summary>
    /// <param name="review">The review. A child whose end it could not read starts at 0, which skips nothing.</param>
    /// <param name="released">The children that do not wait.</param>
    public void Note(ChildReview review, HashSet<TopicPartition> released)
    {
        foreach (TopicPartition child in review.Unmeasured)
        {
            // A group without commits starts anew in all partitions.
            bool hasCommits = review.Offsets?.Any(o => o.Partition.Topic == child.Topic) != false;
            bool resumes = left.Remove(child, out long end) && hasCommits;

            // The group has read the topic before an undelete or a promotion, which keep no ends. The present end would skip records.
            TopicSplits? splits = review.Topics.Find(one => one.Topic.Id == child.Topic).Topic?.Splits;
            bool hasRead = review.Offsets?.Any(o => o.Partition.Topic == child.Topic && IsCommit(o, splits)) != false;

            // A member may have got the child from the earlier coordinator, and not its end.
            bool hasWaited = resumes || hasRead || (Adopted is not null && (hasCommits || !Adopted.Contains(child)));
            end = resumes ? end : Adopted is null && !hasRead ? review.Ends.GetValueOrDefault(child) : 0;
            _ends.TryAdd(child, (end, released.Contains(child) && !hasWaited ? long.MinValue : long.MaxValue));
        }
        _committed.UnionWith((review.Offsets ?? []).Where(o => o.Offset >= 0).Select(o => o.Partition).Where(_ends.ContainsKey));
        foreach (TopicPartition child in released)
        {
            if (_ends.TryGetValue(child, out (long End, long Due) known) && known.Due == long.MaxValue)
            {
                _ends[child] = (known.End, timers.After(KeptAfterRelease));
            }
        }
    }

    /// <summary>Returns the ends that the next members may need.</summary>
    public Dictionary<TopicPartition, long> Leave() => _ends.Where(one => !_committed.Contains(one.Key))
        .Select(one => KeyValuePair.Create(one.Key, one.Value.End)).UnionBy(left, one => one.Key).ToDictionary();

    /// <summary>Returns the end of a child that has waited, and was released lately.</summary>
    public long? Find(TopicPartition child)
    {
        if (_ends.TryGetValue(child, out (long End, long Due) known))
        {
            bool isRecent = known.Due != long.MaxValue && timers.Now < known.Due;
            return isRecent ? known.End : null;
        }
        return Adopted?.Contains(child) == true ? left.GetValueOrDefault(child) : null;
    }

    // Offset 0 of a child may come from its split.
    private static bool IsCommit(GroupOffset stored, TopicSplits? splits) =>
        stored.Offset > 0 || (stored.Offset == 0 && splits?.Of(stored.Partition.Partition) is null);
}
