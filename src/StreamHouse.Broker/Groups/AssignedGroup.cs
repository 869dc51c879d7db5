using StreamHouse.Broker.Assigning;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// The members of a group whose partitions the server assigns (KIP-848). Each change of members, subscriptions or topics begins an epoch. The next
/// request computes the targets for it, and each member moves towards its target with its own requests. <see cref="HeartbeatMembers"/> and
/// <see cref="ClassicMembers"/> serve the requests. Guarded by the group's lock.
/// </summary>
/// <param name="name">The group id.</param>
/// <param name="epoch">The group's epoch, at least 1.</param>
/// <param name="targetEpoch">The epoch for which the members' targets were computed.</param>
/// <param name="services">Topics, limits and timers.</param>
internal sealed class AssignedGroup(string name, int epoch, int targetEpoch, GroupServices services)
{
    public const string NoMemory = "The memory for group members is full. Try again later, or raise Groups:MemoryBytesMax.";

    // A partition is in a target, in an assignment, in the set of owned partitions and in its member's table of epochs.
    private const int PartitionBytes = 128;

    private readonly string _shown = GroupName.Shorten(name);
    private readonly List<AssignedMember> _members = [];
    private readonly Dictionary<string, AssignedMember> _byId = new(StringComparer.Ordinal);
    private readonly Dictionary<string, AssignedMember> _byInstance = new(StringComparer.Ordinal);
    private long _partitionBytes;
    private long _topicsVersion = -1;
    private long _childrenVersion = -1;
    private int _starvedEpoch;

    public int Epoch { get; private set; } = epoch;

    public int TargetEpoch { get; private set; } = targetEpoch;

    /// <summary>The members in the order they joined.</summary>
    public IReadOnlyList<AssignedMember> Members => _members;

    public PartitionOwners Owners { get; } = new(services.Latch);

    /// <summary>Whether the group differs from its stored state.</summary>
    public bool HasChanged { get; set; }

    public bool IsFull => _members.Count >= services.Options.MembersMax;

    /// <summary>How often members of the consumer protocol send heartbeats.</summary>
    public TimeSpan HeartbeatInterval =>
        services.Settings().FindTime(name, GroupSettings.HeartbeatIntervalName) ?? services.Options.ConsumerHeartbeatInterval;

    /// <summary>How long a member of the consumer protocol may be silent.</summary>
    public TimeSpan SessionTimeout => services.Settings().FindTime(name, GroupSettings.SessionTimeoutName) ?? services.Options.ConsumerSessionTimeout;

    public GroupState State => Epoch > TargetEpoch ? GroupState.Assigning
        : _members.TrueForAll(m => m.Epoch == TargetEpoch && m.Assigned.Length == m.Target.Length) ? GroupState.Stable : GroupState.Reconciling;

    /// <summary>The next deadline of a member.</summary>
    public long NextDue => _members.Count == 0 ? long.MaxValue : _members.Min(m => Math.Min(m.SessionDue, Math.Min(m.RevokeDue, m.StepDue)));

    public AssignedMember? Find(string id) => _byId.GetValueOrDefault(id);

    public AssignedMember? FindInstance(string instanceId) => _byInstance.GetValueOrDefault(instanceId);

    /// <summary>The names of all subscribed topics.</summary>
    public HashSet<string> SubscribedTopics() => new(_members.SelectMany(m => m.Subscription.Topics), StringComparer.Ordinal);

    /// <summary>
    /// Adds members that already own partitions, even above the limits. If one member is assigned a partition that another is giving up, the first
    /// one gets it.
    /// </summary>
    public void Adopt(IReadOnlyList<AssignedMember> members)
    {
        foreach (AssignedMember member in members)
        {
            Add(member);
            services.Memory.Take(member.Bytes + NameBytes);
            member.Assigned = Owners.Take(member.Assigned);
        }
        foreach (AssignedMember member in members)
        {
            member.Revoking = Owners.Take(member.Revoking);
            member.HeldSince = member.Held.ToDictionary(static p => p, p => member.HeldSince.GetValueOrDefault(p, member.KeptSince));
            Hear(member);
        }
        _partitionBytes = PartitionBytes * Math.Max(Owners.Count, members.Sum(m => (long)m.Target.Length));
        services.Memory.Take(_partitionBytes);
    }

    /// <summary>Adds, changes or replaces a member. Returns false, and changes nothing, if there is not enough memory.</summary>
    /// <param name="member">The member.</param>
    /// <param name="former">The member itself if it is in the group, or the static member that it replaces. Otherwise null.</param>
    /// <param name="profile">The member's client details and timeouts.</param>
    /// <param name="subscription">The member's subscription.</param>
    public bool TryPut(AssignedMember member, AssignedMember? former, MemberProfile profile, Subscription subscription)
    {
        bool hasSameTopics = former?.Subscription.HasSameTopics(subscription) == true;
        if (former == member && hasSameTopics && member.Profile == profile && member.Subscription.Assignor == subscription.Assignor)
        {
            return true;
        }
        long partitionBytes = hasSameTopics ? _partitionBytes : Math.Max(_partitionBytes, BytesOfPartitions(TopicsWith(subscription)));
        long memberBytes = AssignedMember.BytesOf(profile, subscription) + (former is null ? NameBytes : -former.Bytes);
        if (!services.Memory.TryRent(memberBytes + partitionBytes - _partitionBytes))
        {
            return false;
        }
        _partitionBytes = partitionBytes;
        string assignor = Assignors.Choose(_members);
        if (former is not null && former != member)
        {
            Owners.EndRevocation(former);
            (member.Assigned, member.Target) = (former.Assigned, former.Target);
            Unlist(former);
        }
        if (former != member)
        {
            Add(member);
        }
        (member.Profile, member.Subscription) = (profile, subscription);
        Epoch += hasSameTopics && assignor == Assignors.Choose(_members) ? 0 : 1;
        HasChanged = true;
        return true;
    }

