using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Coordinates consumer groups in a cluster. Each group belongs to a shard, and each shard is a partition of a hidden topic. So shards are assigned,
/// led, handed over and taken over like all partitions. The leader of a shard coordinates its groups, and refuses requests for other groups.
/// </summary>
internal sealed class GroupShards : IGroupCoordinator, IAsyncDisposable
{
    /// <summary>Number of shards in each agent group. It must never change, because it decides which shard a group belongs to.</summary>
    public const int Count = CoordinatorTopic.Shards;

    // Shorter than the timeouts of the clients' requests.
    private static readonly TimeSpan InheritanceWaitMax = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly LedShard?[] _led = new LedShard?[Count];

    // For each shard that the agent's last process led: completes when a running process leads it.
    private readonly TaskCompletionSource?[] _inherited = new TaskCompletionSource?[Count];
    private readonly RunningTasks _stopping = new();
    private readonly IGroupStore _store;
    private readonly Func<CoordinatorLease, GroupCoordinator> _coordinate;
    private readonly TopicCatalog _hidden;
    private readonly LedPartitions _partitions;
    private readonly ClusterFollower _cluster;
    private readonly Leadership _leadership;
    private readonly BackgroundLoops _loops;
    private readonly TimeProvider _clock;
    private readonly string _agent;
    private readonly string _topic;
    private readonly string _spareTopic;
    private bool _stopped;

    /// <param name="store">Stores the groups of all shards.</param>
    /// <param name="coordinate">Creates the coordinator of a shard.</param>
    /// <param name="hidden">The hidden topics.</param>
    /// <param name="partitions">The partitions that this process leads.</param>
    /// <param name="cluster">Knows who leads the other shards.</param>
    /// <param name="options">The process's place in the cluster.</param>
    /// <param name="leadership">The process's incarnation.</param>
    /// <param name="loops">Runs background work.</param>
    /// <param name="metrics">Metrics.</param>
    /// <param name="clock">Limits the wait for a shard.</param>
    public GroupShards(
        IGroupStore store, Func<CoordinatorLease, GroupCoordinator> coordinate, TopicCatalog hidden, LedPartitions partitions, ClusterFollower cluster,
        ClusterMembership options, Leadership leadership, BackgroundLoops loops, BrokerMetrics metrics, TimeProvider clock)
    {
        (_store, _coordinate, _hidden, _partitions, _cluster, _leadership, _loops) = (store, coordinate, hidden, partitions, cluster, leadership, loops);
        (_clock, _agent) = (clock, options.AgentId);
        _topic = CoordinatorTopic.NameOf(options.AgentGroup);
        _spareTopic = CoordinatorTopic.SpareNameOf(options.AgentGroup);
        metrics.ObserveGroups(state => Led.Sum(led => led.Coordinator.Table.CountIn(state)));
        metrics.Observe(BrokerGauge.GroupMembers, () => Led.Sum(led => led.Coordinator.Table.MemberCount));
    }

    /// <summary>The processes that coordinate groups now. Contains null if a shard has no coordinator.</summary>
    public IReadOnlyList<ClusterNode?> Coordinators => FindTopic() is { } topic
        ? [.. Enumerable.Range(0, Count).Select(i => _cluster.View.LeaderOf(new TopicPartition(topic.Id, i)).Node).Distinct()]
        : [];

    private IEnumerable<LedShard> Led => _led.OfType<LedShard>();

    /// <summary>The number of the shard that a group belongs to.</summary>
    public static int NumberOf(string group) => (int)(StableHash.Of(group) % Count);

    /// <summary>Coordinates the shards that this process leads now, and no others.</summary>
    public void Follow()
    {
        lock (_lock)
        {
            if (_stopped || FindTopic() is not { } topic)
            {
                return;
            }
            for (int i = 0; i < Count; i++)
            {
                PartitionWriter? partition = _partitions.Find(new TopicPartition(topic.Id, i)) is { IsOpen: true } open ? open : null;
                ref LedShard? led = ref _led[i];
                if (led is { IsMoving: true } || led?.Partition == partition)
                {
                    continue;
                }
                if (led is not null)
                {
                    _stopping.Add(led.StopAsync(BrokerErrorCode.NotLeader));
                }
                led = partition is null ? null : Lead(partition);
            }
            NoteInherited(topic);
        }
    }

