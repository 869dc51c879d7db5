using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>A look at a group's offsets that has begun.</summary>
/// <param name="Turn">A later look or a reset makes its result void.</param>
/// <param name="Topics">The split topics, each with whether the group may still make its first commit there.</param>
/// <param name="Unmeasured">The children whose ends <see cref="JoinedEnds"/> lacks.</param>
internal sealed record ChildReview(long Turn, List<(TopicDescription Topic, bool WaitsForFirstCommit)> Topics, List<TopicPartition> Unmeasured)
{
    /// <summary>The ends that the review has read.</summary>
    public Dictionary<TopicPartition, long> Ends { get; } = [];

    /// <summary>The group's offsets. Null if the review has not read them.</summary>
    public IReadOnlyList<GroupOffset>? Offsets { get; set; }

    /// <summary>The client ids of the members.</summary>
    public List<string> ClientIds { get; init; } = [];

    /// <summary>When the first member joined, as a timestamp of the clock. Null if an earlier coordinator saw that.</summary>
    public long? JoinedAt { get; init; }

    /// <summary>Where the members began the parents in which the group has no commit. The review adds to it.</summary>
    public Dictionary<TopicPartition, long> Starts { get; init; } = [];

    /// <summary>A split whose child still waits for the group's first commit in the parent, although that is overdue.</summary>
    public (string Topic, PartitionSplit Split)? Overdue { get; set; }

    /// <summary>Whether the last review has found an overdue commit too.</summary>
    public bool WasOverdue { get; init; }
}

/// <summary>
/// The children of split topics that one group may read. A child waits until a review has released it. Guarded by the group's lock. See
/// docs/internals/splits.md.
/// </summary>
internal sealed class ChildGate(ITopicCatalog topics, GroupTimers timers, FailureLatch latch)
{
    private static readonly TimeSpan WaitingInterval = TimeSpan.FromMilliseconds(500);

    // Each such review asks all servers. A commit causes a review at once.
    private static readonly TimeSpan OverdueInterval = TimeSpan.FromSeconds(5);

    // Only a transaction can commit a lower offset unnoticed.
    private static readonly TimeSpan ReleasedInterval = TimeSpan.FromSeconds(30);

    private HashSet<TopicPartition>? _released;
    private Dictionary<TopicId, (int Partitions, long Due)>? _firstCommits;
    private Dictionary<TopicPartition, long> _starts = [];
    private JoinedEnds? _joined;
    private long? _joinedAt;
    private bool _wasOverdue;
    private long _topicsVersion = -1;
    private long _due;
    private long _turn;
    private long _appliedTurn;
    private int _reviews;
    private bool _mustCompare;

    /// <summary>Rises with each change of the released children.</summary>
    public long Version { get; private set; }

    /// <summary>The joined ends that the last members have left.</summary>
    public Dictionary<TopicPartition, long> Left { get; set; } = [];

    /// <summary>Whether a review would be useful now.</summary>
    public bool IsDue => _reviews == 0 && (_topicsVersion != topics.Version || (_due != long.MaxValue && timers.Now >= _due));

    public bool Waits(TopicDescription topic, int partition) =>
        topic.Splits?.Of(partition) is not null && _released?.Contains(new TopicPartition(topic.Id, partition)) != true;

    /// <summary>The number of a topic's partitions that do not wait.</summary>
    public int CountReadable(TopicDescription topic) => topic.Partitions - (topic.Splits?.Children.Count(c => Waits(topic, c.Child)) ?? 0);

    /// <summary>See <see cref="JoinedEnds.Find"/>.</summary>
    public long? FindJoinedEnd(TopicPartition child) => _joined?.Find(child);

    /// <summary>Trusts an earlier coordinator until the first review. Otherwise each takeover would revoke the children.</summary>
    public void Adopt(IEnumerable<TopicPartition> assigned)
    {
        foreach (TopicPartition child in assigned.Where(p => topics.Find(p.Topic)?.Splits?.Of(p.Partition) is not null))
        {
            (_released ??= []).Add(child);
        }
        _joined = new JoinedEnds(timers, Left) { Adopted = [.. _released ?? []] };
    }

    /// <summary>Forgets the verdict, because the group is empty, and anyone may reset its offsets.</summary>
    public void Forget()
    {
        Left = _joined?.Leave().Where(end => topics.Find(end.Key.Topic) is not null).ToDictionary() ?? Left;
        (_released, _firstCommits, _joined, _due, _appliedTurn) = (null, null, null, 0, ++_turn);
        (_starts, _joinedAt, _wasOverdue) = ([], null, false);
        Version++;
    }

    /// <summary>Asks for a review, because the subscriptions or the offsets have changed.</summary>
    public void Expire() => _due = 0;

