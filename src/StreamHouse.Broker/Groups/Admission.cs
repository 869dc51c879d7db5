using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Broker.Groups;

/// <summary>The outcome of a join request: an immediate answer, or a wait.</summary>
/// <param name="Answer">The answer, or null if the member must wait.</param>
/// <param name="Member">The waiting member.</param>
/// <param name="Waiting">Completes with the answer.</param>
internal readonly record struct JoinStep(JoinResult? Answer, Member? Member = null, TaskCompletionSource<JoinResult>? Waiting = null);

/// <summary>Decides who may join a group, and under which member id. Guarded by the group's lock.</summary>
internal sealed class Admission(string group, Rebalance rebalance, GroupOptions options, GroupTimers timers, GroupMemory memory, IRandomSource random)
{
    /// <summary>
    /// Limits how long a new member waits in its first join. Otherwise a client that has disappeared could hold up the group for its whole rebalance
    /// timeout.
    /// </summary>
    private static readonly TimeSpan NewMemberTimeout = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Limits how long an assigned member id stays reserved. Clients come back with it at once or never, whatever session timeout they asked for.
    /// </summary>
    private static readonly TimeSpan PendingTimeoutMax = TimeSpan.FromMinutes(1);

    private const int NameInMemberIdMax = 64;

    private MemberList Members => rebalance.Members;

    // Pending ids do not count. Otherwise clients that only request ids could keep members out.
    private bool IsFull => Members.Count >= options.MembersMax;

    public static string NewMemberId(JoinRequest request, IRandomSource random) =>
        $"{Shorten(request.InstanceId ?? request.ClientId)}-{random.NextGuid():D}";

    /// <summary>How long the id for a new member stays reserved.</summary>
    public static TimeSpan PendingTimeoutOf(JoinRequest request) =>
        request.SessionTimeout < PendingTimeoutMax ? request.SessionTimeout : PendingTimeoutMax;

    /// <summary>See <see cref="IGroupCoordinator.JoinAsync"/>. The group takes ownership of the protocols' metadata.</summary>
    public JoinStep Join(JoinRequest request, IReadOnlyList<GroupProtocol> protocols)
    {
        if (request.InstanceId is { } instance)
        {
            Member? current = Members.FindInstance(instance);
            return request.MemberId.Length == 0
                ? current is null ? JoinNew(request, protocols) : TakeOver(current, request, protocols)
                : current is null
                ? Refuse(request, BrokerErrorCode.UnknownMember, $"The group has no static member '{instance}'. Join again without a member id.")
                : current.Id != request.MemberId ? Refuse(request, BrokerErrorCode.FencedInstance, $"Another member has taken over '{instance}'.")
                : Rejoin(current, request, protocols);
        }
        if (request.MemberId.Length == 0)
        {
            return JoinNew(request, protocols);
        }
        if (rebalance.Pending.Contains(request.MemberId))
        {
            return JoinPending(request, protocols);
        }
        return Members.Find(request.MemberId) is { } member
            ? Rejoin(member, request, protocols)
            : Refuse(request, BrokerErrorCode.UnknownMember, $"The group has no member '{request.MemberId}'. Join again without a member id.");
    }

    /// <summary>Undoes a join whose caller has stopped waiting.</summary>
    public void Abandon(Member member, TaskCompletionSource<JoinResult> waiting)
    {
        if (member.Join != waiting)
        {
            return;
        }
        member.Join = null;
        if (!member.IsKnown && member.InstanceId is null)
        {
            // No client knows this id, so none can come back with it.
            rebalance.Remove(member, BrokerErrorCode.UnknownMember, "The client disconnected.");
            rebalance.OnRemoved(members: true);
            return;
        }
        member.Due = timers.After(member.SessionTimeout);
    }

    private JoinStep JoinNew(JoinRequest request, IReadOnlyList<GroupProtocol> protocols)
    {
        if (Contradicts(request, protocols, except: null))
        {
            return Inconsistent(request);
        }
        if (IsFull)
        {
            return Full(request);
        }
        string id = NewMemberId(request, random);
        if (request.RequireMemberId && request.InstanceId is null)
        {
            if (!rebalance.Pending.TryAdd(id, timers.After(PendingTimeoutOf(request))))
            {
                return NoMemory(request);
            }
            rebalance.OnPending();
            return new(new JoinResult { Error = BrokerErrorCode.MemberIdRequired, Message = "Join again with this member id.", MemberId = id });
        }
        return Add(id, isKnown: false, request, protocols);
    }

    private JoinStep JoinPending(JoinRequest request, IReadOnlyList<GroupProtocol> protocols)
    {
        if (Contradicts(request, protocols, except: null))
        {
            return Inconsistent(request);
        }
        if (IsFull)
        {
            // Other members took the last places. Drop the id, so that the rebalance no longer waits for it.
            rebalance.Pending.Remove(request.MemberId);
            rebalance.OnRemoved(members: false);
            return Full(request);
        }
        return Add(request.MemberId, isKnown: true, request, protocols);
    }