    /// <summary>
    /// Stops coordinating the shards among some partitions, so that they can be handed over. Returns when all accepted writes have ended. Requests
    /// wait until <see cref="EndMove"/>.
    /// </summary>
    public async Task BeginMoveAsync(IReadOnlyCollection<PartitionWriter> partitions)
    {
        List<Task> stopping = [];
        lock (_lock)
        {
            if (!_stopped)
            {
                stopping.AddRange(Led.Where(led => partitions.Contains(led.Partition)).Select(led => led.BeginMoveAsync()));
            }
        }
        foreach (Task task in stopping)
        {
            await task;
        }
    }

    /// <summary>Ends a hand-over. Clients then look for the new coordinator. Shards that have not moved are coordinated here again.</summary>
    public void EndMove(IReadOnlyCollection<PartitionWriter> partitions)
    {
        lock (_lock)
        {
            foreach (LedShard moved in Led.Where(led => led.IsMoving && partitions.Contains(led.Partition)).ToList())
            {
                _led[moved.Partition.Partition.Partition] = null;
                moved.EndMove();
            }
        }
        Follow();
    }

    /// <summary>Fails all waiting calls. Members continue with the next coordinators.</summary>
    public async ValueTask DisposeAsync()
    {
        List<LedShard> stopping;
        lock (_lock)
        {
            _stopped = true;
            stopping = [.. Led];
        }
        foreach (LedShard led in stopping)
        {
            await led.DisposeAsync();
        }
        await _stopping.WaitAsync();
    }

    /// <inheritdoc/>
    public Task<JoinResult> JoinAsync(JoinRequest request, CancellationToken ct) => RunAsync(
        request.Group, coordinator => coordinator.JoinAsync(request, ct),
        error => new JoinResult { Error = error, Message = Explain(request.Group, error), MemberId = request.MemberId }, waits: false);

    /// <inheritdoc/>
    public Task<SyncResult> SyncAsync(SyncRequest request, CancellationToken ct) => RunAsync(
        request.Group, coordinator => coordinator.SyncAsync(request, ct),
        error => new SyncResult { Error = error, Message = Explain(request.Group, error) }, waits: false);

    /// <inheritdoc/>
    public async ValueTask<BrokerErrorCode> HeartbeatAsync(string group, MemberIdentity member, CancellationToken ct) => await RunAsync(
        group, async coordinator => await coordinator.HeartbeatAsync(group, member, ct),
        // As in Kafka, heartbeats succeed while the group is being loaded. The session timeouts restart afterwards.
        error => error == BrokerErrorCode.Overloaded ? BrokerErrorCode.None : error, waits: false);

    /// <inheritdoc/>
    public Task<bool> NextRebalanceAsync(string group) =>
        Volatile.Read(ref _led[NumberOf(group)]) is { IsLoaded: true } led ? led.Coordinator.NextRebalanceAsync(group) : Task.FromResult(false);

    /// <inheritdoc/>
    public Task<MemberHeartbeatResult> MemberHeartbeatAsync(MemberHeartbeat request, CancellationToken ct) => RunAsync(
        request.Group, coordinator => coordinator.MemberHeartbeatAsync(request, ct),
        error => MemberHeartbeatResult.Refused(error, Explain(request.Group, error)));

    /// <inheritdoc/>
    public Task<MemberHeartbeatResult> ShareHeartbeatAsync(MemberHeartbeat request, CancellationToken ct) => RunAsync(
        request.Group, coordinator => coordinator.ShareHeartbeatAsync(request, ct),
        error => MemberHeartbeatResult.Refused(error, Explain(request.Group, error)));

