using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Client.Retries;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Groups;

/// <summary>
/// A consumer's group membership, from the first join until it leaves. It joins, takes and releases partitions, and joins again after a rebalance or
/// a failure.
/// </summary>
internal sealed class GroupMember : IAsyncDisposable
{
    private static readonly TimeSpan MissingTopicInterval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _stopJoin;
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly MemberSignals _signals = new();
    private readonly string _group;
    private readonly ConsumerOptions _options;
    private readonly MemberState _state;
    private readonly MemberCalls _calls;
    private readonly GroupLeader _leader;
    private readonly Heartbeats _heartbeats;
    private readonly OffsetCommitter _committer;
    private readonly PartitionHandover _handover;
    private readonly DeliveryGate _gate;
    private readonly IPartitionOwner _owner;
    private readonly TimeProvider _clock;
    private readonly Backoff _backoff;
    private readonly ILogger _log;
    private IReadOnlyCollection<string> _topics = [];
    private Task _beating = Task.CompletedTask;
    private Task _committing = Task.CompletedTask;
    private bool _serverHoldsHeartbeats;

    public GroupMember(
        string group, IClientTransport transport, Admin admin, ConsumerOptions options, IPartitionOwner owner, DeliveryGate gate, TimeProvider clock,
        Random random, ILogger log)
    {
        _group = group;
        _options = options;
        _owner = owner;
        _gate = gate;
        _clock = clock;
        _stopJoin = new CancellationTokenSource(Timeout.InfiniteTimeSpan, clock);
        _log = log;
        _backoff = new Backoff(options.Retry, random);
        _state = new MemberState(options.Membership.IsCooperative, options.Membership.InstanceId);
        _calls = new MemberCalls(transport, group, options.Membership);
        _leader = new GroupLeader(group, admin, log);
        _heartbeats = new Heartbeats(_calls, options.Membership, gate, _signals, new Backoff(options.Retry, random), clock, log);
        _committer = new OffsetCommitter(group, owner, _calls, options.Retry, clock, random, log);
        _handover = new PartitionHandover(group, owner, gate, _committer, options.Membership.AutoCommit, log);
    }

    /// <summary>The id that the server gave this member; null while it is not a member.</summary>
    public string? MemberId => _committer.Member?.MemberId;

    /// <summary>Sets the topics to read, and joins again.</summary>
    public void Subscribe(IReadOnlyCollection<string> topics, IRebalanceListener? listener)
    {
        Volatile.Write(ref _topics, topics);
        _handover.Listener = listener;
        _signals.Set(MemberSignal.Rejoin);
    }

    /// <summary>Starts joining.</summary>
    public void Start()
    {
        _beating = _heartbeats.RunAsync(_stop.Token);
        _committing = _options.Membership.AutoCommit ? _committer.RunAsync(_options.Membership.AutoCommitInterval, _stop.Token) : Task.CompletedTask;
        _ = RunAsync();
    }

    /// <summary>Joins again after the user has received a failure.</summary>
    public void TryAgain() => _signals.Set(MemberSignal.Rejoin);

    /// <summary>Commits the positions of all partitions.</summary>
    public Task CommitAsync(CancellationToken ct) => _committer.CommitAsync(doneOnly: false, only: null, 3 * OffsetCommitter.TimeoutMax, ct);

    /// <summary>Commits what an automatic commit would, but throws if that fails.</summary>
    public Task CommitProcessedAsync(CancellationToken ct) => _committer.CommitAsync(doneOnly: true, only: null, OffsetCommitter.TimeoutMax, ct);

    /// <summary>Returns the member id and the generation, for a commit in a transaction.</summary>
    /// <exception cref="StreamHouseException">The consumer is not a member at present.</exception>
    public GroupMemberIdentity Identify() => _calls.ToMessage(_committer.RequireMember());

