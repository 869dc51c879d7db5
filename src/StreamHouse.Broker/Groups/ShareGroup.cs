using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>A share group with members. Only the request that has its turn in <see cref="ShareGroups"/> uses it.</summary>
internal sealed class ShareGroup(string name, int epoch)
{
    public string Name => name;

    /// <summary>Grows when members, subscriptions or topics change. As in Kafka, it begins at 1.</summary>
    public int Epoch { get; private set; } = Math.Max(1, epoch);

    /// <summary>The epoch at the last heartbeat.</summary>
    public int TargetEpoch { get; set; } = epoch;

    public OrderedDictionary<string, ShareMember> Members { get; } = new(StringComparer.Ordinal);

    /// <summary>The subscribed topics whose queues exist, by name. No queue can be deleted while members are stored.</summary>
    public Dictionary<string, (TopicDescription Topic, TopicAssignment Partitions)> Queues { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the store may lack a change.</summary>
    public bool HasChanged { get; set; }

    /// <summary>The memory that is counted for the group. Guarded by the lock of the space.</summary>
    public long Bytes { get; set; }

    public void RaiseEpoch() => (Epoch, HasChanged) = (Epoch + 1, true);

    /// <summary>Notes a change of the members or their subscriptions.</summary>
    public void OnSubscriptionsChanged()
    {
        foreach (string topic in Queues.Keys.Except(Members.Values.SelectMany(static member => member.Profile.Topics)).ToList())
        {
            Queues.Remove(topic);
        }
        RaiseEpoch();
    }

    /// <summary>Notes the present partitions of a topic whose queue exists. The closed children of a split have no records yet.</summary>
    public void Follow(TopicDescription topic)
    {
        int[] open = [.. Enumerable.Range(0, topic.Partitions).Where(partition => topic.Splits?.Of(partition) is not { IsOpen: false })];
        TopicAssignment? known = Queues.GetValueOrDefault(topic.Name).Partitions;
        if (known is null || known.Id != topic.Id || !known.Partitions.SequenceEqual(open))
        {
            known = new TopicAssignment(topic.Id, topic.Name, open);
            RaiseEpoch();
        }
        Queues[topic.Name] = (topic, known);
    }

    /// <summary>Moves a member to the group's epoch. Returns its partitions, or null if the request shows that it knows them.</summary>
    public TopicPartition[]? Assign(ShareMember member, MemberHeartbeat request)
    {
        if (member.Epoch != Epoch || member.Assigned is null)
        {
            TopicAssignment[] all = [.. member.Profile.Topics.Select(topic => Queues.GetValueOrDefault(topic).Partitions).OfType<TopicAssignment>()];
            if (member.Assigned?.SequenceEqual(all) != true)
            {
                (member.Assigned, member.AssignedAt) = (all, Epoch);
            }
            (member.PreviousEpoch, member.Epoch) = (request.Epoch == MemberHeartbeat.JoinEpoch ? member.Epoch : request.Epoch, Epoch);
        }
        TargetEpoch = Epoch;
        return request.Topics is null && request.Epoch >= member.AssignedAt ? null
            : [.. member.Assigned!.SelectMany(topic => topic.Partitions.Select(partition => new TopicPartition(topic.Id, partition)))];
    }

    public GroupDescription Describe() => new()
    {
        Group = name,
        State = Members.Count > 0 ? GroupState.Stable : GroupState.Empty,
        Type = GroupType.Share,
        ProtocolType = GroupType.Share.Name(),
        Protocol = "simple",
        Generation = Epoch,
        TargetEpoch = Members.Count > 0 ? TargetEpoch : Epoch,
        Members = [.. Members.Values.Select(static member => member.Describe())],
    };
}
