using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;

namespace StreamHouse.Simulation.Actors;

/// <summary>
/// A consumer that chooses its protocol at each start: the consumer protocol (KIP-848), or the classic one, eager or cooperative. So its group
/// changes its type again and again. It gives up partitions slowly. Sometimes it leaves, or forgets its identity.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="group">Checks the owners.</param>
/// <param name="name">The client's name.</param>
/// <param name="topics">All topics.</param>
/// <param name="subscribed">The names of those that it reads.</param>
internal sealed class AssignedMemberActor(
    SimWorld world, OwnershipModel group, string name, IReadOnlyList<TopicDescription> topics, IReadOnlyList<string> subscribed) : Actor(world, name)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan RebalanceTimeout = TimeSpan.FromSeconds(60);

    // Shorter than the session, because a former coordinator can answer for a while after the next one has started the session's time.
    private static readonly TimeSpan Trust = TimeSpan.FromSeconds(20);

    private readonly List<TopicPartition> _owned = [];
    private readonly List<TopicPartition> _revoking = [];
    private TimeSpan _revokedAt;
    private TimeSpan _trustedUntil;
    private Kind _kind;
    private string _memberId = "";
    private int _epoch;
    private int _unansweredEpoch;
    private int _starts;
    private bool _repeatsAll;
    private bool _mustJoin;

    private enum Kind
    {
        Names,
        Pattern,
        Eager,
        Cooperative,
    }

    private TimeSpan Now => World.Kernel.Now;

    private bool IsClassic => _kind >= Kind.Eager;

    protected override async Task RunAsync()
    {
        Restart();
        while (!Finishing)
        {
            await PauseAsync(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2));
            DropIfExpired();
            Drop(Now >= _revokedAt ? _revoking : []);
            try
            {
                await (!group.IsCalm && Random.Chance(0.03) ? EndAsync() : IsClassic ? StepClassicAsync() : HeartbeatAsync());
            }
            catch (Exception e) when (ClientLink.IsFailure(e))
            {
                World.Kernel.Trace.Add(Name, $"{e.Message}");
                _repeatsAll = true;
                await Link.AfterFailureAsync();
            }
        }
    }

    private async Task HeartbeatAsync()
    {
        bool isFull = _repeatsAll || _epoch == MemberHeartbeat.JoinEpoch;
        MemberHeartbeat request = new()
        {
            Group = group.Name,
            MemberId = _memberId,
            Epoch = _epoch,
            ClientId = Name,
            RebalanceTimeout = isFull ? RebalanceTimeout : null,
            Topics = isFull && _kind == Kind.Names ? subscribed : null,
            Pattern = isFull && _kind == Kind.Pattern ? string.Join('|', subscribed) : null,
            Assignor = _epoch == MemberHeartbeat.JoinEpoch && Random.Chance(0.3) ? "range" : null,
            Owned = [.. _owned],
        };
        (TimeSpan sent, int unanswered) = (Now, _unansweredEpoch);
        _unansweredEpoch = _epoch;
        MemberHeartbeatResult answer = await CallAsync(SendAsync, a => a.Error, Timeout, restarts: _epoch == MemberHeartbeat.JoinEpoch);
        (_unansweredEpoch, _repeatsAll) = (unanswered, false);
        if (answer.Error != BrokerErrorCode.None)
        {
            group.Fenced++;
            Restart();
            return;
        }
        _epoch = answer.Epoch;
        Heard(sent);
        if (answer.Assignment is { } assigned)
        {
            Apply(assigned, isExclusive: unanswered != request.Epoch);
        }

        async Task<MemberHeartbeatResult> SendAsync(IGroupCoordinator groups)
        {
            MemberHeartbeatResult first = await groups.MemberHeartbeatAsync(request, CancellationToken.None);
            return first.PatternToMatch is not { } pattern ? first
                : await groups.MemberHeartbeatAsync(request with { Matches = new PatternMatches(pattern, subscribed) }, CancellationToken.None);
        }
    }

    private async Task StepClassicAsync()
    {
        if (_mustJoin && _kind == Kind.Eager)
        {
            Revoke(_owned);
        }
        if (_mustJoin && _revoking.Count == 0)
        {
            await JoinAsync();
            return;
        }
        (TimeSpan sent, MemberIdentity me) = (Now, new MemberIdentity(_memberId, _epoch));
        if (Continues(await CallAsync(g => g.HeartbeatAsync(group.Name, me, CancellationToken.None).AsTask(), error => error, Timeout)))
        {
            Heard(sent);
        }
    }

    private async Task JoinAsync()
    {
        TopicPartition[] claimed = [.. _owned];
        JoinRequest request = new()
        {
            Group = group.Name,
            MemberId = _memberId,
            RequireMemberId = true,
            ClientId = Name,
            SessionTimeout = SessionTimeout,
            RebalanceTimeout = RebalanceTimeout,
            ProtocolType = ConsumerProtocol.ProtocolType,
            Protocols = [new GroupProtocol("cooperative-sticky", CooperativeLeader.WriteSubscription(subscribed, claimed, topics))],
        };
        JoinResult joined = await CallAsync(g => g.JoinAsync(request, CancellationToken.None), a => a.Error, RebalanceTimeout, restarts: true);
        _memberId = joined.MemberId;
        if (!Continues(joined.Error))
        {
            return;
        }
        (TimeSpan sent, _epoch) = (Now, joined.Generation);
        SyncRequest sync = new()
        {
            Group = group.Name, Member = new MemberIdentity(_memberId, _epoch), Assignments = CooperativeLeader.Assign(joined.Members, topics),
        };
        SyncResult synced = await CallAsync(g => g.SyncAsync(sync, CancellationToken.None), a => a.Error, Trust / 2);
        if (Continues(synced.Error))
        {
            List<TopicPartition> assigned = CooperativeLeader.Resolve(ConsumerProtocol.ReadAssignment(synced.Assignment.Span) ?? [], topics);
            _mustJoin = claimed.Except(assigned).Any();
            Heard(sent);
            Apply(assigned, isExclusive: true);
        }
    }

    private async Task EndAsync()
    {
        (string id, bool isClassic) = (_memberId, IsClassic);
        Restart();
        if (id.Length > 0 && Random.Chance(0.8))
        {
            MemberHeartbeat leave = new() { Group = group.Name, MemberId = id, Epoch = MemberHeartbeat.LeaveEpoch };
            await CallAsync(
                async g => isClassic
                    ? (await g.LeaveAsync(group.Name, [new LeavingMember(id)], CancellationToken.None)).Error
                    : (await g.MemberHeartbeatAsync(leave, CancellationToken.None)).Error,
                error => error, Timeout);
        }
    }

    // A join without an answer may arrive much later, and tell the coordinator that the member owns nothing. So the member takes another id then.
    private async Task<T> CallAsync<T>(
        Func<IGroupCoordinator, Task<T>> call, Func<T, BrokerErrorCode> errorOf, TimeSpan timeout, bool restarts = false)
    {
        try
        {
            T answer = await Link.Connection.CallAsync(b => call(b.Groups), timeout);
            return errorOf(answer) switch
            {
                BrokerErrorCode.None or BrokerErrorCode.UnknownMember or BrokerErrorCode.IllegalGeneration or BrokerErrorCode.GroupNotFound
                    or BrokerErrorCode.MemberIdRequired or BrokerErrorCode.RebalanceInProgress => answer,
                var error when error.IsRetriable() => throw new BrokerException(error, $"{error}"),
                var error => throw new InvariantException($"{group.Name}: {Name} was refused with {error}."),
            };
        }
        catch (Exception e) when (restarts && ClientLink.IsFailure(e) && e is not BrokerException { Code: BrokerErrorCode.NotLeader })
        {
            Restart();
            throw;
        }
    }

    private bool Continues(BrokerErrorCode error)
    {
        if (error is BrokerErrorCode.UnknownMember or BrokerErrorCode.IllegalGeneration)
        {
            Drop(_owned);
            _memberId = error == BrokerErrorCode.UnknownMember ? "" : _memberId;
        }
        _mustJoin |= error != BrokerErrorCode.None;
        return error == BrokerErrorCode.None;
    }

    private void Apply(IReadOnlyList<TopicPartition> assigned, bool isExclusive)
    {
        World.Kernel.Trace.Add(Name, $"{_kind} member {_memberId} gets {string.Join(' ', assigned)} in epoch {_epoch}");
        _revoking.RemoveAll(assigned.Contains);
        Revoke(_owned.Except(assigned));
        foreach (TopicPartition partition in assigned.Except(_owned).ToList())
        {
            group.Take(partition, Name, () => Now < _trustedUntil, isExclusive);
            _owned.Add(partition);
        }
    }

    private void Revoke(IEnumerable<TopicPartition> partitions)
    {
        _revokedAt = _revoking.Count > 0 ? _revokedAt : Now + Random.Duration(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(6));
        _revoking.AddRange([.. partitions.Except(_revoking)]);
    }

    private void Heard(TimeSpan sent)
    {
        DropIfExpired();
        _trustedUntil = sent + Trust;
    }

    private void DropIfExpired()
    {
        if (Now >= _trustedUntil && _owned.Count > 0)
        {
            Drop(_owned);
            _repeatsAll = _mustJoin = true;
        }
    }

    private void Drop(List<TopicPartition> partitions)
    {
        foreach (TopicPartition partition in partitions.ToList())
        {
            group.Release(partition, Name);
            _owned.Remove(partition);
            _revoking.Remove(partition);
        }
    }

    private void Restart()
    {
        Drop(_owned);
        _kind = (Kind)Random.Next(4);
        (_memberId, _epoch, _unansweredEpoch, _mustJoin) = (IsClassic ? "" : $"{Name}-{++_starts}", MemberHeartbeat.JoinEpoch, -1, true);
    }
}
