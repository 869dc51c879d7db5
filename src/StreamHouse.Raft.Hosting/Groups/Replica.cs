using StreamHouse.Raft.Hosting.Pooling;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Raft.Logs;

namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>Drives the core of one group: it stores, sends and applies what the core asks for. Only its worker's thread changes it.</summary>
internal sealed class Replica(long group, RaftNode node, IStateMachine machine, Worker worker, GroupLabel? label = null)
{
    /// <summary>A larger append travels in the bulk lane.</summary>
    private const int ControlBytesMax = 16 << 10;

    /// <summary>A full disk still takes commands up to this size, because a state machine needs them to free space.</summary>
    private const int SmallCommandBytesMax = 60;

    private readonly Pace _pace = new(group, node, worker.Context, label?.First ?? default);
    private readonly IManagedStateMachine? _managed = machine as IManagedStateMachine;
    private readonly LoggedEntries? _pooled = worker.Context.IsManaged ? new() : null;
    private Membership? _linked;
    private OpenRequests? _requests;
    private volatile int _leader;
    private long _term;
    private (long Bytes, int Count) _sinceSnapshot;
    private StepResult _lastRefusal;

    // Appends must not overtake each other. Once one has used the bulk lane, all later ones use it until the group sleeps.
    private bool _usesBulk;

    public long Group => group;

    public Worker Worker => worker;

    public NodeId? Leader => _leader is var leader and > 0 ? new NodeId(leader) : null;

    public bool NeedsTicks => !IsRemoved && (_pace.NeedsTicks || _requests is { IsEmpty: false });

    /// <summary>The ticks of the node until the replica takes one, or falls asleep.</summary>
    public int TicksUntilDue => NeedsTicks ? _pace.TicksUntilDue : 1;

    /// <summary>Whether the replica is deleted. Work that is still queued for it has no effect.</summary>
    public bool IsRemoved { get; private set; }

    /// <summary>Whether the replica is in its worker's list of replicas with work.</summary>
    public bool IsDirty { get; set; }

    /// <summary>Whether the replica is in its worker's list of replicas that tick.</summary>
    public bool IsAwake { get; set; }

    private GroupContext Context => worker.Context;

    /// <param name="isNew">True if the log has no records of the group yet.</param>
    public void Start(bool isNew)
    {
        if (isNew)
        {
            worker.Batch.Records.Add(GroupRecords.Of(group, node.Snapshot, replacesLog: true));
        }
        if (isNew && label is not null)
        {
            worker.Batch.Records.AddRange(GroupRecords.Of(group, new HardState(node.Term, ReplicaId.None, node.CommitIndex)), label.ToRecord());
        }
        _managed?.Restore(node.Snapshot.Data);
        OnMembershipChanged();
    }

    public void Remove()
    {
        IsRemoved = true;
        _pooled?.DropAll(worker.Batch.Dropped);
        Stop();
        if (node.Role == Role.Leader)
        {
            _pace.NudgeMembers();
            _managed?.OnLeadershipChanged(leads: false, node.Term);
        }
        Context.Network.Partners?.Replace(_linked, null);
    }

    public void Propose(ReadOnlyMemory<byte> command, long term)
    {
        _pace.OnRequest(needsLeader: false);
        if (IsRemoved || node.Term != term || !node.Propose(command).IsAccepted)
        {
            _managed!.OnRefused(command);
        }
    }

    public void Step(in Message message)
    {
        // While a replica moves, messages for its predecessor or its successor on this node are normal.
        if (IsRemoved || message.To != node.Id || LacksSpaceFor(message))
        {
            return;
        }
        _pace.OnMessage(message.From);

        // The leaders limit their appends only for each group, and resend snapshots. A slow disk would let the writer's queue grow without bound.
        if ((!message.Entries.IsEmpty || message.Snapshot is not null) && Context.Log.QueuedBytes / 2 >= Context.Options.PendingBytesMax)
        {
            return;
        }
        if (message.Snapshot is { IsIntact: true } && !HasStateOf(message))
        {
            return;
        }
        bool wasAsleep = node.IsQuiesced;
        StepResult result = node.Step(message);
        if (wasAsleep && message.Kind is MessageKind.PreVoteRequest or MessageKind.LeaderWanted)
        {
            _pace.WakeLeader();
        }
        if (result == StepResult.LogLost)
        {
            throw Context.Network.Identity.Condemn(
                $"Group {group} lacks entries that this node has acknowledged, so its log is an old copy.", isContradicted: false);
        }
        if (result == StepResult.Conflict)
        {
            throw Context.Network.Identity.Condemn(
                $"The leader of group {group} contradicts this node's log, so other nodes have come back from copies. " +
                "Acknowledged writes may exist only in this log, so keep a copy of it.",
                isContradicted: true);
        }
        if (result == StepResult.Accepted && message.Kind == MessageKind.PreVoteRequest && node.Role == Role.Leader)
        {
            _pace.OnNudge(NodeId.Of(message.From));
        }
        else if (result != StepResult.Accepted && result != _lastRefusal && !(Context.IsManaged && result == StepResult.UnknownSender))
        {
            _lastRefusal = result;
            Context.Logger.MessageRefused(group, Context.Options.NameOf(NodeId.Of(message.From)), result);
        }
    }

