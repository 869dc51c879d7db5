using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// One consumer group. <see cref="Sessions"/> checks the caller; <see cref="Admission"/>, <see cref="Assignments"/>, <see cref="Departures"/> and
/// <see cref="Rebalance"/> decide what follows. If the server assigns the partitions, <see cref="ProtocolSwitch"/> has the members instead.
/// <see cref="Administration"/> is for tools. Safe for concurrent use.
/// </summary>
internal sealed partial class ConsumerGroup
{
    private readonly Lock _lock = new();
    private readonly GroupTimers _timers;
    private readonly GroupExistence _existence;
    private readonly Rebalance _rebalance;
    private readonly Admission _admission;
    private readonly Assignments _assignments;
    private readonly Departures _departures;
    private readonly Sessions _sessions;
    private readonly ProtocolSwitch _protocols;
    private readonly ChildGate _children;
    private readonly ITopicCatalog _topics;
    private readonly FailureLatch _latch;
    private long _lookAt = long.MaxValue;
    private BrokerErrorCode _closed;
    private TaskCompletionSource<bool>? _nextRebalance;

    /// <param name="name">The group id.</param>
    /// <param name="number">Distinguishes this object from earlier groups with the same id.</param>
    /// <param name="records">Stores the group.</param>
    /// <param name="services">The dependencies of all groups. Its timers call <see cref="OnTime"/> at the next deadline.</param>
    public ConsumerGroup(string name, long number, GroupRecords records, GroupServices services)
    {
        (_, GroupOptions options, GroupTimers timers, GroupMemory memory, IRandomSource random, BrokerMetrics metrics, ILogger logger) = services;
        Name = name;
        Number = number;
        (_timers, _topics, _latch) = (timers, services.Topics, services.Latch);
        string shown = GroupName.Shorten(name);
        _rebalance = new Rebalance(shown, timers, memory, options, metrics, logger);
        _children = new ChildGate(services.Topics, timers, services.Latch);
        _protocols = new ProtocolSwitch(name, _rebalance, services with { Children = _children });
        _existence = new GroupExistence(name, _rebalance, _protocols, records, _children, _lock);
        Administration = new GroupAdministration(name, _lock, _rebalance, _protocols, _existence, AfterChange);
        _admission = new Admission(name, _rebalance, options, timers, memory, random);
        _assignments = new Assignments(_rebalance, timers, memory);
        _departures = new Departures(shown, _rebalance, logger);
        _sessions = new Sessions(_rebalance, timers);
    }

    public string Name { get; }

    public long Number { get; }

    /// <summary>The table that the group is in.</summary>
    public required GroupTable Table { get; init; }

    public GroupAdministration Administration { get; }

    /// <summary>Number of calls in progress. Guarded by the table's lock.</summary>
    public int Pins { get; set; }

    /// <summary>Loads the stored state of the group; null before the first join. Guarded by the table's lock.</summary>
    public Task? Loading { get; set; }

    public GroupState State
    {
        get
        {
            lock (_lock)
            {
                return _protocols.State;
            }
        }
    }

    /// <summary>Position in the list of idle groups, or null. Guarded by the table's lock.</summary>
    public LinkedListNode<IdleGroup>? Idle { get; set; }

    /// <summary>What keeps the group in memory.</summary>
    public GroupOccupancy Occupancy
    {
        get
        {
            lock (_lock)
            {
                return new GroupOccupancy(_protocols.Assigned?.Members.Count ?? Members.Count, _rebalance.Pending.Bytes, _existence.IsKnown);
            }
        }
    }

    private MemberList Members => _rebalance.Members;

    // Another process coordinates the group now. This copy must neither change nor be stored.
    private bool HasMoved => _closed == BrokerErrorCode.NotLeader;

    /// <summary>Takes over the stored state, before the first member joins.</summary>
    public void Restore(StoredGroup stored)
    {
        lock (_lock)
        {
            _existence.TakeOver(stored);
        }
    }

    /// <summary>Continues a stored group with its members.</summary>
    public void Continue(StoredGroup stored, StoredMembership membership)
    {
        lock (_lock)
        {
            _existence.TakeOver(stored);
            _existence.IsKnown = true;
            _rebalance.Continue(membership);
            _children.Adopt(Members.All.SelectMany(m => ClassicFormat.Resolve(ConsumerProtocol.ReadAssignment(m.Assignment.Span) ?? [], _topics)));
            AfterChange();
        }
    }

    /// <summary>Continues a stored group whose partitions the server assigns.</summary>
    public void Continue(StoredGroup stored, StoredAssignments assignments)
    {
        lock (_lock)
        {
            _existence.TakeOver(stored);
            _existence.IsKnown = true;
            _protocols.Continue(stored.Generation, assignments);
            _children.Adopt(assignments.Members.SelectMany(m => m.Target));
            AfterChange();
        }
    }

