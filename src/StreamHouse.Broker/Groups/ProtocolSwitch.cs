using StreamHouse.Broker.Assigning;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Decides who assigns a group's partitions. The server takes over when the first member of the consumer protocol joins. A classic leader takes over
/// again after the last such member has left. Members keep their partitions both times. Guarded by the group's lock.
/// </summary>
/// <param name="name">The group id.</param>
/// <param name="rebalance">The classic group. It has no members while the server assigns.</param>
/// <param name="services">Topics, limits and timers.</param>
internal sealed class ProtocolSwitch(string name, Rebalance rebalance, GroupServices services)
{
    private bool _wasAssigned;

    /// <summary>The members while the server assigns, otherwise null.</summary>
    public AssignedGroup? Assigned { get; private set; }

    /// <summary>Serves the classic requests while the server assigns, otherwise null.</summary>
    public ClassicMembers? Classic => Assigned is { } group ? new ClassicMembers(group, rebalance.Pending, services) : null;

    /// <summary>An empty group has the type of its last members.</summary>
    public GroupType Type => Assigned is not null || _wasAssigned ? GroupType.Consumer : GroupType.Classic;

    public GroupState State => Assigned?.State ?? rebalance.State;

    /// <summary>Continues with the members that an earlier coordinator has stored. Their timeouts restart.</summary>
    public void Continue(int epoch, StoredAssignments stored)
    {
        Assigned = new AssignedGroup(name, epoch, stored.TargetEpoch, services);
        Assigned.Adopt(stored.Members);
    }

    /// <summary>Serves a heartbeat of the consumer protocol. Only a join that succeeds converts a classic group.</summary>
    public MemberHeartbeatResult Heartbeat(MemberHeartbeat request)
    {
        if (Assigned is { } group)
        {
            return new HeartbeatMembers(group, services).Heartbeat(request);
        }
        if (request.Epoch != MemberHeartbeat.JoinEpoch)
        {
            return HeartbeatMembers.Unknown();
        }
        int epoch = Math.Max(1, rebalance.Generation);
        if (ConvertMembers(epoch) is not { } members)
        {
            return MemberHeartbeatResult.Refused(
                BrokerErrorCode.GroupNotFound,
                "The group's members are not consumers, or use a custom assignor, so the server cannot assign their partitions. "
                + "Set group.protocol=classic, or use another group id.");
        }

        // The epoch is ahead of the targets, because the classic leader may have left partitions unassigned.
        AssignedGroup converted = new(name, epoch + (members.Count > 0 ? 1 : 0), epoch, services);
        converted.Adopt(members);
        MemberHeartbeatResult answer = new HeartbeatMembers(converted, services).Heartbeat(request);
        if (answer.MemberId is null)
        {
            converted.ReturnMemory();
            return answer;
        }
        rebalance.Dissolve();
        rebalance.ProtocolType = ConsumerProtocol.ProtocolType;
        Assigned = converted;
        return answer;
    }

    /// <summary>Checks whether the caller may commit offsets of these partitions while the server assigns.</summary>
    public BrokerErrorCode CheckCommitter(MemberIdentity? identity, IEnumerable<TopicPartition> partitions) =>
        identity is not { } claimed ? BrokerErrorCode.UnknownMember
        : Assigned!.Find(claimed.MemberId) is not { } member ? RefuseStranger(claimed)
        : claimed.IsClassic && !member.IsClassic ? BrokerErrorCode.InconsistentGroupProtocol
        : member.MayCommit(claimed.Generation, partitions) ? BrokerErrorCode.None : BrokerErrorCode.IllegalGeneration;

    /// <summary>See <see cref="IGroupCoordinator.CheckEpochAsync"/>. Only the member's present epoch passes.</summary>
    public BrokerErrorCode CheckEpoch(MemberIdentity identity) => Assigned?.Find(identity.MemberId) switch
    {
        null => Assigned is null ? BrokerErrorCode.None : RefuseStranger(identity),
        { IsClassic: true } => BrokerErrorCode.None,
        _ when identity.IsClassic => BrokerErrorCode.InconsistentGroupProtocol,
        { } member => identity.Generation > 0 && identity.Generation == member.Epoch ? BrokerErrorCode.None : BrokerErrorCode.IllegalGeneration,
    };

