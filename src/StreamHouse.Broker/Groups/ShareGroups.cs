using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Assigning;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// A coordinator's share groups that have members. Only the store knows the empty ones, because any server may create or delete them. The requests
/// of a group run in turn, and each change is stored before its response.
/// </summary>
internal sealed class ShareGroups(
    GroupTable table, GroupRecords records, GroupSpace space, ITopicCatalog topics, TimeProvider clock, BackgroundLoops loops, ILogger logger)
{
    // After this many intervals without a heartbeat, a member is late.
    private const int MissedHeartbeatsMax = 3;

    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromSeconds(1);

    // Guarded by the lock of the space.
    private readonly Dictionary<string, ShareGroup> _groups = new(StringComparer.Ordinal);
    private readonly KeyedGates _turns = new();
    private BrokerErrorCode _closed;
    private Task? _expiring;

    /// <summary>Describes a group that is not in this table.</summary>
    public required Func<string, Task<GroupDescription>> DescribeOtherAsync { get; init; }

    public required Func<Task> ReadTopicsAsync { get; init; }

    public required Func<string, TopicId, Task<bool>> CreateQueueAsync { get; init; }

    public required CancellationToken Stopping { get; init; }

    public bool HasMembers(string name) => Find(name) is not null;

    public Task<GroupDescription> DescribeAsync(string name) =>
        _turns.RunAsync(name, () => Find(name) is { } group ? Task.FromResult(group.Describe()) : DescribeOtherAsync(name));

    /// <summary>See <see cref="IGroupCoordinator.ShareHeartbeatAsync"/>.</summary>
    public async Task<MemberHeartbeatResult> HeartbeatAsync(MemberHeartbeat request)
    {
        try
        {
            GroupName.ThrowIfInvalid(request.Group);
            if (request is { Epoch: < MemberHeartbeat.LeaveEpoch } or { Epoch: MemberHeartbeat.JoinEpoch, Topics: null or [] })
            {
                throw new BrokerException(BrokerErrorCode.InvalidRequest, "A member joins with epoch 0 and some topics, and leaves with epoch -1.");
            }
            await (request.Topics?.Any(name => topics.Find(name) is null) == true ? ReadTopicsAsync() : Task.CompletedTask);
            return await _turns.RunAsync(request.Group, () => ServeAsync(request));
        }
        catch (BrokerException e)
        {
            BrokerErrorCode error = e.Code == BrokerErrorCode.InconsistentGroupProtocol ? BrokerErrorCode.GroupNotFound : e.Code;
            return MemberHeartbeatResult.Refused(error, e.Message);
        }
    }

    /// <summary>Continues stored groups, even above the limits. Their sessions start anew.</summary>
    public void Continue(IEnumerable<StoredMembers> all)
    {
        foreach ((StoredGroup stored, ReadOnlyMemory<byte> members) in all)
        {
            ShareGroup group = new(stored.Group, stored.Generation);
            try
            {
                ShareProfile.Read(members).ForEach(one => group.Members[one.Id] = new(one) { Epoch = group.Epoch, SeenAt = clock.GetTimestamp() });
            }
            catch (InvalidDataException e)
            {
                Log.MembershipUnreadable(logger, GroupName.Shorten(group.Name), e.Message);
            }

            // The assignments are not stored, so all members get them again in a new epoch.
            group.RaiseEpoch();
            lock (space.Lock)
            {
                ThrowIfClosed();
                space.Memory.Take(group.Bytes = group.Members.Values.Sum(static member => member.Profile.Bytes));
                Add(group);
            }
        }
    }

    /// <summary>Refuses further requests. The members continue with the next coordinator.</summary>
    public void Close(BrokerErrorCode reason)
    {
        lock (space.Lock)
        {
            _closed = reason;
            _groups.Values.ToList().ForEach(Forget);
        }
    }

    private async Task<MemberHeartbeatResult> ServeAsync(MemberHeartbeat request)
    {
        bool joins = request.Epoch == MemberHeartbeat.JoinEpoch;
        ShareGroup group = Find(request.Group) ?? await DescribeOtherAsync(request.Group) switch
        {
            { Type: GroupType.Share } empty => new ShareGroup(request.Group, empty.Generation),
            { State: GroupState.Dead } when joins => new ShareGroup(request.Group, 0),
            { State: GroupState.Dead } => throw new BrokerException(BrokerErrorCode.GroupNotFound, "There is no such share group."),
            _ => throw new BrokerException(BrokerErrorCode.GroupNotFound, "A consumer group has this id. Choose another one for the share group."),
        };
        ThrowIfClosed();
        if (!group.Members.TryGetValue(request.MemberId, out ShareMember? member) && !joins)
        {
            await SaveAsync(group);
            return HeartbeatMembers.Unknown();
        }
        if (request.Epoch == MemberHeartbeat.LeaveEpoch)
        {
            await RemoveAsync(group, [member!]);
            return new MemberHeartbeatResult { MemberId = request.MemberId, Epoch = request.Epoch };
        }
        if (!joins && !member!.MayHave(request.Epoch))
        {
            throw new BrokerException(BrokerErrorCode.IllegalGeneration, $"The member's epoch is {member.Epoch}, not {request.Epoch}. Join again.");
        }
        member = Update(group, member, request);

        // The member is stored first. Otherwise the group would still count as empty, and its new queues could be deleted unnoticed.
        await SaveAsync(group);
        List<string> created = await FollowTopicsAsync(group, member);
        await SaveAsync(group);
        return new MemberHeartbeatResult
        {
            MemberId = request.MemberId,
            Epoch = group.Epoch,
            Interval = RulesOf(group).HeartbeatInterval,
            Assignment = group.Assign(member, request),
            CreatedQueues = created,
        };
    }

    // A refusal changes nothing.
    private ShareMember Update(ShareGroup group, ShareMember? member, MemberHeartbeat request)
    {
        ShareProfile? before = member?.Profile;
        string[] names = request.Topics is null ? before!.Topics : Subscription.Sort(request.Topics);
        bool keepsTopics = before is not null && names.SequenceEqual(before.Topics);
        ShareProfile profile = new(
            request.MemberId, GroupName.Shorten(request.ClientId), request.ClientHost, GroupName.Shorten(request.RackId ?? before?.RackId ?? ""),
            keepsTopics ? before!.Topics : names);
        if (member is null && group.Members.Count >= space.Options.MembersMax)
        {
            throw new BrokerException(
                BrokerErrorCode.GroupFull, $"The group is full: it has {group.Members.Count} members. Groups:MembersMax sets the limit.");
        }
        member ??= new ShareMember(profile);
        if (profile != before)
        {
            Reserve(group, profile.Bytes - (before?.Bytes ?? 0));
            (member.Profile, group.Members[profile.Id], group.HasChanged) = (profile, member, true);
        }
        if (!keepsTopics)
        {
            group.OnSubscriptionsChanged();
        }
        member.SeenAt = clock.GetTimestamp();
        group.SetLate(member, false);
        return member;
    }

    // Returns the topics whose queues it has created.
    private async Task<List<string>> FollowTopicsAsync(ShareGroup group, ShareMember member)
    {
        List<string> created = [];
        foreach (string name in member.Profile.Topics)
        {
            TopicDescription? known = group.Queues.GetValueOrDefault(name).Topic;
            TopicDescription? topic = topics.Find(name);
            try
            {
                if (topic is not null && topic.Id != known?.Id && await CreateQueueAsync(group.Name, topic.Id))
                {
                    created.Add(name);
                }
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.UnknownTopic)
            {
                topic = null;
            }
            if (topic is null && group.Queues.Remove(name))
            {
                group.RaiseEpoch();
            }
            else if (topic is not null && !ReferenceEquals(topic, known))
            {
                group.Follow(topic);
            }
        }
        return created;
    }

    private Task RemoveAsync(ShareGroup group, List<ShareMember> members)
    {
        if (members.Count > 0)
        {
            Reserve(group, -members.Sum(static member => member.Profile.Bytes));
            members.ForEach(member => group.Members.Remove(member.Profile.Id));
            group.OnSubscriptionsChanged();
        }
        return SaveAsync(group);
    }

    // A failed write may have taken effect. So the group stays, and the next heartbeat or check of the sessions stores it again.
    private async Task SaveAsync(ShareGroup group)
    {
        if (!group.HasChanged)
        {
            return;
        }
        ThrowIfClosed();
        StoredGroup stored = new(group.Name, group.Epoch, GroupType.Share.Name(), null) { IsShare = true };
        BrokerException? failure = await (group.Members.Count == 0
            ? records.SaveEmptyAsync(stored) : records.SaveAsync(stored, ShareProfile.Encode(group.Members.Values.Select(static m => m.Profile))));
        group.HasChanged = failure is not null;
        if (failure is null ? group.Members.Count == 0 : failure.Code is BrokerErrorCode.InconsistentGroupProtocol or BrokerErrorCode.UpgradeNeeded)
        {
            Forget(group);
        }
        if (failure is not null)
        {
            throw failure;
        }
    }

    private async Task ExpireAsync(CancellationToken ct)
    {
        List<ShareGroup> groups;
        lock (space.Lock)
        {
            groups = [.. _groups.Values];
        }

        // Heartbeats that arrive from now on may wait behind this check, so the wait for a turn does not count.
        long now = clock.GetTimestamp();
        foreach (ShareGroup group in groups)
        {
            ct.ThrowIfCancellationRequested();
            await _turns.RunAsync(group.Name, async () =>
            {
                QueueRules rules = RulesOf(group);
                foreach (ShareMember member in group.Members.Values)
                {
                    group.SetLate(member, clock.GetElapsedTime(member.SeenAt, now) >= MissedHeartbeatsMax * rules.HeartbeatInterval);
                }
                TimeSpan timeout = rules.SessionTimeout;
                List<ShareMember> silent = [.. group.Members.Values.Where(member => clock.GetElapsedTime(member.SeenAt, now) >= timeout)];
                string name = GroupName.Shorten(group.Name);
                silent.ForEach(member => Log.MemberRemoved(logger, name, member.Profile.Id, "sent no heartbeat in time"));
                await (Find(group.Name) == group ? RemoveAsync(group, silent) : Task.CompletedTask);
                return true;
            });
        }
    }

    private QueueRules RulesOf(ShareGroup group) => QueueRules.Of(space.Settings(), group.Name);

    private ShareGroup? Find(string name)
    {
        lock (space.Lock)
        {
            return _groups.GetValueOrDefault(name);
        }
    }

    // Counts more or less memory for a group, and adds the group if it is new.
    private void Reserve(ShareGroup group, long bytes)
    {
        lock (space.Lock)
        {
            ThrowIfClosed();
            table.MakeRoom(_groups.ContainsKey(group.Name) ? int.MaxValue : space.Options.GroupsMax);
            if (bytes > 0 && group.Bytes + bytes > StoredMembership.BytesMax)
            {
                throw new BrokerException(BrokerErrorCode.GroupFull, "The group's members are too large to be stored. Subscribe to fewer topics.");
            }
            if (!space.Memory.TryRent(bytes))
            {
                throw new BrokerException(BrokerErrorCode.Overloaded, "The groups have no memory left. Retry later, or raise Groups:MemoryBytesMax.");
            }
            group.Bytes += bytes;
            Add(group);
        }
    }

    // A stop does not wait for the loop, which stores nothing once the table is closed.
    private void Add(ShareGroup group)
    {
        space.Groups += _groups.TryAdd(group.Name, group) ? 1 : 0;
        _expiring ??= loops.RepeatAsync(BackgroundLoop.GroupTimers, static () => ExpiryInterval, ExpireAsync, Stopping);
    }

    private void Forget(ShareGroup group)
    {
        lock (space.Lock)
        {
            if (_groups.Remove(group.Name))
            {
                space.Groups--;
                space.Memory.Return(group.Bytes);
            }
        }
    }

    private void ThrowIfClosed()
    {
        lock (space.Lock)
        {
            if (_closed != BrokerErrorCode.None)
            {
                throw new BrokerException(_closed, GroupErrors.MessageOf(_closed));
            }
        }
    }
}
