using StreamHouse.Raft.Logs;
using StreamHouse.Raft.Replicas;

namespace StreamHouse.Raft.Leading;

/// <summary>One term of a leader: proposals, commits, heartbeats, its lease and its hand-over.</summary>
internal sealed class Leadership
{
    private readonly Replica _replica;
    private readonly ReadRounds _rounds;
    private readonly long _firstIndex;

    // No membership change starts before this index is applied. The log of a new leader may hold a change of its predecessor.
    private long _changeIndex;

    // All elapsed ticks. It starts above LeaseTicks, so that a member that has never responded (tick 0) grants no lease.
    private long _tick;
    private long _heartbeatTick;
    private bool _heartbeatIsDue;
    private bool _commitIsDue;
    private Peer? _successor;
    private int _transferTicks;
    private bool _takeOverIsDue;
    private bool _hasAskedToTakeOver;

    public Leadership(Replica replica, OwnReads ownReads)
    {
        Invariant.Check(replica.Vote == replica.Id && replica.VoteIsSynced, "A leader has stored its own vote.");
        _replica = replica;
        Peers = new Peers(replica);
        _rounds = new ReadRounds(replica, Peers, ownReads);
        _tick = _heartbeatTick = Options.ElectionTicks;
        _firstIndex = _changeIndex = Append(EntryKind.Empty, default).Index;
    }

    public Peers Peers { get; }

    public bool IsTransferring => _successor is not null;

    public bool HasAppliedOwnEntry => Log.Applied >= _firstIndex;

    /// <summary>Whether no other leader can exist, because a quorum has promised not to vote.</summary>
    /// <remarks>A request to take over overrides those promises, and may arrive at any later time. So it ends leases for the whole term.</remarks>
    public bool HasLease =>
        HasCommittedOwnEntry && !_hasAskedToTakeOver && _tick - Peers.QuorumValue(_tick, static p => p.ConfirmedTick) < Options.LeaseTicks;

    public bool ReachesQuorum => Peers.QuorumValue(1, static p => p.IsUnreachable ? 0 : 1) == 1;

    public bool IsIdle =>
        Log.Applied == Log.LastIndex && Log.Writes.IsEmpty && _successor is null && !_rounds.IsInFlight && !_rounds.AreWaiting && ReachesQuorum
        && AllAreCurrent();

    // Until then, the commit index may be behind what an earlier leader has acknowledged.
    private bool HasCommittedOwnEntry => Log.Commit >= _firstIndex;

    private RaftLog Log => _replica.Log;

    private RaftOptions Options => _replica.Options;

    private bool IsCurrent(Peer peer) => peer.Match == Log.LastIndex && peer.KnownCommit >= Log.Commit;

    /// <summary>Advances the timers. Returns false if the leader has not heard from a quorum for too long.</summary>
    public bool Tick(int elapsedTicks)
    {
        _tick += elapsedTicks;
        bool isHeartbeat = _tick - _heartbeatTick >= Options.HeartbeatTicks;
        foreach (Peer peer in Peers.All)
        {
            peer.SilentTicks = Math.Min(peer.SilentTicks + 1, 2 * Options.ElectionTicks);
            if (isHeartbeat)
            {
                peer.OnHeartbeatDue();
            }
        }
        if (isHeartbeat)
        {
            (_heartbeatTick, _heartbeatIsDue, _takeOverIsDue) = (_tick, true, true);
        }
        if (_successor is not null && --_transferTicks <= 0)
        {
            _successor = null;
        }

        ulong heard = _replica.Membership.BitOf(_replica.Id);
        foreach (Peer peer in Peers.All)
        {
            heard |= peer.SilentTicks < 2 * Options.ElectionTicks ? _replica.Membership.BitOf(peer.Id) : 0;
        }
        return _replica.Membership.IsQuorum(heard);
    }

    public Proposal Propose(ReadOnlyMemory<byte> data) =>
        _successor is not null ? new Proposal(ProposalStatus.Transferring)
        : Log.UnappliedBytes >= Options.UnappliedBytesMax ? new Proposal(ProposalStatus.Busy)
        : Append(EntryKind.Command, data);

    public Proposal ProposeMembership(Membership target)
    {
        Membership present = _replica.Membership;
        ProposalStatus status =
            !target.HasVoters || target.IsJoint || present.Voters.Union(target.Members.ToArray()).Count() > Membership.MembersMax
                ? ProposalStatus.InvalidMembership
            : _successor is not null ? ProposalStatus.Transferring
            : !HasAppliedOwnEntry ? ProposalStatus.Busy
            : Log.Applied < _changeIndex ? ProposalStatus.ChangePending
            : ProposalStatus.Accepted;
        return status == ProposalStatus.Accepted ? AppendChange(present.StepTowards(target)) : new Proposal(status);
    }

    public ProposalStatus Transfer(ReplicaId target)
    {
        Peer? successor = target.IsNone ? Peers.BestSuccessor() : Peers.Find(target);
        if (successor is null || !_replica.Membership.IsVoter(successor.Id))
        {
            return ProposalStatus.InvalidTarget;
        }
        if (successor != _successor)
        {
            (_successor, _transferTicks, _takeOverIsDue) = (successor, 2 * Options.ElectionTicks, true);
        }
        return ProposalStatus.Accepted;
    }

