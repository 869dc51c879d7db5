using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Moves a group from one generation to the next: decides whom to wait for and how long, who leads, and which protocol is used. Guarded by the
/// group's lock.
/// </summary>
internal sealed class Rebalance(string group, GroupTimers timers, GroupMemory memory, GroupOptions options, BrokerMetrics metrics, ILogger logger)
{
    private bool _isInitial;
    private long _initialLimit;

    public MemberList Members { get; } = new();

    public PendingMembers Pending { get; } = new(memory, options.MembersMax);

    public GroupState State { get; private set; }

    public int Generation { get; set; }

    public string ProtocolType { get; set; } = "";

    /// <summary>The protocol of the current generation, or null.</summary>
    public string? Protocol { get; private set; }

    /// <summary>The member that computes assignments, or null without members.</summary>
    public Member? Leader { get; set; }

    /// <summary>When the rebalance stops waiting for members that have not joined.</summary>
    public long JoinDue { get; private set; } = long.MaxValue;

    /// <summary>When members that have not asked for their assignment are removed.</summary>
    public long SyncDue { get; private set; } = long.MaxValue;

    /// <summary>Continues with the members that an earlier coordinator has stored. Their session timeouts restart.</summary>
    public void Continue(StoredMembership stored)
    {
        foreach (Member member in stored.Members)
        {
            memory.Take(member.Bytes);
            member.Due = timers.After(member.SessionTimeout);
            Members.Add(member);
        }
        Leader = Members.Find(stored.LeaderId) ?? Members.All[0];
        Protocol = stored.Protocol;
        State = GroupState.Stable;
        if (stored.IsRebalancing)
        {
            Begin("a member had left before the group was taken over");
        }
    }

    /// <summary>A new member has joined and waits for the next generation.</summary>
    public void OnAdded()
    {
        if (State != GroupState.PreparingRebalance)
        {
            Begin("a member joins");
        }
        else if (_isInitial)
        {
            Extend();
        }
        TryCompleteJoin();
    }

    /// <summary>A member has rejoined.</summary>
    public void OnRejoined()
    {
        if (State != GroupState.PreparingRebalance)
        {
            Begin("a member rejoins");
        }
        TryCompleteJoin();
    }

    /// <summary>The group may read other children of split topics than it has.</summary>
    public void OnChildrenChanged() => Begin("a partition of a split topic is released or withdrawn");

    /// <summary>A client got a member id and is about to join.</summary>
    public void OnPending()
    {
        if (_isInitial && State == GroupState.PreparingRebalance)
        {
            Extend();
        }
    }

    /// <summary>Members were removed, or pending ids dropped.</summary>
    public void OnRemoved(bool members)
    {
        if (Members.Count == 0)
        {
            // As in Kafka, a rebalance that has begun still waits for clients that are about to join.
            if (State == GroupState.PreparingRebalance ? _isInitial || Pending.Count == 0 : members)
            {
                BecomeEmpty();
            }
            return;
        }
        if (members && State != GroupState.PreparingRebalance)
        {
            Begin("a member left");
        }
        TryCompleteJoin();
    }

    /// <summary>Removes a member and fails its waiting calls. The caller must call <see cref="OnRemoved"/> once after all removals.</summary>
    public void Remove(Member member, BrokerErrorCode error, string message)
    {
        Members.Remove(member);
        memory.Return(member.Bytes);
        member.Refuse(error, message);
        if (Leader == member)
        {
            Leader = Members.Count > 0 ? Members.All[0] : null;
        }
    }

    /// <summary>Drops all members, because the server assigns their partitions from now on. Waiting calls are told to join again.</summary>
    public void Dissolve()
    {
        foreach (Member member in Members.All.Reverse().ToList())
        {
            Remove(member, BrokerErrorCode.RebalanceInProgress, "The server assigns the group's partitions from now on. Join again.");
        }
        Reset();
    }

    /// <summary>Returns the memory of all members and pending ids. The group must not be used any more.</summary>
    public void ReturnMemory()
    {
        Pending.Clear();
        foreach (Member member in Members.All)
        {
            memory.Return(member.Bytes);
        }
    }

    /// <summary>Makes the generation's assignments effective and answers all waiting members.</summary>
    public void Complete()
    {
        State = GroupState.Stable;
        foreach (Member member in Members.All)
        {
            if (member.Sync is { } waiting)
            {
                member.Sync = null;
                member.Due = timers.After(member.SessionTimeout);
                waiting.TrySetResult(GroupAnswers.AssignmentOf(this, member));
            }
        }
    }

    /// <summary>Starts the next generation, because the assignments of this one were lost.</summary>
    public void Abandon(BrokerErrorCode error, string message)
    {
        RefuseSyncs(error, message);
        Begin("the assignments could not be stored");
        TryCompleteJoin();
    }

    /// <summary>A member has asked for its assignment.</summary>
    public void OnSynced(Member member)
    {
        member.HasSynced = true;
        SyncDue = Members.AllSynced ? long.MaxValue : SyncDue;
    }

