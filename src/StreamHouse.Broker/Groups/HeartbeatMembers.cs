using StreamHouse.Broker.Assigning;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>Serves the members of the consumer protocol (KIP-848), which send only heartbeats. Guarded by the group's lock.</summary>
internal readonly struct HeartbeatMembers(AssignedGroup group, GroupServices services)
{
    // Matches expire, because rights can change, and the server that matched the pattern may not have known the newest topics.
    private static readonly TimeSpan MatchLifetime = TimeSpan.FromSeconds(10);

    // A member that waits for partitions sends heartbeats more often, so that the partitions are not left unread for a whole interval.
    private static readonly TimeSpan WaitingInterval = TimeSpan.FromMilliseconds(500);

    // A member that skips an assignment sees no change, so it may never report its partitions again.
    private static readonly TimeSpan UnclaimedTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Validates the parts of a request that do not depend on the group.</summary>
    /// <exception cref="BrokerException">The request is invalid.</exception>
    public static void ThrowIfInvalid(MemberHeartbeat request)
    {
        bool joins = request.Epoch == MemberHeartbeat.JoinEpoch;
        string? fault = request switch
        {
            { Group.Length: 0 } => "The group id is missing.",
            { Epoch: < MemberHeartbeat.AwayEpoch } => $"{request.Epoch} is not a member epoch.",
            { Epoch: MemberHeartbeat.AwayEpoch, InstanceId: null } => "Only a member with a group.instance.id can leave with epoch -2.",
            { MemberId.Length: 0 } when !joins => "The member id is missing.",
            { MemberId.Length: > GroupName.InstanceIdLengthMax } => $"The member id has more than {GroupName.InstanceIdLengthMax} characters.",
            { InstanceId.Length: 0 or > GroupName.InstanceIdLengthMax } =>
                $"group.instance.id must have 1 to {GroupName.InstanceIdLengthMax} characters.",
            { Pattern.Length: > MemberHeartbeat.PatternLengthMax } => $"The pattern has more than {MemberHeartbeat.PatternLengthMax} characters.",
            { RebalanceTimeout.TotalMilliseconds: < 1 or > int.MaxValue } => "The rebalance timeout must be between 1 ms and 24 days.",
            { RebalanceTimeout: null } when joins => "A member that joins must send its rebalance timeout.",
            { Topics: null, Pattern: null } when joins => "A member that joins must send its topics or a regular expression.",
            { Owned: not { Count: 0 } } when joins => "A member that joins must send an empty list of partitions.",
            _ => null,
        };
        if (fault is not null)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, fault);
        }
        GroupName.ThrowIfInvalid(request.Group);
        if (request.Assignor is { } assignor && !Assignors.Exists(assignor))
        {
            throw new BrokerException(
                BrokerErrorCode.InconsistentGroupProtocol,
                $"The server has no assignor '{GroupName.Shorten(assignor)}'. Set group.remote.assignor to uniform or range.");
        }
    }

    public static MemberHeartbeatResult Unknown() =>
        MemberHeartbeatResult.Refused(BrokerErrorCode.UnknownMember, "The group has no such member. Drop all partitions and join again.");

    /// <summary>See <see cref="IGroupCoordinator.MemberHeartbeatAsync"/>. A refusal changes nothing.</summary>
    public MemberHeartbeatResult Heartbeat(MemberHeartbeat request)
    {
        if (request.Epoch == MemberHeartbeat.JoinEpoch)
        {
            return Join(request);
        }
        AssignedMember? member = request.InstanceId is { } instance ? group.FindInstance(instance) : group.Find(request.MemberId);
        if (member is not null && member.Id != request.MemberId)
        {
            return MemberHeartbeatResult.Refused(BrokerErrorCode.FencedInstance, $"Another member has taken over '{request.InstanceId}'.");
        }
        if (member is null || member.IsClassic)
        {
            return Unknown();
        }
        if (request.Epoch < 0)
        {
            return Leave(member, request.Epoch);
        }
        return request.Epoch == member.Epoch || HasMissedAnswer(member, request)
            ? Continue(member, member, request)
            : MemberHeartbeatResult.Refused(
                BrokerErrorCode.IllegalGeneration, $"The member's epoch is {member.Epoch}, not {request.Epoch}. Drop all partitions and join again.");
    }

    private static bool HasMissedAnswer(AssignedMember member, MemberHeartbeat request) =>
        request.Epoch >= member.PreviousEpoch && request.Epoch < member.Epoch && request.Owned?.Except(member.Held).Any() == false;

    private static Subscription Change(Subscription before, MemberHeartbeat request)
    {
        string pattern = request.Pattern ?? before.Pattern;
        return new Subscription(
            request.Topics is { } names ? Subscription.Sort(names) : before.Names,
            pattern,
            pattern.Length == 0 ? [] : request.Matches?.Pattern == pattern ? Subscription.Sort(request.Matches.Topics) : before.Matched,
            request.Assignor ?? before.Assignor);
    }

    private MemberHeartbeatResult Join(MemberHeartbeat request)
    {
        string id = request.MemberId.Length > 0 ? request.MemberId : services.Random.NextGuid().ToString("D");
        AssignedMember? same = group.Find(id);
        if (same is not null && (same.IsClassic || same.InstanceId != request.InstanceId))
        {
            return MemberHeartbeatResult.Refused(BrokerErrorCode.InvalidRequest, $"Another member has the id '{id}'. Choose a random id.");
        }
        AssignedMember? former = request.InstanceId is { } instance ? group.FindInstance(instance) : same;

        // The same id with the same subscription means the same client: it has missed a response, or was fenced.
        if (former is { InstanceId: not null, IsAway: false, IsClassic: false }
            && !(former == same && former.Subscription.AsksAlike(Change(former.Subscription, request))))
        {
            return MemberHeartbeatResult.Refused(
                BrokerErrorCode.FencedInstance,
                $"Member {former.Id} still uses the group.instance.id '{request.InstanceId}'. Stop it, or wait until its session has expired.");
        }
        if (former is null && group.IsFull)
        {
            return MemberHeartbeatResult.Refused(
                BrokerErrorCode.GroupFull, $"The group is full: it has {group.Members.Count} members. Groups:MembersMax sets the limit.");
        }
        return Continue(same ?? new AssignedMember(id, request.InstanceId), former, request);
    }

    private MemberHeartbeatResult Continue(AssignedMember member, AssignedMember? former, MemberHeartbeat request)
    {
        // A join states the whole subscription. Clients leave out the names or the pattern if they have none.
        Subscription before = member.Subscription;
        Subscription subscription = Change(request.Epoch == MemberHeartbeat.JoinEpoch ? before with { Names = [], Pattern = "" } : before, request);
        bool isMatched = request.Matches?.Pattern == subscription.Pattern;
        bool isDue = !request.KeepsMatches && (member.MatchedVersion != services.Topics.Version || member.MatchDue <= services.Timers.Now);
        if (subscription.Pattern.Length > 0 && !isMatched && (subscription.Pattern != before.Pattern || isDue))
        {
            return new MemberHeartbeatResult { PatternToMatch = subscription.Pattern };
        }
        MemberProfile profile = member.Profile with
        {
            ClientId = GroupName.Shorten(request.ClientId),
            ClientHost = GroupName.Shorten(request.ClientHost),
            RackId = GroupName.Shorten(request.RackId ?? member.Profile.RackId),
            RebalanceTimeout = request.RebalanceTimeout ?? member.Profile.RebalanceTimeout,
        };

        // If only new matches do not fit, the member continues with its old ones. Refusals would let its session expire.
        if (!group.TryPut(member, former, profile, subscription)
            && !(former == member && before.AsksAlike(subscription) && group.TryPut(member, former, profile, before)))
        {
            return MemberHeartbeatResult.Refused(BrokerErrorCode.Overloaded, AssignedGroup.NoMemory);
        }
        if (isMatched)
        {
            (member.MatchedVersion, member.MatchDue) = (services.Topics.Version, services.Timers.After(MatchLifetime));
        }
        return Reconcile(member, request);
    }

    private MemberHeartbeatResult Reconcile(AssignedMember member, MemberHeartbeat request)
    {
        (int epoch, TopicPartition[] assigned) = (member.Epoch, member.Assigned);
        group.Reconcile(member, OwnedBy(member, request));
        if (member.Revoking.Length > 0 && request.Owned is { } reported)
        {
            member.UnclaimedDue = reported.Intersect(member.Revoking).Any() ? long.MaxValue : services.Timers.After(UnclaimedTimeout);
        }
        if (request.Epoch == MemberHeartbeat.JoinEpoch)
        {
            member.PreviousEpoch = member.Epoch;
            member.StartAnew();
        }
        else
        {
            // From now on, a late request with an older epoch is refused.
            member.PreviousEpoch = request.Epoch;
        }

        // Clients repeat all fields after an error, because they may have missed an assignment.
        bool tells = request.Epoch != epoch || !assigned.AsSpan().SequenceEqual(member.Assigned)
            || request is { RebalanceTimeout: not null, Owned: not null } and ({ Topics: not null } or { Pattern: not null });

        // The write proves that this process still coordinates the group. A former coordinator could send partitions that have a new owner.
        group.HasChanged |= tells;
        bool waits = member.Epoch == group.TargetEpoch && member.Assigned.Length < member.Target.Length;
        TimeSpan interval = group.HeartbeatInterval;
        return new MemberHeartbeatResult
        {
            MemberId = member.Id,
            Epoch = member.Epoch,
            Interval = waits && WaitingInterval < interval ? WaitingInterval : interval,
            Assignment = tells ? member.Assigned : null,
        };
    }

    // A member may be about to take partitions that it does not report yet. So its report frees only partitions that it was asked to give up.
    private HashSet<TopicPartition>? OwnedBy(AssignedMember member, MemberHeartbeat request) =>
        request.Epoch == MemberHeartbeat.JoinEpoch ? []
        : member.Revoking.Length == 0 ? null
        : request.Owned is { } reported ? [.. reported, .. member.Assigned]
        : member.UnclaimedDue <= services.Timers.Now ? [.. member.Assigned] : null;

    private MemberHeartbeatResult Leave(AssignedMember member, int epoch)
    {
        if (epoch == MemberHeartbeat.LeaveEpoch)
        {
            group.Remove(member);
        }
        else
        {
            group.Owners.EndRevocation(member);
            member.Epoch = epoch;
            group.HasChanged = true;
            group.Hear(member);
        }
        return new MemberHeartbeatResult { MemberId = member.Id, Epoch = epoch };
    }
}