    public StepResult OnResponse(in Message message)
    {
        Peer peer = Peers.Find(message.From)!;
        bool isHeartbeat = message.Kind == MessageKind.HeartbeatResponse;
        if (message.Index > Log.LastIndex || (isHeartbeat && (message.Sequence > _rounds.Round || message.Hint > _tick)))
        {
            return StepResult.Malformed;
        }
        (peer.SilentTicks, peer.IsUnreachable, peer.KnownCommit) = (0, false, Math.Max(peer.KnownCommit, message.Commit));
        switch (message.Kind)
        {
            case MessageKind.AppendAccepted:
                peer.OnAccepted(message.Index, Log.Entries.BaseIndex);
                AdvanceCommit();
                break;
            case MessageKind.AppendRejected:
                peer.OnRejected(message.Index, Log.Entries.LastPossibleMatch(message.Hint, message.LogTerm));
                break;
            case MessageKind.HeartbeatResponse:
                peer.ConfirmedRound = Math.Max(peer.ConfirmedRound, message.Sequence);
                peer.ConfirmedTick = Math.Max(peer.ConfirmedTick, message.Hint);
                peer.OnHeartbeatResponse();
                break;
            default:
                peer.WaitingRead = (message.Sequence, message.Hint);
                break;
        }
        return StepResult.Accepted;
    }

    /// <summary>Commits what a quorum has synced. Entries of earlier terms wait for one of this term (section 5.4.2 of the paper).</summary>
    public void AdvanceCommit()
    {
        long index = Peers.QuorumValue(Log.Writes.SyncedIndex, static p => p.Match);
        if (index >= _firstIndex)
        {
            Invariant.Check(index <= Log.Commit || Log.Has(index, _replica.Term), "A leader commits by counting only entries of its own term.");
            Log.CommitTo(index);
        }
    }

    /// <summary>Puts an applied membership into effect. Returns false if the leader is no voter in it, and must step down.</summary>
    public bool ChangeMembership(Membership membership)
    {
        foreach (Peer leaving in Peers.All.Where(p => !membership.Contains(p.Id) || !membership.IsVoter(_replica.Id)))
        {
            Peers.SendFarewell(leaving);
        }
        _replica.Membership = membership;
        Peers.FollowMembership(Log.LastIndex);
        if (!membership.IsVoter(_replica.Id))
        {
            Peers.SendCommit(Peers.BestSuccessor()!, MessageKind.TakeOver);
            return false;
        }
        _successor = _successor is not null && membership.IsVoter(_successor.Id) ? _successor : null;
        AdvanceCommit();
        return true;
    }

    public void LeaveJointMembership()
    {
        if (_replica.Membership.IsJoint && Log.Applied >= _changeIndex)
        {
            AppendChange(_replica.Membership.LeaveJoint());
        }
    }

    public void Quiesce()
    {
        foreach (Peer peer in Peers.All)
        {
            peer.Trim();
            if (!peer.IsUnreachable)
            {
                Peers.SendCommit(peer, MessageKind.Quiesce);
            }
        }
        _heartbeatIsDue = false;
    }

    /// <summary>Resumes after quiescing for an unknown time. Ends the lease, and gives the members a full time-out to respond.</summary>
    public void Wake()
    {
        _tick += Options.ElectionTicks;
        (_heartbeatTick, _heartbeatIsDue) = (_tick, true);
        foreach (Peer peer in Peers.All)
        {
            peer.SilentTicks = 0;
        }
    }

    public bool AnnounceCommit()
    {
        foreach (Peer peer in Peers.All)
        {
            _commitIsDue |= peer.SentCommit < Peers.CommitFor(peer);
        }
        return _commitIsDue;
    }

    /// <summary>Makes the messages that are due. All proposals since the last call share their appends.</summary>
    public void Flush()
    {
        _rounds.FinishIfConfirmed();
        if (HasCommittedOwnEntry && _rounds.TryStart())
        {
            _heartbeatIsDue = true;
            _rounds.FinishIfConfirmed();
        }
        foreach (Peer peer in Peers.All)
        {
            Peers.Replicate(peer);
            bool defers = Options.DefersCommits && !_commitIsDue && peer.SentCommit >= _changeIndex;
            if (_heartbeatIsDue || (peer.SentCommit < Peers.CommitFor(peer) && !defers))
            {
                Peers.SendCommit(peer, MessageKind.Heartbeat, _rounds.Round, _tick);
            }
        }
        (_heartbeatIsDue, _commitIsDue) = (false, false);
        if (_takeOverIsDue && _successor?.Match == Log.LastIndex)
        {
            (_takeOverIsDue, _hasAskedToTakeOver) = (false, true);
            Peers.SendCommit(_successor, MessageKind.TakeOver);
        }
    }

    private bool AllAreCurrent()
    {
        foreach (Peer peer in Peers.All)
        {
            if (!peer.IsUnreachable && !IsCurrent(peer))
            {
                return false;
            }
        }
        return true;
    }

    private Proposal AppendChange(Membership membership)
    {
        Proposal proposal = Append(EntryKind.Membership, membership.Encode());
        _changeIndex = proposal.Index;
        return proposal;
    }

    private Proposal Append(EntryKind kind, ReadOnlyMemory<byte> data)
    {
        Invariant.Check(_replica.Role == Role.Leader, "Only a leader creates entries.");
        Log.Append(Entry.Create(Log.LastIndex + 1, _replica.Term, kind, data));
        return new Proposal(ProposalStatus.Accepted, Log.LastIndex, _replica.Term);
    }
}