    /// <summary>The next deadline, or <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextDue
    {
        get
        {
            long next = Math.Min(Math.Min(JoinDue, SyncDue), Pending.NextDue);
            foreach (Member member in Members.All)
            {
                next = member.IsExempt ? next : Math.Min(next, member.Due);
            }
            return next;
        }
    }

    /// <summary>Removes members whose sessions have expired. The caller must call <see cref="OnRemoved"/>.</summary>
    /// <returns>True if any member was removed.</returns>
    public bool RemoveSilent(long now) => RemoveAll(m => !m.IsExempt && m.Due <= now, "sent no heartbeat within its session timeout");

    /// <summary>Handles all deadlines that have passed.</summary>
    public void OnTime(long now)
    {
        if (State == GroupState.PreparingRebalance && JoinDue <= now)
        {
            if (_isInitial && !Members.AllJoining)
            {
                // A caller stopped waiting, but its member may still come back.
                _isInitial = false;
                JoinDue = _initialLimit;
            }
            if (JoinDue <= now)
            {
                CompleteJoin();
            }
        }
        if (SyncDue <= now)
        {
            SyncDue = long.MaxValue;
            if (RemoveAll(static m => !m.HasSynced, "did not ask for its assignment in time"))
            {
                OnRemoved(members: true);
            }
        }
    }

    private void Begin(string reason)
    {
        if (State == GroupState.CompletingRebalance)
        {
            RefuseSyncs(BrokerErrorCode.RebalanceInProgress, "Another rebalance has started. Join again.");
        }
        _isInitial = Protocol is null;
        _initialLimit = timers.After(Members.RebalanceTimeout);
        JoinDue = _isInitial ? Math.Min(timers.After(options.InitialRebalanceDelay), _initialLimit) : _initialLimit;
        SyncDue = long.MaxValue;
        State = GroupState.PreparingRebalance;
        Log.RebalanceBegins(logger, group, Generation, reason);
    }

    // Members that start together arrive one after another. Each arrival extends the wait for the next one.
    private void Extend() => JoinDue = Math.Min(timers.After(options.InitialRebalanceDelay), _initialLimit);

    // Without a delay the first generation also does not wait for clients that got a member id: they may never come back.
    private void TryCompleteJoin()
    {
        bool waits = _isInitial ? options.InitialRebalanceDelay > TimeSpan.Zero : Pending.Count > 0;
        if (State == GroupState.PreparingRebalance && !waits && Members.AllJoining)
        {
            CompleteJoin();
        }
    }

    private void CompleteJoin()
    {
        // A static member keeps its place until its session expires, so that a restart moves no partitions.
        RemoveAll(static m => m.Join is null && m.InstanceId is null, "did not rejoin in time");
        if (Members.Count == 0)
        {
            BecomeEmpty();
            return;
        }
        if (Leader!.Join is null)
        {
            if (Members.FirstJoining is not { } leader)
            {
                // All remaining members are static and away. Wait until they come back or their sessions expire.
                JoinDue = timers.After(Members.RebalanceTimeout);
                return;
            }
            Leader = leader;
        }
        BeginGeneration();
        Protocol = Members.Vote();
        State = GroupState.CompletingRebalance;
        _isInitial = false;
        JoinDue = long.MaxValue;
        SyncDue = timers.After(Members.RebalanceTimeout);
        metrics.GroupRebalanced();
        Log.GenerationBegins(logger, group, Generation, Members.Count, Protocol, Leader.Id);
        foreach (Member member in Members.All)
        {
            member.HasSynced = false;
            if (member.Join is { } waiting)
            {
                member.Join = null;
                member.IsNew = false;
                member.IsKnown = true;
                member.Due = timers.After(member.SessionTimeout);
                waiting.TrySetResult(GroupAnswers.GenerationFor(this, member));
            }
        }
    }

    // The generation without members gets a number too, as in Kafka.
    private void BecomeEmpty()
    {
        BeginGeneration();
        Reset();
        Log.GroupEmpty(logger, group, Generation);
    }

    private void Reset()
    {
        State = GroupState.Empty;
        Protocol = null;
        Leader = null;
        JoinDue = SyncDue = long.MaxValue;
        _isInitial = false;
    }

    private void BeginGeneration() => Generation = Generation == int.MaxValue ? 1 : Generation + 1;

    private void RefuseSyncs(BrokerErrorCode error, string message)
    {
        foreach (Member member in Members.All)
        {
            memory.Return(member.Assignment.Length);
            member.Assignment = default;
            if (member.Sync is not null)
            {
                member.Due = timers.After(member.SessionTimeout);
                member.RefuseSync(error, message);
            }
        }
    }

    private bool RemoveAll(Func<Member, bool> condition, string why)
    {
        List<Member> gone = [];
        foreach (Member member in Members.All)
        {
            if (condition(member))
            {
                gone.Add(member);
            }
        }
        foreach (Member member in gone)
        {
            Log.MemberRemoved(logger, group, member.Id, why);
            Remove(member, BrokerErrorCode.UnknownMember, $"The member {why}. Join again.");
        }
        if (gone.Count > 0)
        {
            metrics.GroupMembersLost(gone.Count);
        }
        return gone.Count > 0;
    }
}