    /// <summary>See <see cref="IGroupCoordinator.MemberHeartbeatAsync"/>.</summary>
    public async Task<MemberHeartbeatResult> HeartbeatAsync(MemberHeartbeat request)
    {
        MemberHeartbeatResult answer;
        Task<BrokerException?> saved;
        lock (_lock)
        {
            if (_closed != BrokerErrorCode.None)
            {
                return MemberHeartbeatResult.Refused(_closed, GroupErrors.MessageOf(_closed));
            }
            answer = _protocols.Heartbeat(request);
            _existence.IsKnown |= answer.MemberId is not null;
            AfterChange();
            saved = _existence.DeparturesSaved;
        }
        return answer.MemberId is not null && await saved is { } failure ? MemberHeartbeatResult.Refused(failure.Code, failure.Message) : answer;
    }

    /// <summary>See <see cref="IGroupCoordinator.CheckEpochAsync"/>.</summary>
    public BrokerErrorCode CheckEpoch(MemberIdentity identity)
    {
        lock (_lock)
        {
            return HasMoved ? _closed : _protocols.CheckEpoch(identity);
        }
    }

    /// <summary>See <see cref="IGroupCoordinator.JoinAsync"/>. The group takes ownership of the protocols' metadata.</summary>
    public async Task<JoinResult> JoinAsync(JoinRequest request, IReadOnlyList<GroupProtocol> protocols, CancellationToken ct)
    {
        JoinStep step;
        lock (_lock)
        {
            if (_closed != BrokerErrorCode.None)
            {
                return Refuse(request, _closed, GroupErrors.MessageOf(_closed));
            }
            // As in Kafka, the first request of a new member creates the group, whatever the answer.
            _existence.IsKnown |= request.MemberId.Length == 0;
            step = _protocols.Classic is { } classic ? new(classic.Join(request, protocols)) : _admission.Join(request, protocols);
            AfterChange();
        }
        JoinResult answer = step.Answer
            ?? await (ct.CanBeCanceled ? AbandonedCalls.UntilCancelledAsync(step.Waiting!, () => Abandon(step), ct) : step.Waiting!.Task);
        return answer.Error == BrokerErrorCode.None && await _existence.DeparturesSaved is { } failure ? Refuse(request, failure.Code, failure.Message) : answer;
    }

    /// <summary>
    /// See <see cref="IGroupCoordinator.SyncAsync"/>. If the step stores a generation, the caller waits for it and then calls
    /// <see cref="OnStored"/>.
    /// </summary>
    public SyncStep Sync(SyncRequest request, CancellationToken ct)
    {
        lock (_lock)
        {
            if (_closed == BrokerErrorCode.None && _protocols.Classic is { } classic)
            {
                SyncResult assignment = classic.Sync(request);
                AfterChange();
                return new(WhenSavedAsync(assignment, _existence.DeparturesSaved));
            }
            Member? member = null;
            BrokerErrorCode error = _closed != BrokerErrorCode.None ? _closed : _sessions.Check(request.Member, out member);
            error = error == BrokerErrorCode.None ? _assignments.Check(request) : error;
            if (error != BrokerErrorCode.None)
            {
                return new(Task.FromResult(new SyncResult { Error = error, Message = GroupErrors.MessageOf(error) }));
            }
            Invariant.Check(member is not null, "Only a member gets an assignment.", _latch);
            if (_assignments.TryAnswer(member) is { } answer)
            {
                return new(Task.FromResult(answer));
            }
            TaskCompletionSource<SyncResult> waiting = Assignments.Wait(member);
            Task<BrokerException?>? saved =
                _assignments.TryTake(member, _children.Filter(_rebalance, request.Assignments)) ? _existence.SaveGeneration() : null;
            AfterChange();
            return new(
                ct.CanBeCanceled ? AbandonedCalls.UntilCancelledAsync(waiting, () => Abandon(member, waiting), ct) : waiting.Task,
                _rebalance.Generation, saved);
        }
    }

    /// <summary>Handles the outcome of storing a generation: the members get their assignments, or must join again after a failure.</summary>
    public void OnStored(int generation, BrokerException? failure)
    {
        lock (_lock)
        {
            if (!HasMoved)
            {
                _assignments.OnStored(generation, failure);
                AfterChange();
            }
        }
    }

    /// <summary>See <see cref="IGroupCoordinator.HeartbeatAsync"/>.</summary>
    public BrokerErrorCode Heartbeat(MemberIdentity identity)
    {
        lock (_lock)
        {
            if (HasMoved || _protocols.Classic is not { } classic)
            {
                return HasMoved ? _closed : _sessions.Heartbeat(identity);
            }
            BrokerErrorCode error = classic.Heartbeat(identity);
            AfterChange();
            return error;
        }
    }

