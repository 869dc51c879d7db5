using StreamHouse.Raft.Hosting.Peers;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>Decides how often a replica ticks, and tells it which members are reachable.</summary>
/// <remarks>
/// The heartbeats of the nodes find dead leaders. So a group with a leader ticks slowly, only to repeat lost messages, and sleeps when it is idle.
/// A group without a leader ticks fast at first, and sleeps if it cannot win an election. Safety never depends on any of this.
/// </remarks>
/// <param name="first">The founder that should lead, if the application has named one.</param>
internal sealed class Pace(long group, RaftNode node, GroupContext context, ReplicaId first = default)
{
    /// <summary>A group with a leader ticks once in this many ticks of the node.</summary>
    private const int SlowPeriod = 10;

    /// <summary>A leader lets its group sleep after this many of its own ticks without a request.</summary>
    private const int IdleTicks = 4;

    /// <summary>A leaderless group lengthens its tick period by one after this many ticks, so that slow elections can finish.</summary>
    private const int BackoffTicks = 16;

    /// <summary>A leader answers at most this many nudges between two of its ticks.</summary>
    private const int NudgesPerTickMax = 3;

    /// <summary>The founders do not create a group at the same moment. The others wait this long for the first one.</summary>
    private static readonly TimeSpan FoundingPatience = TimeSpan.FromSeconds(2);

    private readonly long _startedAt = first.IsNone ? 0 : context.Ports.Clock.GetTimestamp();
    private MemberSilence _silence;
    private int _nudges;
    private int _period;
    private int _countdown;
    private int _quietTicks;
    private bool _mayHoldCommit;

    private PeerNetwork Network => context.Network;

    private bool WaitsForFirst => !first.IsNone && first != node.Id && node.Term == GroupRecords.FoundingTerm
        && Network.Find(NodeId.Of(first)) is not { Liveness.IsDown: true } && context.Ports.Clock.GetElapsedTime(_startedAt) < FoundingPatience;

    /// <summary>Whether the core needs ticks. Pending requests can keep the replica awake even if it does not.</summary>
    public bool NeedsTicks { get; private set; }

    /// <summary>Whether this is a managed replica that is no member as far as it knows.</summary>
    public bool IsJoining => context.IsManaged && !node.Membership.Contains(node.Id);

    /// <summary>The ticks of the node until the replica needs one.</summary>
    public int TicksUntilDue => _mayHoldCommit ? 1 : Math.Max(1, _countdown);

    /// <summary>Counts ticks of the node, and returns whether the replica takes one.</summary>
    public bool IsDue(int ticks) => (_countdown -= ticks) <= 0;

    /// <summary>Sends a deferred commit with a tick of the node, because the group's own heartbeats are rare. Returns whether there was one.</summary>
    public bool TryAnnounceCommit()
    {
        _mayHoldCommit = false;
        return context.Options.DefersCommits && node.AnnounceCommit();
    }

    public void Tick()
    {
        _nudges = 0;
        _quietTicks = Math.Min(_quietTicks + 1, SlowPeriod * BackoffTicks);
        _silence.Tick();
        if (Network.IsAdmitted && !WaitsForFirst)
        {
            node.Tick();
        }
        if (node.Role != Role.Leader)
        {
            ForgetDeadLeader();
        }
        else if (_quietTicks >= IdleTicks)
        {
            ReportMembers();
            node.TryQuiesce();
        }
        Choose();
        _countdown = _period;
    }

    public void OnMessage(ReplicaId from) => _silence.OnHeard(node.Membership, from);

    public void OnRequest(bool needsLeader)
    {
        if (!node.Leader.IsNone)
        {
            _quietTicks = 0;
        }
        else if (needsLeader)
        {
            SeekLeader();
        }
    }

    public void OnLeadershipChanged(bool hasLeaderChanged, bool hasResigned)
    {
        _quietTicks = hasLeaderChanged ? 0 : _quietTicks;
        _silence = default;
        if (hasResigned)
        {
            NudgeMembers();
        }
        if (hasLeaderChanged && node.Role == Role.Leader)
        {
            ReportMembers();
        }
        Choose();
    }

    /// <summary>Reacts to the start of the replica, to a new membership, or to a change of a member's node.</summary>
    public void OnMembersChanged(NodeId? member)
    {
        _silence = default;
        if (node.Role == Role.Leader)
        {
            ReportMembers(member);
        }
        else if (node.Leader.IsNone)
        {
            _quietTicks = 0;
            SeekLeader();
        }
        else
        {
            ForgetDeadLeader();
        }
        Choose();
    }