    public void OnNudge(NodeId from)
    {
        if (!IsRemoved && HasMemberOn(from))
        {
            _pace.OnNudge(from);
        }
    }

    /// <summary>Returns whether the change concerns this group. Null stands for all peers.</summary>
    public bool OnPeerChanged(NodeId? peer)
    {
        if (peer is { } other && other != NodeId.Of(node.Leader) && !HasMemberOn(other) && !_pace.IsJoining)
        {
            return false;
        }
        _pace.OnMembersChanged(peer);
        return true;
    }

    public void OnStored(long write) => node.ReportStored(write);

    /// <summary>Returns false if the group skips these ticks of the node.</summary>
    public bool Tick(int ticks)
    {
        bool announces = _pace.TryAnnounceCommit();
        if (!_pace.IsDue(ticks))
        {
            return announces;
        }
        _pace.Tick();
        _requests?.OnTick();
        return true;
    }

    public void Submit(Request request)
    {
        if (IsRemoved)
        {
            Context.Budget.Fail(request, ReplicaError.Stopped, "The replica has been removed.");
            return;
        }
        if (request.Kind == RequestKind.Inspect)
        {
            ((Action<RaftNode>)request.Target!)(node);
            Context.Budget.Complete(request);
            return;
        }
        if (request.Kind == RequestKind.Status)
        {
            Context.Budget.Complete(request, Describe());
            return;
        }
        _pace.OnRequest(needsLeader: request.Kind == RequestKind.Read && _requests is not { IsEmpty: false });
        (_requests ??= new(node, Context)).Add(request);
    }

    /// <summary>Does all the work that the core has.</summary>
    public void Drive(Ready ready)
    {
        while (!IsRemoved && node.TakeReady(ready))
        {
            Store(ready);
            foreach (ref readonly Message message in ready.Messages)
            {
                Send(message);
            }
            if (machine is IStoredStateMachine && !ready.CommittedEntries.IsEmpty)
            {
                // Such a machine is slow. The log and the peers work meanwhile.
                worker.HandOver();
            }
            Apply(ready);
            if (ready.Read is { } read)
            {
                _requests?.OnReadsConfirmed(read);
            }
            if (ready.LeadershipChanged)
            {
                OnLeadershipChanged();
            }
            if (ready.MembershipChanged)
            {
                OnMembershipChanged();
            }
        }
        _requests?.Settle();
        _pace.Settle();
        if (!NeedsTicks)
        {
            (_requests, _usesBulk) = (null, false);
        }
    }

    public void Stop()
    {
        _leader = 0;
        _requests?.Stop();
    }

    private GroupStatus Describe()
    {
        Membership members = node.Membership;
        GroupStatus status = new(node.Role, node.Term, node.AppliedIndex, [.. members.Voters.Select(NodeId.Of)], [.. members.Learners.Select(NodeId.Of)])
        {
            LastIndex = node.LastIndex,
            LastTerm = node.Entries.Span is [.., Entry last] ? last.Term : node.Snapshot.Term,
            CommitIndex = node.CommitIndex,
            SyncedIndex = node.SyncedIndex,
            IsJoint = members.IsJoint,
        };
        return node.Role != Role.Leader ? status : status with
        {
            Matches = members.Members.ToArray().Where(m => m != node.Id).ToDictionary(NodeId.Of, m => node.ProgressOf(m)?.Match ?? 0),
        };
    }

    private bool HasMemberOn(NodeId peer)
    {
        foreach (ReplicaId member in node.Membership.Members)
        {
            if (NodeId.Of(member) == peer)
            {
                return true;
            }
        }
        return false;
    }

    private bool LacksSpaceFor(in Message message) => !message.Entries.IsEmpty && Context.Options.Managed?.IsDiskFull() == true
        && message.Entries.ToArray().Any(static e => e is { Kind: EntryKind.Command, Data.Length: > SmallCommandBytesMax });

    private void OnMembershipChanged()
    {
        Context.Network.Partners?.Replace(_linked, node.Membership);
        _linked = node.Membership;
        _pace.OnMembersChanged(null);
    }

    private bool HasStateOf(Message snapshot) => machine is not IStoredStateMachine stored
        || stored.TryReach(snapshot.Snapshot!.Data, NodeId.Of(snapshot.From), () => worker.Post(this, snapshot));