    /// <summary>See <see cref="IGroupCoordinator.NextRebalanceAsync"/>.</summary>
    public Task<bool> NextRebalanceAsync()
    {
        lock (_lock)
        {
            return _closed != BrokerErrorCode.None ? Task.FromResult(false)
                : (_nextRebalance ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>See <see cref="IGroupCoordinator.LeaveAsync"/>.</summary>
    public async Task<LeaveResult> LeaveAsync(IReadOnlyList<LeavingMember> leaving)
    {
        BrokerErrorCode[] outcomes;
        lock (_lock)
        {
            if (HasMoved)
            {
                return new LeaveResult(_closed, GroupOffsets.All(leaving.Count, _closed));
            }
            outcomes = _protocols.Classic is { } classic ? [.. leaving.Select(classic.Leave)] : _departures.Leave(leaving);
            AfterChange();
        }
        return new LeaveResult((await _existence.DeparturesSaved)?.Code ?? BrokerErrorCode.None, outcomes);
    }

    /// <summary>Runs <paramref name="commit"/> if the caller may commit these partitions. The membership cannot change meanwhile.</summary>
    public BrokerErrorCode TryCommit(MemberIdentity? identity, IEnumerable<TopicPartition> partitions, bool isTransactional, Action commit)
    {
        lock (_lock)
        {
            BrokerErrorCode error = HasMoved ? _closed
                : _protocols.Assigned is null || (isTransactional && identity is null) ? _sessions.CheckCommitter(identity, isTransactional)
                : _protocols.CheckCommitter(identity, partitions);
            if (error == BrokerErrorCode.None)
            {
                commit();
                ForgetChildrenIfEmpty();
            }
            return error;
        }
    }

    /// <summary>Removes members and pending ids whose time is up.</summary>
    public void OnTime()
    {
        lock (_lock)
        {
            if (HasMoved)
            {
                return;
            }
            long now = _timers.Now;
            _departures.RemoveSilent(now);
            _rebalance.OnTime(now);
            _protocols.Assigned?.OnTime(now);
            _lookAt = long.MaxValue;
            AfterChange();
        }
    }

    /// <summary>Drops all pending ids. Clients that join with one of them must start again without an id.</summary>
    public void GiveUpPending()
    {
        lock (_lock)
        {
            _rebalance.Pending.Clear();
            _rebalance.OnRemoved(members: false);
            AfterChange();
        }
    }

    /// <summary>Fails all waiting calls. See <see cref="GroupTable.Close"/>.</summary>
    public void Close(BrokerErrorCode reason)
    {
        lock (_lock)
        {
            _closed = _existence.Closed = reason;
            _nextRebalance?.TrySetResult(false);
            foreach (Member member in Members.All)
            {
                member.Refuse(reason, GroupErrors.MessageOf(reason));
            }
            if (HasMoved)
            {
                _rebalance.ReturnMemory();
                _protocols.Assigned?.ReturnMemory();
            }
        }
    }

    private static JoinResult Refuse(JoinRequest request, BrokerErrorCode error, string message) =>
        new() { Error = error, Message = message, MemberId = request.MemberId };

    private static async Task<SyncResult> WhenSavedAsync(SyncResult answer, Task<BrokerException?> saved) =>
        await saved is { } failure ? new SyncResult { Error = failure.Code, Message = failure.Message } : answer;

    private void Abandon(JoinStep step)
    {
        lock (_lock)
        {
            _admission.Abandon(step.Member!, step.Waiting!);
            AfterChange();
        }
    }

    private void Abandon(Member member, TaskCompletionSource<SyncResult> waiting)
    {
        lock (_lock)
        {
            _assignments.Abandon(member, waiting);
            AfterChange();
        }
    }

    // Heartbeats of a classic group only postpone deadlines, and a check that comes too early is harmless. So they do not call this.
    private void AfterChange()
    {
        Invariant.Check(_lock.IsHeldByCurrentThread, "A group changes only under its lock.", _latch);
        if (HasMoved)
        {
            return;
        }
        FollowChildren();
        if (_rebalance.State == GroupState.PreparingRebalance)
        {
            _nextRebalance?.TrySetResult(true);
            _nextRebalance = null;
        }
        _existence.AfterChange();
        long next = Math.Min(_rebalance.NextDue, _protocols.Assigned?.NextDue ?? long.MaxValue);
        if (next < _lookAt || next == long.MaxValue)
        {
            _lookAt = next;
            _timers.Set(this, next);
        }
    }
}
