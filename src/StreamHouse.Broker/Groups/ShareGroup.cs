using StreamHouse.Broker.Assigning;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>A share group with members. Only the request that has its turn in <see cref="ShareGroups"/> uses it.</summary>
internal sealed class ShareGroup(string name, int epoch)
{
    public string Name => name;

    /// <summary>Grows when members, subscriptions or topics change. As in Kafka, it begins at 1.</summary>
    public int Epoch { get; private set; } = Math.Max(1, epoch);

    /// <summary>The epoch in which the partitions were last divided. A heartbeat does that.</summary>
    public int TargetEpoch { get; private set; } = epoch;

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

    /// <summary>Notes whether a member has missed heartbeats.</summary>
    public void SetLate(ShareMember member, bool isLate)
    {
        if (member.IsLate != isLate)
        {
            member.IsLate = isLate;
            RaiseEpoch();
        }
    }

    /// <summary>Moves a member to the group's epoch. Returns its partitions, or null if the request shows that it knows them.</summary>
    public TopicPartition[]? Assign(ShareMember member, MemberHeartbeat request)
    {
        if (TargetEpoch != Epoch)
        {
            Divide();
            TargetEpoch = Epoch;
        }
        if (member.Epoch != Epoch || member.Assigned is null)
        {
            TopicAssignment[] target = ByTopic(member.Target, member.Profile.Topics);
            if (member.Assigned is null || !Flatten(member.Assigned).SequenceEqual(Flatten(target)))
            {
                (member.Assigned, member.AssignedAt) = (target, Epoch);
            }
            (member.PreviousEpoch, member.Epoch) = (request.Epoch == MemberHeartbeat.JoinEpoch ? member.Epoch : request.Epoch, Epoch);
        }
        return request.Topics is null && request.Epoch >= member.AssignedAt ? null : [.. Flatten(member.Assigned)];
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

    private static IEnumerable<TopicPartition> Flatten(IEnumerable<TopicAssignment> topics) =>
        topics.SelectMany(topic => topic.Partitions.Select(partition => new TopicPartition(topic.Id, partition)));

    private TopicAssignment[] ByTopic(List<TopicPartition> partitions, string[] names)
    {
        ILookup<TopicId, int> numbers = partitions.ToLookup(p => p.Topic, p => p.Partition);
        IEnumerable<TopicAssignment> topics = names.Select(topic => Queues.GetValueOrDefault(topic).Partitions).OfType<TopicAssignment>();
        return [.. topics.Where(topic => numbers.Contains(topic.Id)).Select(topic => topic with { Partitions = [.. numbers[topic.Id].Order()] })];
    }

    // Topics with the same subscribers are divided together. A client fetches from all its leaders at once, and the locks run while the records
    // wait in its buffer. So each member should have as few partitions as possible.
    private void Divide()
    {
        ShareMember[] members = [.. Members.Values];
        ILookup<TopicId, TopicPartition>[] before = [.. members.Select(member => member.Target.ToLookup(p => p.Topic))];
        Array.ForEach(members, member => member.Target = []);
        IEnumerable<IGrouping<string, int>> subscribers = members.Index().Where(member => !member.Item.IsLate)
            .SelectMany(member => member.Item.Profile.Topics, (member, topic) => (Topic: topic, Member: member.Index))
            .GroupBy(pair => pair.Topic, pair => pair.Member)
            .Where(topic => Queues.ContainsKey(topic.Key));
        foreach (IGrouping<string, IGrouping<string, int>> alike in subscribers.GroupBy(topic => string.Join(' ', topic)))
        {
            int[] readers = [.. alike.First()];
            TopicAssignment[] topics = [.. alike.Select(topic => Queues[topic.Key].Partitions)];
            List<TopicPartition>[] targets = ShareAssignor.Assign(
                [.. Flatten(topics)], Array.ConvertAll(readers, reader => topics.SelectMany(topic => before[reader][topic.Id])));
            foreach ((int reader, List<TopicPartition> target) in readers.Zip(targets))
            {
                members[reader].Target.AddRange(target);
            }
        }
    }
}