    /// <inheritdoc/>
    public Task<BrokerErrorCode> CheckEpochAsync(string group, MemberIdentity member, CancellationToken ct) =>
        RunAsync(group, coordinator => coordinator.CheckEpochAsync(group, member, ct), error => error);

    /// <inheritdoc/>
    public async ValueTask<LeaveResult> LeaveAsync(string group, IReadOnlyList<LeavingMember> members, CancellationToken ct) => await RunAsync(
        group, async coordinator => await coordinator.LeaveAsync(group, members, ct),
        error => new LeaveResult(error, GroupOffsets.All(members.Count, error)));

    /// <inheritdoc/>
    public Task<IReadOnlyList<BrokerErrorCode>> CommitOffsetsAsync(
        string group, MemberIdentity? member, IReadOnlyList<OffsetCommit> offsets, CancellationToken ct) => RunAsync(
        group, coordinator => coordinator.CommitOffsetsAsync(group, member, offsets, ct), error => GroupOffsets.All(offsets.Count, error));

    /// <inheritdoc/>
    public Task<IReadOnlyList<BrokerErrorCode>> StageOffsetsAsync(
        string group, MemberIdentity? member, IReadOnlyList<OffsetCommit> offsets, StagingTransaction transaction, CancellationToken ct) => RunAsync(
        group, coordinator => coordinator.StageOffsetsAsync(group, member, offsets, transaction, ct),
        error => GroupOffsets.All(offsets.Count, error));

    /// <inheritdoc/>
    public Task<BrokerErrorCode> SwapOffsetsAsync(string group, IReadOnlyList<OffsetSwap> swaps, CancellationToken ct) =>
        RunAsync(group, coordinator => coordinator.SwapOffsetsAsync(group, swaps, ct), error => error);

    /// <inheritdoc/>
    public Task<IReadOnlyList<GroupOffset>> FetchOffsetsAsync(string group, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken ct) =>
        RunAsync(group, coordinator => coordinator.FetchOffsetsAsync(group, partitions, ct));

    /// <inheritdoc/>
    public Task<IReadOnlyList<BrokerErrorCode>> DeleteOffsetsAsync(string group, IReadOnlyList<TopicPartition> partitions, CancellationToken ct) =>
        RunAsync(group, coordinator => coordinator.DeleteOffsetsAsync(group, partitions, ct));

    /// <inheritdoc/>
    public Task<GroupDescription> DescribeAsync(string group, CancellationToken ct) =>
        RunAsync(group, coordinator => coordinator.DescribeAsync(group, ct));

