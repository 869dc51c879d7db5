using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <content>The children of split topics that wait for the group.</content>
internal sealed partial class ConsumerGroup
{
    /// <summary>See <see cref="ChildGate.Begin"/>.</summary>
    /// <param name="joining">The topics of a member that is about to join. Null begins a review only if one is due.</param>
    /// <param name="firstCommitWait">How long the group may take for its first commit in a parent.</param>
    public ChildReview? BeginReview(IReadOnlyList<string>? joining, TimeSpan firstCommitWait)
    {
        lock (_lock)
        {
            return _closed != BrokerErrorCode.None || (joining is null && !_children.IsDue) ? null
                : _children.Begin(
                    (_protocols.Assigned?.SubscribedTopics() ?? Subscriptions.Read(Members.All) ?? []).Concat(joining ?? []),
                    _protocols.Assigned?.Members.Select(static m => m.Profile.ClientId) ?? Members.All.Select(static m => m.ClientId),
                    firstCommitWait);
        }
    }

    /// <summary>See <see cref="ChildGate.End"/>.</summary>
    public void EndReview(ChildReview review, HashSet<TopicPartition>? released)
    {
        lock (_lock)
        {
            _children.End(review, released);

            // An empty group keeps the result for the member that is about to join.
            if (_closed == BrokerErrorCode.None && Members.Count > 0)
            {
                AfterChange();
            }
        }
    }

    /// <summary>Asks for a review if a commit disagrees with the last one about a child of its partition.</summary>
    public bool IsReviewOutdatedBy(TopicDescription topic, OffsetCommit commit)
    {
        lock (_lock)
        {
            if (!topic.Splits!.From(commit.Partition.Partition).Any(
                s => s.IsOpen && _children.Waits(topic, s.Child) == commit.Offset >= s.SplitOffset))
            {
                return false;
            }
            _children.Expire();
            return true;
        }
    }

    /// <summary>Returns a <see cref="JoinedEnd"/> for each of the partitions that has one.</summary>
    public List<GroupOffset> ListJoinedEnds(IEnumerable<TopicPartition> partitions)
    {
        lock (_lock)
        {
            return [.. partitions.Select(p => _children.FindJoinedEnd(p) is { } end ? JoinedEnd.Of(p, end) : null).OfType<GroupOffset>()];
        }
    }

    private void ForgetChildrenIfEmpty()
    {
        if ((_protocols.Assigned?.Members.Count ?? Members.Count) == 0)
        {
            _children.Forget();
        }
    }

    private void FollowChildren()
    {
        ForgetChildrenIfEmpty();
        if (_protocols.Assigned is null && _children.TakeMismatch(_rebalance))
        {
            _rebalance.Leader = _children.ChooseLeader(_rebalance);
            _rebalance.OnChildrenChanged();
        }
    }
}