    /// <summary>Releases the partitions, commits processed records if automatic commits are on, and leaves the group.</summary>
    public async ValueTask DisposeAsync()
    {
        _stopJoin.CancelAfter(OffsetCommitter.TimeoutMax);
        _stop.Cancel();
        await _finished.Task.OffContext();
        _stop.Dispose();
        _stopJoin.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await BeMemberAsync(_stop.Token).OffContext();
            }
            catch (Exception e) when (e is OperationCanceledException || (e is StreamHouseException && _stop.IsCancellationRequested))
            {
                // The consumer is being disposed of.
            }
            catch (Exception e)
            {
                // The reaction to an earlier failure has failed.
                _owner.Fail(Unexpected(e));
                await Task.Delay(_backoff.Next(), _clock, CancellationToken.None).OffContext();
            }
        }
        try
        {
            await _beating.OffContext();
            await _committing.OffContext();
            await CloseAsync().OffContext();
        }
        catch (Exception e)
        {
            Unexpected(e);
        }
        _finished.TrySetResult();
    }

    private StreamHouseException Unexpected(Exception e) => UnexpectedErrors.Report(_log, $"being a member of {_group}", e);

    private async Task BeMemberAsync(CancellationToken ct)
    {
        try
        {
            await JoinAsync(ct).OffContext();

            // The watch must end before a rest, because its heartbeats would keep the session.
            if (await WatchAndStayAsync(ct).OffContext())
            {
                await RestAsync(ct).OffContext();
            }
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            await HandleAsync(Unexpected(e), ct).OffContext();
        }
    }

    private async Task<bool> WatchAndStayAsync(CancellationToken ct)
    {
        if (!_serverHoldsHeartbeats || _signals.Current != MemberSignal.None || _heartbeats.Member is not { } member)
        {
            return await StayAsync(ct).OffContext();
        }
        await using (new RebalanceWatch(_calls, member, _signals, _options.Membership.HeartbeatInterval, _clock).OffContext())
        {
            return await StayAsync(ct).OffContext();
        }
    }

    private async Task JoinAsync(CancellationToken ct)
    {
        _signals.Take();
        if (_state.BeforeJoin is { Count: > 0 } all)
        {
            await GiveUpAsync(all, ct).OffContext();
            if (_signals.IsGone)
            {
                return;
            }
        }

        // A disposal lets a begun join end. Otherwise its last commit would name an old generation, and the next owner would repeat records.
        ct.ThrowIfCancellationRequested();
        SyncGroupResponse synced = await EnterGenerationAsync(_state.Owned.Count > 0 ? _stopJoin.Token : ct).OffContext();
        ct.ThrowIfCancellationRequested();
        await ApplyAsync(
            MemberBytes.ReadAssignment(synced.Assignment.Span)
                ?? throw new StreamHouseException(StreamHouseErrorCode.Protocol, $"The leader of {_group} sent a malformed assignment."),
            ct).OffContext();
        _backoff.Reset();
    }

    private async Task<SyncGroupResponse> EnterGenerationAsync(CancellationToken ct)
    {
        // A pending join keeps the session alive, so heartbeats pause.
        _heartbeats.Member = null;
        _committer.OnJoining();
        JoinGroupResponse joined = await _calls.JoinAsync(_state.MemberId, _state.Subscribe(Volatile.Read(ref _topics)), ct).OffContext();
        if (joined.MemberIdRequired)
        {
            _state.OnNamed(joined.MemberId);
            joined = await _calls.JoinAsync(_state.MemberId, _state.Subscribe(Volatile.Read(ref _topics)), ct).OffContext();
        }
        long askedAt = _clock.GetTimestamp();
        _state.OnJoined(joined.MemberId, joined.Generation);
        _serverHoldsHeartbeats = joined.HoldsHeartbeats;
        MemberIdentity member = new(joined.MemberId, joined.Generation);
        _heartbeats.OnContact(askedAt);
        _heartbeats.Member = _committer.Member = member;

        List<MemberAssignment> assignments = [];
        _leader.Resign();
        if (joined.LeaderId == joined.MemberId)
        {
            List<GroupSubscriber> members = await _leader.LeadAsync(joined, ct).OffContext();
            if (!joined.SkipAssignment)
            {
                assignments = _leader.Assign(members, joined.Protocol, _options.Membership.Strategies);
            }
        }
        return await _calls.SyncAsync(member, assignments, ct).OffContext();
    }

    private async Task ApplyAsync(List<TopicPartition> assigned, CancellationToken ct)
    {
        AssignmentChange change = _state.OnAssigned(assigned);
        Log.Assigned(_log, _group, _state.MemberId, _state.Generation, assigned.Count, change.Revoked.Count, change.Added.Count);
        if (change.Revoked.Count > 0)
        {
            await GiveUpAsync(change.Revoked, ct).OffContext();
        }
        if (change.Added.Count > 0 && !_signals.IsGone)
        {
            _state.OnAdded(change.Added);
            await _handover.TakeAsync(change.Added, ct).OffContext();
        }
        if (change.JoinsAgain)
        {
            _signals.Set(MemberSignal.Rejoin);
        }
    }

    /// <summary>Waits for a reason to join again. Returns whether the user has stopped requesting records.</summary>
    private async Task<bool> StayAsync(CancellationToken ct)
    {
        while (true)
        {
            TimeSpan patience = _leader.IsMissingTopics && MissingTopicInterval < _options.MetadataAgeMax
                ? MissingTopicInterval
                : _options.MetadataAgeMax;
            await _signals.WaitAsync(patience, _clock, ct).OffContext();
            (MemberSignal signal, StreamHouseException? error) = _signals.Take();
            switch (signal)
            {
                case MemberSignal.None when !await _leader.HasChangedAsync(ct).OffContext():
                    continue;
                case MemberSignal.Away when _gate.IsAsking:
                    continue;
                case MemberSignal.Away:
                    return true;
                case MemberSignal.Failed:
                    throw error!;
                case MemberSignal.Expired:
                    throw Expired();
                default:
                    return false;
            }
        }
    }

    private async Task HandleAsync(StreamHouseException error, CancellationToken ct)
    {
        MemberReaction reaction = _state.OnError(error);
        if (reaction == MemberReaction.TryAgain && _state.Owned.Count > 0 && _heartbeats.IsExpired)
        {
            error = Expired();
            reaction = _state.OnError(error);
        }
        switch (reaction)
        {
            case MemberReaction.Rejoin:
                return;
            case MemberReaction.Lose:
                await LoseAsync(error.Message, ct).OffContext();
                return;
            case MemberReaction.Fail:
                await LoseAsync(error.Message, ct).OffContext();
                _signals.Take();
                _owner.Fail(error);

                // Join again once the user has received the error and requests more records.
                await _signals.WaitAsync(ct).OffContext();
                await _gate.AskedAsync(ct).OffContext();
                break;
            case MemberReaction.TryAgain:
                break;
            default:
                throw new InvalidOperationException($"Unknown reaction {reaction}.");
        }
        TimeSpan delay = _backoff.Next();
        Log.JoinsAgain(_log, _group, delay.TotalMilliseconds, error.Message);
        await Task.Delay(delay, _clock, ct).OffContext();
    }

    private async Task LoseAsync(string reason, CancellationToken ct)
    {
        _heartbeats.Member = _committer.Member = null;
        if (_state.Owned.Count > 0)
        {
            Log.Lost(_log, _group, reason);
            TopicPartition[] all = [.. _state.Owned];
            await _handover.GiveUpAsync(all, static () => true, ct).OffContext();
            _state.OnGone(all);
        }
    }

    private async Task GiveUpAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        await _handover.GiveUpAsync(partitions, () => _signals.IsGone, ct).OffContext();
        _state.OnGone(partitions);
    }

    /// <summary>Leaves the group until the user requests records again.</summary>
    private async Task RestAsync(CancellationToken ct)
    {
        Log.Away(_log, _group, _options.Membership.RebalanceTimeout);
        _owner.Cut(_state.Owned);
        await LeaveAsync("no record was requested within the rebalance timeout", ct).OffContext();
        _state.OnLeft();
        await LoseAsync("the member has left", ct).OffContext();
        await _gate.AskedAsync(ct).OffContext();
    }

    private async Task CloseAsync()
    {
        if (_state.Owned.Count > 0)
        {
            TopicPartition[] all = [.. _state.Owned];
            await _handover.CloseAsync(all, isLost: _committer.Member is null || _signals.IsGone).OffContext();
            _state.OnGone(all);
        }
        await LeaveAsync("the consumer was closed", CancellationToken.None).OffContext();
        _heartbeats.Member = _committer.Member = null;
    }

    // A static member does not leave: the group keeps its partitions until its session expires, in case it restarts.
    private Task LeaveAsync(string reason, CancellationToken ct) => _state.MemberId.Length == 0 || _state.InstanceId is not null
        ? Task.CompletedTask
        : _calls.TryLeaveAsync(_state.MemberId, reason, OffsetCommitter.TimeoutMax, _log, ct);

    private StreamHouseException Expired() => new(
        StreamHouseErrorCode.UnknownMember, $"The server has not responded to this member of {_group} for {_options.Membership.SessionTimeout}.");
}