    /// <inheritdoc/>
    public async Task<IReadOnlyList<GroupListing>> ListAsync(GroupFilter filter, CancellationToken ct)
    {
        List<LedShard> led = [.. Led.Where(l => l.Partition.IsOpen)];
        if (led.Exists(l => !l.IsLoaded))
        {
            throw new BrokerException(BrokerErrorCode.Overloaded, "The server is loading consumer groups that it has taken over. Try again soon.");
        }
        ILookup<int, StoredGroup> stored = (await StorageFaults.TranslateAsync(() => _store.ListGroupsAsync(ct))).ToLookup(g => NumberOf(g.Group));
        return
        [
            .. led.SelectMany(l => l.Coordinator.List(stored[l.Partition.Partition.Partition])).Where(filter.Allows)
                .OrderBy(g => g.Group, StringComparer.Ordinal),
        ];
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<BrokerErrorCode>> DeleteGroupsAsync(IReadOnlyList<string> groups, CancellationToken ct)
    {
        BrokerErrorCode[] outcomes = new BrokerErrorCode[groups.Count];
        for (int i = 0; i < outcomes.Length; i++)
        {
            string group = groups[i];
            outcomes[i] = await RunAsync(group, async coordinator => (await coordinator.DeleteGroupsAsync([group], ct))[0], error => error);
        }
        return outcomes;
    }

    /// <inheritdoc/>
    public TopicPartition? ShardOf(string group) =>
        FindTopic() is { } topic ? new TopicPartition(topic.Id, NumberOf(group)) : null;

    private TopicDescription? FindTopic() => _hidden.Find(_topic) ?? _hidden.Find(_spareTopic);

    /// <inheritdoc/>
    public string Explain(string group, BrokerErrorCode error) => error switch
    {
        BrokerErrorCode.NotLeader when ShardOf(group) is { } shard && _cluster.View.LeaderOf(shard).Node is { } node
            && node.Incarnation != _leadership.Incarnation =>
            $"Another server coordinates group '{GroupName.Shorten(group)}': {node.Describe()}. Send the request there.",
        BrokerErrorCode.NotLeader => $"Group '{GroupName.Shorten(group)}' is moving to another server. Try again soon.",
        BrokerErrorCode.Overloaded => "The server is loading the group, or has too many requests. Try again soon.",
        _ => GroupErrors.MessageOf(error),
    };

    private LedShard Lead(PartitionWriter partition) =>
        new(partition, _coordinate(new CoordinatorLease(partition.Partition, partition.Epoch, partition.Holder)), _loops);

    private Task<T> RunAsync<T>(string group, Func<GroupCoordinator, Task<T>> run) =>
        RunAsync(group, run, error => throw this.Refuse(group, error));

    // Starts the request synchronously if the group is coordinated here, so that calls keep their order. Requests that use buffers of the caller must
    // not wait for the groups to load (waits: false).
    private async Task<T> RunAsync<T>(string group, Func<GroupCoordinator, Task<T>> run, Func<BrokerErrorCode, T> refuse, bool waits = true)
    {
        LedShard? led = Volatile.Read(ref _led[NumberOf(group)]);
        if (led is { IsMoving: true })
        {
            await led.Moved;
            return refuse(BrokerErrorCode.NotLeader);
        }
        if (led is null && Volatile.Read(ref _inherited[NumberOf(group)]) is { } inherited)
        {
            return refuse(await AwaitHeirAsync(group, inherited.Task));
        }
        if (led is null || !led.Partition.IsOpen)
        {
            return refuse(IsComing(group) ? BrokerErrorCode.Overloaded : BrokerErrorCode.NotLeader);
        }
        try
        {
            return waits || led.IsLoaded ? await led.RunAsync(run, () => refuse(BrokerErrorCode.Overloaded)) : refuse(BrokerErrorCode.Overloaded);
        }
        finally
        {
            if (led.IsMoving)
            {
                // If clients looked for the new coordinator before it has the lease, they would only find this process again.
                await led.Moved;
            }
        }
    }

    private void NoteInherited(TopicDescription topic)
    {
        for (int i = 0; i < Count; i++)
        {
            ClusterNode? leader = _cluster.View.LeaderOf(new TopicPartition(topic.Id, i)).Node;
            if (_led[i] is null && leader?.AgentId == _agent && leader.Incarnation != _leadership.Incarnation)
            {
                _inherited[i] ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            }
            else if (_led[i] is not null || (leader is not null && leader.AgentId != _agent))
            {
                _inherited[i]?.SetResult();
                _inherited[i] = null;
            }
        }
    }

    // After a crash, the metadata still sends clients to this address, and the port opens before this process has its leases. A client that is
    // sent away forgets its coordinator. If it is about to rejoin, it can then give up its partitions without its last commit.
    // The request itself does not run, because the wait loses its order. Its client repeats it here.
    private async Task<BrokerErrorCode> AwaitHeirAsync(string group, Task inherited)
    {
        using CancellationTokenSource late = new(InheritanceWaitMax, _clock);
        await inherited.EndsAsync(late.Token);
        return Volatile.Read(ref _led[NumberOf(group)]) is null ? BrokerErrorCode.NotLeader : BrokerErrorCode.Overloaded;
    }

    // Clients may arrive before this process has taken the lease that is reserved for it.
    private bool IsComing(string group) =>
        ShardOf(group) is { } shard && _cluster.View.FindLease(shard) is { Holder: null, Successor: { } next } && next == _leadership.Incarnation;
}