    /// <summary>Begins a review, which the caller must end. Null if no topic is split.</summary>
    public ChildReview? Begin(IEnumerable<string> subscribed, IEnumerable<string> clientIds, TimeSpan firstCommitWait)
    {
        if (_joined is null)
        {
            _joinedAt = timers.Now;
        }
        (_topicsVersion, _due) = (topics.Version, long.MaxValue);
        List<TopicDescription> read = [.. subscribed.Distinct().Order(StringComparer.Ordinal).Select(topics.Find).OfType<TopicDescription>()];
        List<TopicPartition> unmeasured = (_joined ??= new JoinedEnds(timers, Left)).Follow(read);
        List<TopicDescription> split = read.FindAll(t => t.Splits is not null);
        if (split.Count == 0)
        {
            return null;
        }
        _reviews++;
        _firstCommits = split.ToDictionary(
            t => t.Id,
            t => _firstCommits?.GetValueOrDefault(t.Id) is { } known && known.Partitions == t.Partitions
                ? known : (t.Partitions, timers.After(firstCommitWait)));
        return new ChildReview(++_turn, split.ConvertAll(t => (t, timers.Now < _firstCommits[t.Id].Due)), unmeasured)
        {
            ClientIds = [.. clientIds.Distinct()],
            JoinedAt = _joinedAt,
            Starts = new(_starts),
            WasOverdue = _wasOverdue,
        };
    }

    /// <summary>Ends a review.</summary>
    /// <param name="review">The review.</param>
    /// <param name="released">The children that need not wait. Null if the review has failed.</param>
    public void End(ChildReview review, HashSet<TopicPartition>? released)
    {
        Invariant.Check(_reviews > 0 && review.Turn <= _turn, "Each review of a group ends once, after it has begun.", latch);
        Invariant.Check(
            released is null || review.Topics.TrueForAll(
                t => t.Topic.Splits!.Children.All(c => c.IsOpen || !released.Contains(new TopicPartition(t.Topic.Id, c.Child)))),
            "A group gets no closed child.", latch);
        Invariant.Check(
            released is null || review.Topics.TrueForAll(t => t.Topic.Splits!.Children.All(c => t.Topic.Splits!.Of(c.Parent) is null
                || released.Contains(new(t.Topic.Id, c.Parent)) || !released.Contains(new(t.Topic.Id, c.Child)))),
            "A group gets no child while its parent waits.", latch);
        _reviews--;
        bool isAll = released?.Count == review.Topics.Sum(t => t.Topic.Splits!.Children.Length);
        TimeSpan interval = review.Overdue is null ? WaitingInterval : OverdueInterval;
        _due = Math.Min(_due, timers.After(isAll ? ReleasedInterval : interval));
        if (review.Turn > _appliedTurn)
        {
            _joined?.Note(review, released ?? _released ?? []);
        }
        if (released is not null && review.Turn > _appliedTurn)
        {
            (_appliedTurn, _starts, _wasOverdue) = (review.Turn, review.Starts, review.Overdue is not null);
            if (_released?.SetEquals(released) != true)
            {
                (_released, _mustCompare) = (released, true);
                Version++;
            }
        }
    }

    /// <summary>Removes the waiting children from a classic leader's assignments.</summary>
    public IReadOnlyList<MemberAssignment> Filter(Rebalance rebalance, IReadOnlyList<MemberAssignment> assignments) => !IsOfConsumers(rebalance)
        ? assignments
        : [.. assignments.Select(a => a with { Assignment = ConsumerProtocol.Without(a.Assignment, WaitsByName) })];

    /// <summary>
    /// Whether a stable classic group has other children than the released ones. It says so once for each change, because a leader with old
    /// metadata would cause rebalances without end.
    /// </summary>
    public bool TakeMismatch(Rebalance rebalance)
    {
        if (!_mustCompare || rebalance.State != GroupState.Stable || !IsOfConsumers(rebalance))
        {
            return false;
        }
        _mustCompare = false;
        return !rebalance.Members.All.SelectMany(AssignmentOf)
            .Where(p => topics.Find(p.Topic)?.Splits?.Of(p.Partition) is not null).ToHashSet().SetEquals(_released ?? []);
    }

    /// <summary>
    /// Chooses the leader that is to assign the released children. Some clients learn of a split only from a fetch, so it should read their topics.
    /// The present leader stays unless another member reads more of them.
    /// </summary>
    public Member ChooseLeader(Rebalance rebalance)
    {
        HashSet<TopicId> lacking = [.. (_released ?? []).Except(rebalance.Members.All.SelectMany(AssignmentOf)).Select(child => child.Topic)];
        return rebalance.Members.All.Prepend(rebalance.Leader!).MaxBy(m => AssignmentOf(m).Select(p => p.Topic).Intersect(lacking).Count())!;
    }

    // The assignments of Kafka Streams have a list of tasks beside the partitions, which must match.
    private static bool IsOfConsumers(Rebalance rebalance) =>
        rebalance.ProtocolType == ConsumerProtocol.ProtocolType && rebalance.Protocol != ClassicFormat.StreamsProtocol;

    private IEnumerable<TopicPartition> AssignmentOf(Member member) =>
        ClassicFormat.Resolve(ConsumerProtocol.ReadAssignment(member.Assignment.Span) ?? [], topics);

    private bool WaitsByName(string topic, int partition) => topics.Find(topic) is { } known && Waits(known, partition);
}