    /// <summary>Handles a nudge: the sender knows no leader of this group.</summary>
    public void OnNudge(NodeId from)
    {
        if (node.Role == Role.Leader)
        {
            node.Wake();
            if (context.IsManaged)
            {
                ProbeAgain(from);
            }

            // The extra tick sends a heartbeat, but also counts as silence of the followers. Without a limit, a burst would depose the leader.
            if (_nudges < NudgesPerTickMax)
            {
                _nudges++;
                node.Tick(context.Core.HeartbeatTicks);
            }
        }
        else if (NodeId.Of(node.Leader) == from)
        {
            node.ForgetLeader();
        }
        else if (node.Leader.IsNone)
        {
            TryCampaignFirst();
        }
    }

    /// <summary>A member that cannot reach the leader has woken this follower. If the leader slept on, the follower would depose it.</summary>
    public void WakeLeader()
    {
        if (!node.IsQuiesced && node.Role != Role.Leader && !node.Leader.IsNone)
        {
            Network.TrySend(NodeId.Of(node.Leader), Lane.Control, new OutgoingNudge(group));
        }
    }

    /// <summary>Updates <see cref="NeedsTicks"/> after the replica has worked.</summary>
    public void Settle()
    {
        if (node.IsQuiesced && node.Role != Role.Leader && !Network.IsAlive(NodeId.Of(node.Leader)))
        {
            node.Wake();
        }
        _mayHoldCommit = context.Options.DefersCommits && node.Role == Role.Leader;
        NeedsTicks = node.Leader.IsNone ? node.Membership.IsVoter(node.Id) && ReachesQuorum() : !node.IsQuiesced;
    }

    private void Choose()
    {
        _period = node.Leader.IsNone ? 1 + (_quietTicks / BackoffTicks) : node.Role == Role.Leader && !ReachesQuorum() ? 1 : SlowPeriod;
        _countdown = Math.Min(_countdown, _period);
    }

    private void ForgetDeadLeader()
    {
        if (!node.Leader.IsNone && !Network.IsAlive(NodeId.Of(node.Leader)))
        {
            node.ForgetLeader();
        }
    }

    private void ReportMembers(NodeId? only = null)
    {
        foreach (ReplicaId member in node.Membership.Members)
        {
            if (member == node.Id || (only is not null && only != NodeId.Of(member)))
            {
                continue;
            }
            if (Network.IsReachable(NodeId.Of(member)) && !(context.IsManaged && _silence.IsSilent(node.Membership, member)))
            {
                node.ReportReachable(member);
            }
            else
            {
                node.ReportUnreachable(member);
            }
        }
    }

    /// <summary>A replica that has just started has missed its probe. The two reports make the leader repeat it after the next response.</summary>
    private void ProbeAgain(NodeId from)
    {
        foreach (ReplicaId member in node.Membership.Members)
        {
            if (NodeId.Of(member) == from)
            {
                OnMessage(member);
                if (node.ProgressOf(member) is { Mode: ReplicationMode.Probe })
                {
                    node.ReportUnreachable(member);
                }
                node.ReportReachable(member);
            }
        }
    }

    private void SeekLeader()
    {
        if (!TryCampaignFirst())
        {
            NudgeMembers();
        }
    }

    /// <summary>One voter campaigns without a time-out: the first founder, or else one that the group's id picks, to spread the leaders.</summary>
    private bool TryCampaignFirst()
    {
        IReadOnlyList<ReplicaId> voters = node.Membership.Voters;
        ReplicaId chosen = node.Membership.IsVoter(first) ? first : voters.Count == 0 ? ReplicaId.None : voters[(int)(group % voters.Count)];
        if (chosen != node.Id || node.Role == Role.Candidate || !ReachesQuorum())
        {
            return false;
        }
        node.Campaign();
        return true;
    }

    /// <summary>Tells the members that this replica knows no leader. A joining replica does not know them, so it tells all peers.</summary>
    public void NudgeMembers()
    {
        if (IsJoining)
        {
            foreach (Peer peer in Network.All)
            {
                Network.TrySend(peer.Id, Lane.Control, new OutgoingNudge(group));
            }
            return;
        }
        foreach (ReplicaId member in node.Membership.Members)
        {
            Network.TrySend(NodeId.Of(member), Lane.Control, new OutgoingNudge(group));
        }
    }

    private bool ReachesQuorum()
    {
        Membership membership = node.Membership;
        (int voters, int reached) = (0, 0);
        foreach (ReplicaId member in membership.Members)
        {
            if (membership.IsVoter(member))
            {
                voters++;
                reached += member == node.Id || Network.IsReachable(NodeId.Of(member)) ? 1 : 0;
            }
        }

        // A joint quorum can be smaller than half of all voters. A joint membership is brief, so the group stays awake during it.
        return Network.IsAdmitted && (membership.IsJoint || 2 * reached > voters);
    }
}