    /// <summary>Describes the group.</summary>
    public GroupDescription Describe() => Assigned is { } group
        ? GroupView.Describe(name, group, services.Topics)
        : GroupView.Describe(name, rebalance) with { Type = Type, TargetEpoch = _wasAssigned ? rebalance.Generation : 0 };

    /// <summary>Ends server-side assignment if no member needs it any more. Returns true if this call has ended it.</summary>
    public bool TryHandBack()
    {
        _wasAssigned &= rebalance.State == GroupState.Empty;

        // A classic group has one generation. A member with an older epoch would be fenced, and lose its partitions without a commit.
        if (Assigned is not { } group || !group.Members.All(m => m.IsClassic && m.Epoch == group.Epoch))
        {
            return false;
        }
        group.ReturnMemory();
        Assigned = null;
        rebalance.Generation = group.Epoch;
        _wasAssigned = group.Members.Count == 0;
        if (group.Members.Count > 0)
        {
            // The members join again, so that one of them learns that it is the leader.
            string protocol = group.Members[0].Profile.Protocols.First(p => group.Members.All(m => m.Supports(p.Name))).Name;
            rebalance.Continue(new StoredMembership(IsRebalancing: true, protocol, LeaderId: "", [.. group.Members.Select(ToClassic)]));
        }
        return true;
    }

    // A static member that was replaced must stop. If it were only unknown, it would join again and replace its successor.
    private BrokerErrorCode RefuseStranger(MemberIdentity claimed) =>
        claimed.InstanceId is { } instance && Assigned!.FindInstance(instance) is not null
            ? BrokerErrorCode.FencedInstance : BrokerErrorCode.UnknownMember;

    // Members that wait for their first generation own nothing. They join again.
    private List<AssignedMember>? ConvertMembers(int epoch)
    {
        if (rebalance.Members.Count > 0 && rebalance.ProtocolType != ConsumerProtocol.ProtocolType)
        {
            return null;
        }
        List<AssignedMember> members = [];
        foreach (Member member in rebalance.Members.All)
        {
            GroupProtocol protocol = member.Protocols.FirstOrDefault(p => p.Name == rebalance.Protocol, member.Protocols[0]);
            if (ClassicFormat.Read(protocol, member.Assignment.Span) is not { } subscribed
                || (member.Assignment.IsEmpty ? [] : ConsumerProtocol.ReadAssignment(member.Assignment.Span)) is not { } named)
            {
                return null;
            }
            if (member.IsNew)
            {
                continue;
            }
            TopicPartition[] assigned = [.. ClassicFormat.Resolve(named, services.Topics).Distinct()];
            members.Add(new AssignedMember(member.Id, member.InstanceId)
            {
                Profile = new(member.ClientId, member.ClientHost, "", member.RebalanceTimeout, member.SessionTimeout, member.Protocols),
                Subscription = Subscription.None with { Names = Subscription.Sort(subscribed.Topics) },
                Epoch = epoch,
                KeptSince = epoch,
                Assigned = assigned,
                Target = assigned,

                // A cooperative member still owns what it claimed in its last join, even if its leader has taken it away.
                Revoking = [.. ClassicFormat.Resolve(subscribed.Owned, services.Topics)],
            });
        }
        return members;
    }

    private Member ToClassic(AssignedMember assigned)
    {
        MemberProfile profile = assigned.Profile;
        Member member = new(assigned.Id, assigned.InstanceId, name)
        {
            IsNew = false, IsKnown = true, Assignment = ClassicFormat.WriteAssignment(assigned.Assigned, services.Topics),
        };
        member.Update(
            new JoinRequest
            {
                Group = name,
                ClientId = profile.ClientId,
                ClientHost = profile.ClientHost,
                SessionTimeout = profile.SessionTimeout,
                RebalanceTimeout = profile.RebalanceTimeout,
                ProtocolType = ConsumerProtocol.ProtocolType,
                Protocols = [],
            },
            profile.Protocols);
        return member;
    }
}
