using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>Coordinates consumer groups and share groups: all of them, or in a cluster those of a shard.</summary>
internal sealed class GroupCoordinator : IGroupCoordinator, IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly GroupStore _store;
    private readonly GroupOptions _options;
    private readonly GroupWrites _writes = new();
    private readonly GroupOffsets _offsets;
    private readonly GroupRecords _records;
    private readonly ShareGroups _shares;
    private readonly BrokerMetrics _metrics;
    private readonly ILogger _logger;
    private readonly Func<ChildJudge, ChildReviews> _composeReviews;
    private readonly ChildReviews? _reviews;
    private Task _expiring = Task.CompletedTask;

    /// <summary>Coordinates all groups.</summary>
    public GroupCoordinator(
        IGroupStore store, ITopicCatalog topics, GroupOptions options, TimeProvider clock, IRandomSource random,
        BrokerMetrics metrics, ILogger<GroupCoordinator> logger, Func<GroupSettings>? settings = null, FailureLatch? latch = null)
        : this(
            new GroupStore(store, lease: null), new GroupSpace(options, settings) { Latch = latch ?? new() }, topics, clock, random, metrics, logger)
    {
        metrics.ObserveGroups(Table.CountIn);
        metrics.Observe(BrokerGauge.GroupMembers, () => Table.MemberCount);
    }

    /// <summary>Coordinates the groups of a store. All coordinators of a process share the same space.</summary>
    public GroupCoordinator(
        GroupStore store, GroupSpace space, ITopicCatalog topics, TimeProvider clock, IRandomSource random,
        BrokerMetrics metrics, ILogger<GroupCoordinator> logger)
    {
        _store = store;
        _options = space.Options;
        BackgroundLoops loops = new(metrics.BackgroundLoopFailed, clock, logger) { Latch = space.Latch };
        _records = new GroupRecords(store, _writes, clock, logger);
        Table = new GroupTable(store, _records, space, topics, clock, random, metrics, loops, logger);
        _offsets = new GroupOffsets(store, topics.Find, space, clock, _writes);
        _shares = new ShareGroups(Table, _records, space, topics, clock, loops, logger)
        {
            DescribeOtherAsync = group => DescribeOtherAsync(group, CancellationToken.None),
            ReadTopicsAsync = () => _offsets.ReadTopicsAsync(),
            CreateQueueAsync = (group, topic) => Queues().CreateAsync(group, topic, CancellationToken.None),
            Stopping = _stop.Token,
        };
        (_metrics, _logger) = (metrics, logger);
        _composeReviews = judge => new ChildReviews(judge, _offsets, topics, space.Settings, loops, logger, _stop.Token);
        Expiry = new OffsetExpiry(store, Table, _writes, topics.Find, _options, clock, random, loops, logger);
    }

    /// <summary>
    /// Whether the leader epoch of a committed offset can be of this cluster's log. Otherwise clients get the offset without its epoch. Null trusts all.
    /// </summary>
    public Func<GroupOffset, CancellationToken, Task<bool>>? IsOfThisLog { get; init; }

    /// <summary>Decides which children of split topics a group may read. Without it, they all wait.</summary>
    public ChildJudge Judge
    {
        init
        {
            (_reviews, _offsets.ReadTopicsAsync) = (_composeReviews(value), () => value.ReadTopicsAsync());
            Expiry.ReadLogsAsync = (partitions, ct) => value.Partitions.ReadAsync(partitions, ct);
        }
    }

    /// <summary>Returns the queues, which are composed after the coordinator. Only share groups need them.</summary>
    public Func<IQueues> Queues { get; init; } = static () => throw new InvalidOperationException("The coordinator has no queues.");

    /// <summary>The groups that clients join.</summary>
    public GroupTable Table { get; }

    /// <summary>Deletes expired offsets.</summary>
    public OffsetExpiry Expiry { get; }

    /// <summary>Continues the groups whose members an earlier coordinator has stored. Call it once, before serving clients.</summary>
    /// <exception cref="BrokerException">The store failed.</exception>
    public async Task ContinueAsync(CancellationToken ct)
    {
        IReadOnlyList<StoredMembers> stored = await StorageFaults.TranslateAsync(() => _store.ListMembersAsync(ct));
        Table.Continue(stored.Where(static members => !members.Group.IsShare));
        _shares.Continue(stored.Where(static members => members.Group.IsShare));
    }

    /// <summary>Starts deleting expired offsets in the background.</summary>
    public void Start() => _expiring = Expiry.RunAsync(_stop.Token);

    /// <summary>Fails all waiting calls. Members continue after the restart.</summary>
    public async ValueTask DisposeAsync() => await StopAsync(BrokerErrorCode.ShuttingDown);

    /// <summary>Fails all waiting calls, and waits until the accepted writes have ended. Members continue with the next coordinator.</summary>
    /// <param name="reason">See <see cref="GroupTable.Close"/>.</param>
    public async Task StopAsync(BrokerErrorCode reason)
    {
        _stop.Cancel();
        Table.Close(reason);
        _shares.Close(reason);
        Table.Dispose();
        await _expiring;
        await (_reviews?.SettledAsync() ?? Task.CompletedTask);
        await _writes.SettledAsync();
        _stop.Dispose();
    }

    /// <inheritdoc/>
    public async Task<JoinResult> JoinAsync(JoinRequest request, CancellationToken ct)
    {
        try
        {
            ThrowIfInvalid(request);
            GroupProtocol[] protocols = [.. request.Protocols.Select(p => new GroupProtocol(p.Name, p.Metadata.ToArray()))];
            await (Array.Find(protocols, p => p.Name == ClassicFormat.StreamsProtocol) is { Name: not null } streams
                ? AdmitStreamsAsync(request.Group, streams) : Task.CompletedTask);
            ConsumerGroup? group = request.MemberId.Length > 0 ? Table.Acquire(request.Group) : Table.AcquireOrAdd(request.Group);
            if (group is null)
            {
                return Refused(request, BrokerErrorCode.UnknownMember, $"The group has no member '{request.MemberId}'. Join again without a member id.");
            }
            try
            {
                await Table.LoadAsync(group);

                // Hold the group until the answer. If the caller goes away, the group may lose its only member and leave the table.
                return await group.JoinAsync(request, protocols, ct);
            }
            finally
            {
                Table.Release(group);
            }
        }
        catch (BrokerException e)
        {
            return Refused(request, e.Code, e.Message);
        }
    }

    /// <inheritdoc/>
    public async Task<SyncResult> SyncAsync(SyncRequest request, CancellationToken ct)
    {
        if (!GroupName.IsValid(request.Group))
        {
            return new SyncResult { Error = BrokerErrorCode.InvalidGroupId, Message = GroupErrors.MessageOf(BrokerErrorCode.InvalidGroupId) };
        }
        if (Table.Acquire(request.Group) is not { } group)
        {
            return new SyncResult { Error = BrokerErrorCode.UnknownMember, Message = "The group has no members. Join again without a member id." };
        }
        try
        {
            if (request.Assignments.Count > 0 && _reviews is not null && !await _reviews.TryPrepareAsync(group, request.Assignments))
            {
                return new SyncResult { Error = BrokerErrorCode.RebalanceInProgress, Message = "The coordinator lacks new partitions. Join again." };
            }
            SyncStep step = group.Sync(request, ct);
            if (step.Saved is { } saved)
            {
                group.OnStored(step.Generation, await saved);
            }
            return await step.Answer;
        }
        finally
        {
            Table.Release(group);
        }
    }

    /// <inheritdoc/>
    public ValueTask<BrokerErrorCode> HeartbeatAsync(string group, MemberIdentity member, CancellationToken ct) =>
        new(GroupName.IsValid(group) ? With(group, BrokerErrorCode.UnknownMember, g => Reviewed(g).Heartbeat(member))
            : BrokerErrorCode.InvalidGroupId);

    /// <inheritdoc/>
    public Task<bool> NextRebalanceAsync(string group) => With(group, Task.FromResult(false), static g => g.NextRebalanceAsync());

    /// <inheritdoc/>
    public async Task<MemberHeartbeatResult> MemberHeartbeatAsync(MemberHeartbeat request, CancellationToken ct)
    {
        try
        {
            HeartbeatMembers.ThrowIfInvalid(request);
            bool joins = request.Epoch == MemberHeartbeat.JoinEpoch;
            if ((joins ? Table.AcquireOrAdd(request.Group) : Table.Acquire(request.Group)) is not { } group)
            {
                // Clients join again after UnknownMember, and stop after GroupNotFound.
                return IsOfConsumers(await DescribeAsync(request.Group, ct))
                    ? HeartbeatMembers.Unknown() : throw Refused(BrokerErrorCode.GroupNotFound);
            }
            try
            {
                await (joins ? Table.LoadAsync(group) : Task.CompletedTask);
                await (joins && _reviews is not null ? _reviews.ReviewAsync(group, request.Topics ?? []) : Task.CompletedTask);
                return await (joins ? group : Reviewed(group)).HeartbeatAsync(request);
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.InconsistentGroupProtocol)
            {
                // The load has found a share group.
                return MemberHeartbeatResult.Refused(BrokerErrorCode.GroupNotFound, e.Message);
            }
            finally
            {
                Table.Release(group);
            }
        }
        catch (BrokerException e)
        {
            return MemberHeartbeatResult.Refused(e.Code, e.Message);
        }
    }

    /// <inheritdoc/>
    public Task<MemberHeartbeatResult> ShareHeartbeatAsync(MemberHeartbeat request, CancellationToken ct) => _shares.HeartbeatAsync(request);

    /// <inheritdoc/>
    public Task<BrokerErrorCode> CheckEpochAsync(string group, MemberIdentity member, CancellationToken ct) =>
        Task.FromResult(With(group, BrokerErrorCode.None, g => g.CheckEpoch(member)));

    /// <inheritdoc/>
    public async ValueTask<LeaveResult> LeaveAsync(string group, IReadOnlyList<LeavingMember> members, CancellationToken ct)
    {
        if (!GroupName.IsValid(group))
        {
            return new LeaveResult(BrokerErrorCode.InvalidGroupId, GroupOffsets.All(members.Count, BrokerErrorCode.InvalidGroupId));
        }
        if (Table.Acquire(group) is not { } found)
        {
            return new LeaveResult(BrokerErrorCode.None, GroupOffsets.All(members.Count, BrokerErrorCode.UnknownMember));
        }
        try
        {
            return await found.LeaveAsync(members);
        }
        finally
        {
            Table.Release(found);
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<BrokerErrorCode>> CommitOffsetsAsync(
        string group, MemberIdentity? member, IReadOnlyList<OffsetCommit> offsets, CancellationToken ct)
    {
        IReadOnlyList<BrokerErrorCode> outcomes = await CommitAsync(group, member, offsets, transaction: null);
        _metrics.OffsetsCommitted(outcomes);
        return outcomes;
    }

    /// <inheritdoc/>
    public bool IsBusy(string group) => Table.IsBusy(group);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<BrokerErrorCode>> StageOffsetsAsync(
        string group, MemberIdentity? member, IReadOnlyList<OffsetCommit> offsets, StagingTransaction transaction, CancellationToken ct)
    {
        IReadOnlyList<BrokerErrorCode> outcomes = await CommitAsync(group, member, offsets, transaction);
        _metrics.OffsetsCommitted(outcomes);
        return outcomes;
    }

    /// <inheritdoc/>
    public async Task<BrokerErrorCode> SwapOffsetsAsync(string group, IReadOnlyList<OffsetSwap> swaps, CancellationToken ct)
    {
        if (!GroupName.IsValidForOffsets(group))
        {
            return BrokerErrorCode.InvalidGroupId;
        }
        ConsumerGroup found = Table.AcquireToDelete(group);
        try
        {
            Task<BrokerErrorCode>? swap = null;
            BrokerErrorCode error = found.TryCommit(identity: null, [], isTransactional: false, () => swap = _offsets.SwapAsync(group, swaps));
            return swap is not null ? await swap : error == BrokerErrorCode.UnknownMember ? BrokerErrorCode.GroupNotEmpty : error;
        }
        finally
        {
            Table.Release(found);
        }
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<GroupOffset>> FetchOffsetsAsync(string group, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken ct) =>
        partitions is not null && With(group, [], g => g.ListJoinedEnds(partitions)) is [_, ..] ends
            ? AddEndsAsync(_offsets.FetchAsync(group, partitions, IsOfThisLog, ct), ends)
            : _offsets.FetchAsync(group, partitions, IsOfThisLog, ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<BrokerErrorCode>> DeleteOffsetsAsync(string group, IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        GroupName.ThrowIfInvalid(group);

        // A first commit that is still being stored makes the group exist.
        await _writes.SettledAsync(group);
        if (!IsOfConsumers(await DescribeAsync(group, ct)))
        {
            throw Refused(BrokerErrorCode.GroupNotFound);
        }
        ConsumerGroup found = Table.AcquireToDelete(group);
        try
        {
            await Table.LoadAsync(found);
            return await (found.Administration.TryDeleteOffsets(isSubscribed => _offsets.DeleteAsync(group, partitions, isSubscribed))
                ?? throw Refused(BrokerErrorCode.GroupNotEmpty));
        }
        finally
        {
            Table.Release(found);
        }
    }

    /// <inheritdoc/>
    public Task<GroupDescription> DescribeAsync(string group, CancellationToken ct) =>
        _shares.HasMembers(group) ? _shares.DescribeAsync(group) : DescribeOtherAsync(group, ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<GroupListing>> ListAsync(GroupFilter filter, CancellationToken ct)
    {
        IReadOnlyList<StoredGroup> all = await StorageFaults.TranslateAsync(() => _store.ListGroupsAsync(ct));
        return [.. List(all).Where(filter.Allows)];
    }

    /// <summary>The state of stored groups, and of groups that only exist in memory. Ordered by id.</summary>
    /// <param name="all">All stored groups of this coordinator.</param>
    public IEnumerable<GroupListing> List(IEnumerable<StoredGroup> all)
    {
        SortedDictionary<string, GroupListing> groups = new(StringComparer.Ordinal);
        foreach (StoredGroup stored in all)
        {
            GroupState state = stored is { IsShare: true, HasMembers: true } ? GroupState.Stable : GroupState.Empty;
            groups.Add(stored.Group, new(stored.Group, state, stored.ProtocolType, stored.IsShare ? GroupType.Share : GroupType.Classic));
        }
        foreach (ConsumerGroup present in Table.Snapshot())
        {
            if (present.Administration.List() is { } listing)
            {
                groups[present.Name] = listing;
            }
        }
        return groups.Values;
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<BrokerErrorCode>> DeleteGroupsAsync(IReadOnlyList<string> groups, CancellationToken ct)
    {
        BrokerErrorCode[] outcomes = new BrokerErrorCode[groups.Count];
        for (int i = 0; i < outcomes.Length; i++)
        {
            ct.ThrowIfCancellationRequested();
            outcomes[i] = GroupName.IsValidForOffsets(groups[i]) ? await DeleteAsync(groups[i]) : BrokerErrorCode.InvalidGroupId;
        }
        return outcomes;
    }

    /// <inheritdoc/>
    public TopicPartition? ShardOf(string group) => null;

    /// <inheritdoc/>
    public string Explain(string group, BrokerErrorCode error) => GroupErrors.MessageOf(error);

    private static JoinResult Refused(JoinRequest request, BrokerErrorCode error, string message) =>
        new() { Error = error, Message = message, MemberId = request.MemberId };

    private static BrokerException Refused(BrokerErrorCode error) => new(error, GroupErrors.MessageOf(error));

    private static async Task<IReadOnlyList<GroupOffset>> AddEndsAsync(Task<IReadOnlyList<GroupOffset>> committed, List<GroupOffset> ends) =>
        [.. (await committed).UnionBy(ends, offset => offset.Partition)];

    private static bool IsOfConsumers(GroupDescription group) => group is { State: not GroupState.Dead, Type: not GroupType.Share };

    // Describes a consumer group, or a share group without members.
    private async Task<GroupDescription> DescribeOtherAsync(string group, CancellationToken ct)
    {
        GroupName.ThrowIfInvalidForOffsets(group);
        if (With(group, null, g => g.Administration.Describe()) is { } present)
        {
            return present;
        }
        StoredGroup? stored = await StorageFaults.TranslateAsync(() => _store.FindGroupAsync(group, ct));
        return stored is null
            ? new GroupDescription { Group = group, State = GroupState.Dead }
            : stored.IsShare ? new ShareGroup(group, stored.Generation).Describe()
            : new GroupDescription { Group = group, State = GroupState.Empty, ProtocolType = stored.ProtocolType, Generation = stored.Generation };
    }

    // Kafka's response has no room for the cause, so it goes to the log too.
    private async Task AdmitStreamsAsync(string group, GroupProtocol streams)
    {
        if (_reviews is not null && !_reviews.AllowsUnordered(group)
            && await _reviews.FindStreamsObstacleAsync(group, ConsumerProtocol.ReadSubscription(streams.Metadata.Span) ?? []) is { } obstacle)
        {
            Log.StreamsRefused(_logger, GroupName.Shorten(group), obstacle);
            throw new BrokerException(BrokerErrorCode.InconsistentGroupProtocol, obstacle);
        }
    }

    private Task<IReadOnlyList<BrokerErrorCode>> CommitAsync(
        string group, MemberIdentity? member, IReadOnlyList<OffsetCommit> offsets, StagingTransaction? transaction)
    {
        if (!GroupName.IsValidForOffsets(group))
        {
            return Task.FromResult<IReadOnlyList<BrokerErrorCode>>(GroupOffsets.All(offsets.Count, BrokerErrorCode.InvalidGroupId));
        }
        if (Table.Acquire(group) is not { } found)
        {
            return member is { Generation: >= 0 } ? RefuseMemberAsync(group, offsets.Count) : _offsets.CommitAsync(group, offsets, transaction);
        }
        try
        {
            Task<IReadOnlyList<BrokerErrorCode>>? commit = null;
            BrokerErrorCode error = found.TryCommit(
                member, _offsets.PartitionsOf(offsets), transaction is not null, () => commit = _offsets.CommitAsync(group, offsets, transaction));
            if (commit is not null && transaction is null && _reviews?.MayMatter(offsets, found) == true)
            {
                _reviews.ReviewIfDue(found);
            }
            return commit ?? Task.FromResult<IReadOnlyList<BrokerErrorCode>>(GroupOffsets.All(offsets.Count, error));
        }
        finally
        {
            Table.Release(found);
        }
    }

    // A member of a group that no longer exists must learn that it has no group, and not only that it is no member.
    private async Task<IReadOnlyList<BrokerErrorCode>> RefuseMemberAsync(string group, int offsets)
    {
        try
        {
            bool exists = IsOfConsumers(await DescribeAsync(group, CancellationToken.None));
            return GroupOffsets.All(offsets, exists ? BrokerErrorCode.UnknownMember : BrokerErrorCode.GroupNotFound);
        }
        catch (BrokerException e)
        {
            return GroupOffsets.All(offsets, e.Code);
        }
    }

    private async Task<BrokerErrorCode> DeleteAsync(string group)
    {
        ConsumerGroup found = Table.AcquireToDelete(group);
        try
        {
            Task<bool>? deletion = found.Administration.TryDelete(
                () => _writes.DeleteAsync(group, () => StorageFaults.TranslateAsync(() => _store.DeleteGroupAsync(group, CancellationToken.None))),
                out bool existed);
            return deletion is null ? BrokerErrorCode.GroupNotEmpty : await deletion || existed ? BrokerErrorCode.None : BrokerErrorCode.GroupNotFound;
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InconsistentGroupProtocol)
        {
            return await DeleteShareAsync(group);
        }
        finally
        {
            Table.Release(found);
        }
    }

    private async Task<BrokerErrorCode> DeleteShareAsync(string group)
    {
        try
        {
            await Queues().DeleteAsync(group, topic: null, CancellationToken.None);
            return BrokerErrorCode.None;
        }
        catch (BrokerException e) when (e.Code is BrokerErrorCode.GroupNotEmpty or BrokerErrorCode.GroupNotFound)
        {
            return e.Code;
        }
    }

    private ConsumerGroup Reviewed(ConsumerGroup group)
    {
        _reviews?.ReviewIfDue(group);
        return group;
    }

    private T With<T>(string group, T absent, Func<ConsumerGroup, T> use)
    {
        if (Table.Acquire(group) is not { } found)
        {
            return absent;
        }
        try
        {
            return use(found);
        }
        finally
        {
            Table.Release(found);
        }
    }

    private void ThrowIfInvalid(JoinRequest request)
    {
        GroupName.ThrowIfInvalid(request.Group);
        if (request.SessionTimeout < _options.SessionTimeoutMin || request.SessionTimeout > _options.SessionTimeoutMax)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidSessionTimeout,
                $"The session timeout {request.SessionTimeout} is not between {_options.SessionTimeoutMin} and {_options.SessionTimeoutMax}.");
        }
        if (request.RebalanceTimeout <= TimeSpan.Zero || request.RebalanceTimeout.TotalMilliseconds > int.MaxValue)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, "The rebalance timeout must be between 1 ms and 24 days.");
        }
        if (request.InstanceId is { Length: 0 or > GroupName.InstanceIdLengthMax })
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"group.instance.id must have 1 to {GroupName.InstanceIdLengthMax} characters.");
        }
    }
}
