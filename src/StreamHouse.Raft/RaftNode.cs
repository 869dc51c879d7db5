using StreamHouse.Raft.Leading;
using StreamHouse.Raft.Logs;
using StreamHouse.Raft.Replicas;

namespace StreamHouse.Raft;

/// <summary>One replica of one Raft group, as a state machine without I/O, threads or a clock.</summary>
/// <remarks>
/// The host feeds it ticks, messages, requests and reports. After any number of those, it calls <see cref="TakeReady"/> once and does what the
/// <see cref="Ready"/> asks. The same inputs always give the same outputs. Only one thread at a time may use an instance.
/// </remarks>
public sealed class RaftNode
{
    private readonly Replica _replica;
    private readonly Roles _roles;
    private (Role, long, ReplicaId) _reportedLeadership;
    private Membership _reportedMembership;
    private bool _hasLostLog;

    /// <summary>Starts a replica as a follower.</summary>
    /// <param name="id">The id that is stored on the replica's disk.</param>
    /// <param name="options">The settings of the group.</param>
    /// <param name="stored">What the disk holds.</param>
    /// <param name="seed">A new random number at every start. It spreads the time-outs, and keeps old responses from matching new reads.</param>
    /// <exception cref="DamagedStateException">The stored state is damaged.</exception>
    public RaftNode(ReplicaId id, RaftOptions options, StoredState stored, ulong seed)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(stored);
        ArgumentOutOfRangeException.ThrowIfZero(id.Node);
        options.Validate();
        StoredStateCheck.ThrowIfDamaged(stored);
        _replica = new Replica(id, options, stored);
        _roles = new Roles(_replica, seed);
        (_reportedLeadership, _reportedMembership) = ((Role, Term, Leader), Membership);
    }

    /// <summary>This replica.</summary>
    public ReplicaId Id => _replica.Id;

    /// <summary>Its role in the present term.</summary>
    public Role Role => _replica.Role;

    /// <summary>The newest term that it has seen.</summary>
    public long Term => _replica.Term;

    /// <summary>The leader of that term as far as it knows, or <see cref="ReplicaId.None"/>.</summary>
    public ReplicaId Leader => _replica.Leader;

    /// <summary>Whether it leads and has applied an entry of its own term. Only then is its state machine up to date.</summary>
    public bool IsEstablishedLeader => _roles.Leadership is { HasAppliedOwnEntry: true };

    /// <summary>Whether it leads, and refuses proposals because it hands the leadership over.</summary>
    public bool IsTransferring => _roles.Leadership is { IsTransferring: true };

    /// <summary>The membership in effect: that of the last applied change, or of a later snapshot.</summary>
    public Membership Membership => _replica.Membership;

    /// <summary>The last entry of its log, synced or not.</summary>
    public long LastIndex => _replica.Log.LastIndex;

    /// <summary>The last entry that it knows to be committed.</summary>
    public long CommitIndex => _replica.Log.Commit;

    /// <summary>The last entry on this replica's disk.</summary>
    public long SyncedIndex => _replica.Log.Writes.SyncedIndex;

    /// <summary>The last entry that the host has reported as applied.</summary>
    public long AppliedIndex => _replica.Log.Applied;

    /// <summary>Its newest snapshot.</summary>
    public Snapshot Snapshot => _replica.Log.Snapshot;

    /// <summary>The size of the entries in memory. The host bounds it with <see cref="Compact"/>.</summary>
    public long LogBytes => _replica.Log.Entries.SizeBytes;

    /// <summary>Whether it is idle and needs no ticks. Any input can change this, so the host reads it after <see cref="TakeReady"/>.</summary>
    public bool IsQuiesced => _replica.IsQuiesced;

    /// <summary>Whether it leads, nothing is pending, and every reachable member has the whole log and knows that it is committed.</summary>
    public bool CanQuiesce => _roles.Leadership is { IsIdle: true };

    /// <summary>The entries in memory, which end at <see cref="LastIndex"/>. A host can copy them forward to free an old file.</summary>
    public ReadOnlyMemory<Entry> Entries => _replica.Log.Entries.Slice(_replica.Log.Entries.BaseIndex, LastIndex);

    /// <summary>Lets time pass. The host calls it at most once for each tick of its clock.</summary>
    /// <param name="elapsedTicks">
    /// The ticks since the last call. A lease counts all of them. Time-outs count only one, so that a process that has stalled reads its
    /// messages before it suspects its peers.
    /// </param>
    public void Tick(int elapsedTicks = 1)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(elapsedTicks);
        if (!IsQuiesced && !_hasLostLog)
        {
            _roles.Tick(elapsedTicks);
        }
    }

    /// <summary>Handles a message of another replica. The core keeps the entries' data and the snapshot, but not the array of entries.</summary>
    public StepResult Step(in Message message)
    {
        StepResult result = _hasLostLog ? StepResult.LogLost : MessageCheck.Check(message, _replica);
        result = result == StepResult.Accepted ? new Inbox(_replica, _roles).Step(message) : result;
        _hasLostLog = result == StepResult.LogLost;
        return result;
    }

    /// <summary>Appends a command to the leader's log. The data is not copied, and must never change.</summary>
    public Proposal Propose(ReadOnlyMemory<byte> data) =>
        data.Length > _replica.Options.EntryBytesMax ? new Proposal(ProposalStatus.TooLarge)
        : WakeLeader()?.Propose(data) ?? new Proposal(ProposalStatus.NotLeader);

    /// <summary>Starts a change to the given membership. It is complete when <see cref="Membership"/> equals the target.</summary>
    /// <remarks>
    /// If more than one voter differs, the group passes through a joint membership, and leaves it by itself. Keep removed voters running until
    /// the remaining voters have applied the change, because those need the old quorum until then.
    /// </remarks>
    public Proposal ProposeMembership(Membership target)
    {
        ArgumentNullException.ThrowIfNull(target);
        return WakeLeader()?.ProposeMembership(target) ?? new Proposal(ProposalStatus.NotLeader);
    }

    /// <summary>Starts a linearizable read on any member, and returns its sequence number. <see cref="Ready.Read"/> releases it later.</summary>
    /// <remarks>
    /// A read never fails: it waits until a leader confirms it, so the host needs a deadline. Before a read by lease, the host must pass all
    /// time up to the arrival of the read to <see cref="Tick"/>.
    /// </remarks>
    public long ReadIndex(ReadMode mode = ReadMode.Quorum)
    {
        _roles.Wake();
        long sequence = _roles.Reads.Add();
        if (mode == ReadMode.Lease && _roles.Leadership is { HasLease: true })
        {
            _roles.Reads.Release(sequence, CommitIndex);
        }
        return sequence;
    }

    /// <summary>Hands the leadership to a voter, or with <see cref="ReplicaId.None"/> to the most up-to-date one.</summary>
    /// <remarks>The leader refuses proposals meanwhile. It cancels the transfer after twice <see cref="RaftOptions.ElectionTicks"/>.</remarks>
    public ProposalStatus TransferLeadership(ReplicaId target) => WakeLeader()?.Transfer(target) ?? ProposalStatus.NotLeader;

    /// <summary>Tells a follower that its leader is dead. It starts a pre-vote at once, and answers those of others.</summary>
    /// <remarks>
    /// A mistaken call is safe: the leader is replaced only if a quorum forgets it. With leases, the follower first waits until its promise not to
    /// vote has expired.
    /// </remarks>
    public void ForgetLeader()
    {
        if (!_hasLostLog)
        {
            _roles.ForgetLeader();
        }
    }

    /// <summary>Starts a pre-vote without waiting for a time-out, for example in a new group. Only voters campaign.</summary>
    public void Campaign()
    {
        if (!_hasLostLog)
        {
            _roles.Campaign();
        }
    }

    /// <summary>Stops the group's heartbeats and time-outs if <see cref="CanQuiesce"/>. Requests and messages wake it again.</summary>
    /// <remarks>The host must then watch the nodes itself, and call <see cref="ReportUnreachable"/> and <see cref="ReportReachable"/>.</remarks>
    public bool TryQuiesce()
    {
        if (!IsQuiesced && CanQuiesce)
        {
            _roles.Leadership!.Quiesce();
            _replica.IsQuiesced = true;
        }
        return IsQuiesced;
    }

    /// <summary>Makes a quiesced replica need ticks again.</summary>
    public void Wake() => _roles.Wake();

    /// <summary>Makes a leader send the commit index that <see cref="RaftOptions.DefersCommits"/> holds back. Returns false if there is none.</summary>
    public bool AnnounceCommit() => _roles.Leadership?.AnnounceCommit() ?? false;

    /// <summary>Reports that the write with this number and all before it are synced.</summary>
    public void ReportStored(long write)
    {
        _replica.Log.Writes.Complete(write);
        _roles.Leadership?.AdvanceCommit();
    }

    /// <summary>Reports that the state machine has applied everything up to this index. Membership changes take effect here.</summary>
    public void ReportApplied(long index) => _roles.OnApplied(_replica.Log.ApplyTo(index));

    /// <summary>Reports that a member's node seems down, or that a message to it was dropped.</summary>
    /// <remarks>
    /// A leader stops sending entries to the member until it responds, and can quiesce without it. A quiesced leader wakes only if it has lost its
    /// quorum. A quiesced follower wakes if the member is its leader. An election or a late message cancels the report, so repeat it while the node
    /// is down. Call <see cref="ReportReachable"/> afterwards, even after one dropped message. Otherwise a quiesced leader leaves the member behind.
    /// </remarks>
    public void ReportUnreachable(ReplicaId member)
    {
        _roles.Leadership?.Peers.Find(member)?.OnUnreachable();
        if (_roles.Leadership is { } leadership ? !leadership.ReachesQuorum : member == Leader)
        {
            _roles.Wake();
        }
    }

    /// <summary>Reports that a member's node is back, or has restarted. A quiesced leader wakes to bring it up to date.</summary>
    public void ReportReachable(ReplicaId member)
    {
        if (_roles.Leadership?.Peers.Find(member) is { } peer)
        {
            peer.IsUnreachable = false;
            _roles.Wake();
        }
    }

    /// <summary>Reports whether a snapshot has reached the member. The leader sends it no entries until this report or its acknowledgement.</summary>
    public void ReportSnapshot(ReplicaId member, bool delivered) => _roles.Leadership?.Peers.Find(member)?.OnSnapshotReported(delivered);

    /// <summary>Replaces applied entries with a snapshot. The next <see cref="Ready"/> asks the host to store it.</summary>
    /// <param name="index">The last entry that the state contains; at most <see cref="AppliedIndex"/>.</param>
    /// <param name="data">The state, or a pointer to it.</param>
    /// <param name="keepCount">How many of the covered entries stay in memory, so that a follower that is a little behind needs no snapshot.</param>
    /// <returns>False if the present snapshot already covers the index, or if a joining replica does not know the membership there.</returns>
    public bool Compact(long index, ReadOnlyMemory<byte> data, int keepCount = 0)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(index, AppliedIndex);
        ArgumentOutOfRangeException.ThrowIfNegative(keepCount);
        return _replica.Log.Compact(index, data, keepCount);
    }

    /// <summary>What the leader knows of another member. Null on other replicas.</summary>
    public ReplicaProgress? ProgressOf(ReplicaId member) =>
        _roles.Leadership?.Peers.Find(member) is { } peer ? new ReplicaProgress(peer.Match, peer.Next, peer.Mode) : null;

    /// <summary>Overwrites <paramref name="ready"/> with all work that has come up since the last call. Returns false if there is none.</summary>
    public bool TakeReady(Ready ready)
    {
        ArgumentNullException.ThrowIfNull(ready);
        ready.Clear();
        if (_hasLostLog)
        {
            return false;
        }
        _replica.BeginFilling(ready);
        _roles.Flush();
        _roles.Reads.Fill(ready);
        _replica.Log.Fill(ready, Term, _replica.Vote);
        _replica.EndFilling();
        ready.LeadershipChanged = _reportedLeadership != (Role, Term, Leader);
        ready.MembershipChanged = !ReferenceEquals(_reportedMembership, Membership);
        (_reportedLeadership, _reportedMembership) = ((Role, Term, Leader), Membership);
        return ready.HasWork;
    }

    private Leadership? WakeLeader()
    {
        if (_roles.Leadership is not null)
        {
            _roles.Wake();
        }
        return _roles.Leadership;
    }
}
