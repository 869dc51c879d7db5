using StreamHouse.Broker.Assigning;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Serves the classic protocol in a group whose partitions the server assigns. A join moves the member towards its target at once, and its epoch
/// is its generation. No member is the leader. Guarded by the group's lock.
/// </summary>
internal readonly struct ClassicMembers(AssignedGroup group, PendingMembers pending, GroupServices services)
{
    /// <summary>See <see cref="IGroupCoordinator.JoinAsync"/>. The group takes ownership of the protocols' metadata.</summary>
    public JoinResult Join(JoinRequest request, IReadOnlyList<GroupProtocol> protocols)
    {
        AssignedMember? former = request.InstanceId is { } instance ? group.FindInstance(instance) : group.Find(request.MemberId);
        bool isNew = request.MemberId.Length == 0 || (request.InstanceId is null && former is null && pending.Contains(request.MemberId));

        // A member that was removed must not come back under its old id: it would keep partitions that others own by now.
        if (!isNew && Check(request.MemberId, former) is var error and not BrokerErrorCode.None)
        {
            return Refuse(request, error, GroupErrors.MessageOf(error));
        }
        if (request.ProtocolType != ConsumerProtocol.ProtocolType || !SharesProtocol(protocols, former)
            || ClassicFormat.Read(protocols[0], assignment: default) is not { } subscribed)
        {
            return Refuse(
                request, BrokerErrorCode.InconsistentGroupProtocol,
                "The server assigns the partitions of this group. Only consumers with a common standard assignor can join it.");
        }
        if (former is null && group.IsFull)
        {
            return Refuse(
                request, BrokerErrorCode.GroupFull, $"The group is full: it has {group.Members.Count} members. Groups:MembersMax sets the limit.");
        }
        string id = request.MemberId.Length > 0 ? request.MemberId : Admission.NewMemberId(request, services.Random);
        if (request is { MemberId.Length: 0, RequireMemberId: true, InstanceId: null })
        {
            return pending.TryAdd(id, services.Timers.After(Admission.PendingTimeoutOf(request)))
                ? new JoinResult { Error = BrokerErrorCode.MemberIdRequired, Message = "Join again with this member id.", MemberId = id }
                : Refuse(request, BrokerErrorCode.Overloaded, AssignedGroup.NoMemory);
        }
        AssignedMember member = isNew ? new AssignedMember(id, request.InstanceId) : former!;
        MemberProfile profile = new(
            GroupName.Shorten(request.ClientId), GroupName.Shorten(request.ClientHost), "", request.RebalanceTimeout, request.SessionTimeout,
            protocols);
        if (!group.TryPut(member, former, profile, Subscription.None with { Names = Subscription.Sort(subscribed.Topics) }))
        {
            return Refuse(request, BrokerErrorCode.Overloaded, AssignedGroup.NoMemory);
        }
        pending.Remove(id);
        group.Reconcile(member, isNew ? [] : [.. ClassicFormat.Resolve(subscribed.Owned, services.Topics)]);
        if (isNew)
        {
            member.StartAnew();
        }
        member.StepDue = services.Timers.After(request.RebalanceTimeout);
        return new JoinResult { MemberId = id, Generation = member.Epoch, ProtocolType = request.ProtocolType, Protocol = protocols[0].Name };
    }

    /// <summary>See <see cref="IGroupCoordinator.SyncAsync"/>. Assignments in the request are ignored.</summary>
    public SyncResult Sync(SyncRequest request)
    {
        BrokerErrorCode error = Hear(request.Member, out AssignedMember? member);
        if (error == BrokerErrorCode.None
            && (request.ProtocolType is not (null or ConsumerProtocol.ProtocolType) || (request.Protocol is { } named && !member!.Supports(named))))
        {
            error = BrokerErrorCode.InconsistentGroupProtocol;
        }
        if (error != BrokerErrorCode.None)
        {
            return new SyncResult { Error = error, Message = GroupErrors.MessageOf(error) };
        }
        member!.StepDue = long.MaxValue;

        // The write proves that this process still coordinates the group.
        group.HasChanged = true;
        return new SyncResult
        {
            ProtocolType = ConsumerProtocol.ProtocolType,
            Protocol = request.Protocol ?? member.Profile.Protocols[0].Name,
            Assignment = ClassicFormat.WriteAssignment(member.Assigned, services.Topics),
        };
    }

    /// <summary>Tells a member to join again if that would move it towards its target.</summary>
    public BrokerErrorCode Heartbeat(MemberIdentity identity)
    {
        if (Hear(identity, out AssignedMember? member) is var error and not BrokerErrorCode.None)
        {
            return error;
        }
        group.UpdateTargets();

        // An eager member stops reading during a join. So it joins once, when all partitions that it waits for are free.
        if (member!.Epoch == group.TargetEpoch
            && (member.Assigned.Length == member.Target.Length || !member.Target.Except(member.Assigned).All(group.Owners.IsFree)))
        {
            return BrokerErrorCode.None;
        }
        member.StepDue = Math.Min(member.StepDue, services.Timers.After(member.Profile.RebalanceTimeout));
        return BrokerErrorCode.RebalanceInProgress;
    }

    /// <summary>See <see cref="IGroupCoordinator.LeaveAsync"/>. Administrators remove members of both protocols with it.</summary>
    public BrokerErrorCode Leave(LeavingMember leaving)
    {
        if (pending.Remove(leaving.MemberId))
        {
            return BrokerErrorCode.None;
        }
        if ((leaving.InstanceId is { } instance ? group.FindInstance(instance) : group.Find(leaving.MemberId)) is not { } member)
        {
            return BrokerErrorCode.UnknownMember;
        }
        if (leaving.MemberId.Length > 0 && member.Id != leaving.MemberId)
        {
            return BrokerErrorCode.FencedInstance;
        }
        group.Remove(member);
        return BrokerErrorCode.None;
    }

    private static BrokerErrorCode Check(string id, AssignedMember? member) =>
        member is null ? BrokerErrorCode.UnknownMember
        : member.Id != id ? BrokerErrorCode.FencedInstance
        : member.IsClassic ? BrokerErrorCode.None : BrokerErrorCode.UnknownMember;

    private static JoinResult Refuse(JoinRequest request, BrokerErrorCode error, string message) =>
        new() { Error = error, Message = message, MemberId = request.MemberId };

    private BrokerErrorCode Hear(MemberIdentity identity, out AssignedMember? member)
    {
        member = identity.InstanceId is { } instance ? group.FindInstance(instance) : group.Find(identity.MemberId);
        if (Check(identity.MemberId, member) is var error and not BrokerErrorCode.None)
        {
            return error;
        }
        if (identity.Generation != member!.Epoch)
        {
            return BrokerErrorCode.IllegalGeneration;
        }
        group.Hear(member);
        return BrokerErrorCode.None;
    }

    // The classic members need a common protocol when the group becomes classic again.
    private bool SharesProtocol(IReadOnlyList<GroupProtocol> protocols, AssignedMember? except)
    {
        List<AssignedMember> others = [.. group.Members.Where(m => m.IsClassic && m != except)];
        return protocols.Any(protocol => others.TrueForAll(m => m.Supports(protocol.Name)));
    }
}