    private void OnLeadershipChanged()
    {
        Invariant.Check(node.Term >= _term, "A state machine learns of terms in their order.");
        (int before, long termBefore) = (_leader, _term);
        (_leader, _term) = ((int)node.Leader.Node, node.Term);
        _pace.OnLeadershipChanged(before != _leader, hasResigned: before == node.Id.Node && node.Leader.IsNone && termBefore == _term);
        (machine as IStoredStateMachine)?.OnLeadershipChanged(Leader, _term);
        _managed?.OnLeadershipChanged(node.Role == Role.Leader, _term);
        if (node.Role == Role.Leader)
        {
            Context.Logger.Leading(group, _term);
        }
    }

    private void Store(Ready ready)
    {
        Invariant.Check(ready.Write != 0 || (ready.Entries.IsEmpty && ready.Snapshot is null), "Entries and snapshots are stored by a numbered write.");
        if (ready.Write == 0)
        {
            return;
        }
        WriteBatch batch = worker.Batch;
        batch.Records.Add(GroupRecords.Of(group, ready.HardState));
        if (ready.Snapshot is { } snapshot)
        {
            batch.Records.Add(GroupRecords.Of(group, snapshot, ready.SnapshotReplacesLog));
            batch.SnapshotBytes += snapshot.Data.Length;
        }
        foreach (ref readonly Entry entry in ready.Entries.Span)
        {
            batch.Records.Add(GroupRecords.Of(group, entry));
        }
        _pooled?.Follow(ready, batch.Dropped);
        batch.Writes.Add((this, ready.Write));
    }

    private void Send(in Message message)
    {
        if (node.Role == Role.Leader)
        {
            Context.Network.Find(NodeId.Of(message.To))?.Plan?.OnLed();
        }
        Invariant.Check(message.From == node.Id, "A replica sends only its own messages.");
        bool carriesLog = message.Kind is MessageKind.Append or MessageKind.Snapshot;
        _usesBulk = _usesBulk || (carriesLog && IsLarge(message));
        Lane lane = carriesLog && _usesBulk ? Lane.Bulk : Lane.Control;
        bool isQueued = Context.Network.TrySend(NodeId.Of(message.To), lane, new OutgoingMessage(group, message));
        if (message.Kind == MessageKind.Snapshot)
        {
            // The leader's next probe follows in the same lane, and shows whether the snapshot has arrived.
            node.ReportSnapshot(message.To, isQueued);
        }
        else if (carriesLog && !isQueued)
        {
            node.ReportUnreachable(message.To);
        }
    }

    private bool IsLarge(in Message message)
    {
        long bytes = message.Snapshot?.Data.Length ?? 0;
        foreach (ref readonly Entry entry in message.Entries.Span)
        {
            bytes += entry.SizeBytes;
        }
        return bytes > ControlBytesMax || (message.Snapshot is not null && !Context.IsManaged);
    }

    private void Apply(Ready ready)
    {
        if (ready.SnapshotToApply is { } snapshot)
        {
            machine.Restore(snapshot.Data);
            node.ReportApplied(snapshot.Index);
            _sinceSnapshot = default;
        }
        ReadOnlySpan<Entry> entries = ready.CommittedEntries.Span;
        Invariant.Check(entries.IsEmpty || entries[0].Index == node.AppliedIndex + 1, "A state machine gets each entry once, in order.");
        foreach (ref readonly Entry entry in entries)
        {
            object? result = entry.Kind == EntryKind.Command ? machine.Apply(entry.Index, entry.Data) : null;
            _requests?.OnApplied(entry, result);
            _sinceSnapshot = (_sinceSnapshot.Bytes + entry.SizeBytes, _sinceSnapshot.Count + 1);
        }
        if (!entries.IsEmpty)
        {
            node.ReportApplied(entries[^1].Index);
            CompactIfDue();
        }
    }

    private void CompactIfDue()
    {
        if (_managed is not null)
        {
            if (_managed.IsSnapshotDue(out long index))
            {
                node.Compact(index, machine.TakeSnapshot());
            }
            return;
        }
        if (_sinceSnapshot.Bytes < Math.Max(worker.SnapshotAfterBytes, node.Snapshot.Data.Length)
            || machine is IStoredStateMachine { MayCompact: false })
        {
            return;
        }
        ReadOnlyMemory<byte> data = machine.TakeSnapshot();
        if (data.Length > Context.Options.SnapshotBytesMax)
        {
            throw new InvalidDataException($"The snapshot of group {group} has {data.Length} bytes. Raise SnapshotBytesMax on all nodes.");
        }

        // The newer half of the entries stays in memory, so that a follower that is a little behind needs no snapshot.
        node.Compact(node.AppliedIndex, data, keepCount: _sinceSnapshot.Count / 2);
        _sinceSnapshot = default;
    }
}