    private JoinStep Rejoin(Member member, JoinRequest request, IReadOnlyList<GroupProtocol> protocols)
    {
        if (Contradicts(request, protocols, member))
        {
            return Inconsistent(request);
        }

        // A leader that rejoins a stable group wants a new assignment, because its input may have changed. Other unchanged members just repeat the
        // request.
        bool repeats = member.Matches(protocols)
            && (rebalance.State == GroupState.CompletingRebalance || (rebalance.State == GroupState.Stable && member != rebalance.Leader));
        if (repeats)
        {
            member.Due = timers.After(member.SessionTimeout);
            return new(GroupAnswers.GenerationFor(rebalance, member));
        }
        if (!TryUpdate(member, request, protocols))
        {
            return NoMemory(request);
        }
        return Wait(member, isAdded: false);
    }

    private JoinStep TakeOver(Member member, JoinRequest request, IReadOnlyList<GroupProtocol> protocols)
    {
        if (Contradicts(request, protocols, member))
        {
            return Inconsistent(request);
        }
        bool keepsAssignment = rebalance.State == GroupState.Stable && member.WantsAlike(protocols, request.ProtocolType);
        string formerId = member.Id;
        if (!TryUpdate(member, request, protocols))
        {
            return NoMemory(request);
        }
        member.Refuse(BrokerErrorCode.FencedInstance, $"Another member has taken over '{member.InstanceId}'.");
        Members.Rename(member, NewMemberId(request, random));
        if (!keepsAssignment)
        {
            return Wait(member, isAdded: false);
        }
        member.Due = timers.After(member.SessionTimeout);
        JoinResult answer = GroupAnswers.GenerationFor(rebalance, member);
        if (member == rebalance.Leader)
        {
            answer = request.CanSkipAssignment
                ? answer with { SkipAssignment = true }
                : answer with { LeaderId = formerId, Members = [] };
        }
        return new(answer);
    }

    private JoinStep Add(string id, bool isKnown, JoinRequest request, IReadOnlyList<GroupProtocol> protocols)
    {
        Member member = new(id, request.InstanceId, group) { IsKnown = isKnown };
        member.Update(request, protocols);
        if (!memory.TryRent(member.Bytes))
        {
            return NoMemory(request);
        }
        rebalance.Pending.Remove(id);
        rebalance.ProtocolType = request.ProtocolType;
        Members.Add(member);
        rebalance.Leader ??= member;
        return Wait(member, isAdded: true);
    }

    private JoinStep Wait(Member member, bool isAdded)
    {
        // A member has one waiting call. An earlier one belongs to a connection that the client has abandoned.
        member.RefuseJoin(BrokerErrorCode.RebalanceInProgress, "The member has sent another join request.");
        TaskCompletionSource<JoinResult> waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
        member.Join = waiting;
        member.Due = member.IsNew ? timers.After(NewMemberTimeout) : member.Due;
        if (isAdded)
        {
            rebalance.OnAdded();
        }
        else
        {
            rebalance.OnRejoined();
        }
        return new(null, member, waiting);
    }

    private bool TryUpdate(Member member, JoinRequest request, IReadOnlyList<GroupProtocol> protocols)
    {
        if (!memory.TryRent(member.BytesWith(protocols) - member.BytesWith(member.Protocols)))
        {
            return false;
        }
        member.Update(request, protocols);
        rebalance.ProtocolType = request.ProtocolType;
        return true;
    }

    private bool Contradicts(JoinRequest request, IReadOnlyList<GroupProtocol> protocols, Member? except)
    {
        bool hasOthers = Members.Count > (except is null ? 0 : 1);
        return request.ProtocolType.Length == 0 || protocols.Count == 0
            || (hasOthers && (request.ProtocolType != rebalance.ProtocolType || !Members.SupportAny(protocols, except)));
    }

    private static string Shorten(string name) => name.Length <= NameInMemberIdMax ? name : name[..NameInMemberIdMax];

    private static JoinStep Inconsistent(JoinRequest request) =>
        Refuse(request, BrokerErrorCode.InconsistentGroupProtocol, "The member supports no protocol that all members of the group support.");

    private JoinStep Full(JoinRequest request) =>
        Refuse(request, BrokerErrorCode.GroupFull, $"The group is full: it has {options.MembersMax} members. Groups:MembersMax sets the limit.");

    private static JoinStep NoMemory(JoinRequest request) =>
        Refuse(request, BrokerErrorCode.Overloaded, "The memory for group members is full. Try again later, or raise Groups:MemoryBytesMax.");

    private static JoinStep Refuse(JoinRequest request, BrokerErrorCode error, string message) =>
        new(new JoinResult { Error = error, Message = message, MemberId = request.MemberId });
}