    /// <summary>Removes a member and frees its partitions.</summary>
    public void Remove(AssignedMember member)
    {
        Unlist(member);
        Owners.Release(member.Held);
        services.Memory.Return(member.Bytes + NameBytes);
        Epoch++;
        HasChanged = true;
    }

    /// <summary>Extends a member's session, and starts the timeout of a revocation.</summary>
    public void Hear(AssignedMember member)
    {
        member.SessionDue = services.Timers.After(member.IsClassic ? member.Profile.SessionTimeout : SessionTimeout);
        if (member.Revoking.Length > 0 && member.RevokeDue == long.MaxValue)
        {
            member.RevokeDue = services.Timers.After(member.Profile.RebalanceTimeout);
        }
    }

    /// <summary>Moves a member towards its newest target. See <see cref="PartitionOwners.Reconcile"/>.</summary>
    public void Reconcile(AssignedMember member, HashSet<TopicPartition>? owned)
    {
        UpdateTargets();
        HasChanged |= Owners.Reconcile(member, owned, TargetEpoch);
        Hear(member);
    }

    /// <summary>Begins an epoch if subscribed topics were created, grown or deleted, and computes the targets of the newest epoch.</summary>
    public void UpdateTargets()
    {
        long version = services.Topics.Version;
        if (Epoch == TargetEpoch && version == _topicsVersion && services.Children.Version == _childrenVersion)
        {
            return;
        }
        (_topicsVersion, _childrenVersion) = (version, services.Children.Version);
        Dictionary<string, TopicDescription> topics = TopicsWith(Subscription.None);
        if (Epoch == TargetEpoch)
        {
            if (TargetsCover(topics))
            {
                return;
            }
            Epoch++;
            HasChanged = true;
        }
        long bytes = BytesOfPartitions(topics);
        if (!services.Memory.TryRent(bytes - _partitionBytes))
        {
            // The members keep their old targets. Each request tries again.
            if (_starvedEpoch != Epoch)
            {
                _starvedEpoch = Epoch;
                Log.NoMemoryToAssign(services.Logger, _shown);
            }
            return;
        }
        _partitionBytes = bytes;
        Assignors.Assign(_members, topics.GetValueOrDefault);
        if (topics.Values.Any(t => t.Splits is not null))
        {
            Predicate<TopicPartition> isReadable = ReadableOf(topics);
            _members.ForEach(m => m.Target = Array.FindAll(m.Target, isReadable));
            services.Children.Expire();
        }
        TargetEpoch = Epoch;
        HasChanged = true;
        services.Metrics.GroupRebalanced();
        Log.TargetsComputed(services.Logger, _shown, Epoch, _members.Count);
    }

    /// <summary>Removes members that have missed a deadline.</summary>
    public void OnTime(long now)
    {
        foreach (AssignedMember member in _members.ToArray())
        {
            string? why = member.SessionDue <= now ? "sent no heartbeat within its session timeout"
                : member.RevokeDue <= now ? "did not give up its partitions within its rebalance timeout"
                : member.StepDue <= now ? "did not rejoin or ask for its assignment in time" : null;
            if (why is not null)
            {
                Log.MemberRemoved(services.Logger, _shown, member.Id, why);
                services.Metrics.GroupMembersLost(1);
                Remove(member);
            }
        }
    }

    /// <summary>Releases the memory of all members and partitions. The group must not be used any more.</summary>
    public void ReturnMemory() => services.Memory.Return(_partitionBytes + _members.Sum(m => m.Bytes + NameBytes));

    // Each member is charged for the group's id, which can be long.
    private long NameBytes => sizeof(char) * (long)name.Length;

    private void Add(AssignedMember member)
    {
        _members.Add(member);
        _byId.Add(member.Id, member);
        if (member.InstanceId is { } instance)
        {
            _byInstance.Add(instance, member);
        }
    }

    private void Unlist(AssignedMember member)
    {
        _members.Remove(member);
        _byId.Remove(member.Id);
        if (member.InstanceId is { } instance)
        {
            _byInstance.Remove(instance);
        }
    }

    // The catalog can change at any moment, so each decision uses one copy of it.
    private Dictionary<string, TopicDescription> TopicsWith(Subscription added) => SubscribedTopics().Union(added.Topics, StringComparer.Ordinal)
        .Select(topic => services.Topics.Find(topic)).OfType<TopicDescription>().ToDictionary(t => t.Name, StringComparer.Ordinal);

    private long BytesOfPartitions(Dictionary<string, TopicDescription> topics) =>
        PartitionBytes * Math.Max(Owners.Count, topics.Values.Sum(t => (long)t.Partitions));

    // Targets name topics by id, so a topic that was deleted and created again is a change.
    private bool TargetsCover(Dictionary<string, TopicDescription> topics)
    {
        Dictionary<TopicId, int> targeted = _members.SelectMany(m => m.Target).CountBy(p => p.Topic).ToDictionary();
        return targeted.Count == topics.Count && topics.Values.All(t => targeted.GetValueOrDefault(t.Id) == services.Children.CountReadable(t))
            && ReadableOf(topics) is var isReadable && _members.TrueForAll(m => Array.TrueForAll(m.Target, isReadable));
    }

    private Predicate<TopicPartition> ReadableOf(Dictionary<string, TopicDescription> topics)
    {
        Dictionary<TopicId, TopicDescription> split = topics.Values.Where(t => t.Splits is not null).ToDictionary(t => t.Id);
        return p => !split.TryGetValue(p.Topic, out TopicDescription? topic) || !services.Children.Waits(topic, p.Partition);
    }
}
