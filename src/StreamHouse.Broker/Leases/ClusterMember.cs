using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Topics;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Leases;

/// <summary>Makes this process a member of a cluster: renews its session, watches the other processes, and takes the leases assigned to it.</summary>
internal sealed class ClusterMember : IAsyncDisposable
{
    private static readonly TimeSpan LeaderInterval = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan LeadersMax = TimeSpan.FromSeconds(2);

    private readonly BrokerPorts _ports;
    private readonly ClusterMembership _options;
    private readonly Leadership _leadership;
    private readonly ClusterFollower _cluster;
    private readonly ProcessSession _session;
    private readonly LeaseKeeper _leases;
    private readonly PeerKeeper? _peers;
    private readonly Detours? _detours;
    private readonly StoreHealth _objects;
    private readonly TopicGate _topics;
    private readonly BackgroundLoops _loops;
    private readonly ILogger _logger;
    private readonly AsyncSignal _wake;
    private readonly CancellationTokenSource _stopFollowing = new();
    private readonly CancellationTokenSource _stop = new();
    private Task _renewing = Task.CompletedTask;
    private Task _following = Task.CompletedTask;
    private Task _moving = Task.CompletedTask;
    private Task _checking = Task.CompletedTask;
    private TimeSpan _renewalTook;

    /// <param name="ports">The engine's ports.</param>
    /// <param name="options">The process's place in the cluster.</param>
    /// <param name="leadership">Its incarnation.</param>
    /// <param name="cluster">The view of the cluster.</param>
    /// <param name="leases">Its leases.</param>
    /// <param name="bucket">Whether this process can use the object store.</param>
    /// <param name="findAgentFault">Tries the agents. Null if this process is one.</param>
    /// <param name="topics">Orders the changes of the served topics.</param>
    /// <param name="loops">Runs the loops.</param>
    public ClusterMember(
        BrokerPorts ports, ClusterMembership options, ProcessSession session, Leadership leadership, ClusterFollower cluster, LeaseKeeper leases,
        BucketWatch bucket, Func<CancellationToken, Task<string?>>? findAgentFault, TopicGate topics, BackgroundLoops loops)
    {
        (_ports, _options, _leadership, _cluster, _leases, _topics, _loops) = (ports, options, leadership, cluster, leases, topics, loops);
        _objects = bucket.Health;
        _logger = ports.Loggers.CreateLogger<ClusterMember>();
        _session = session;
        _wake = new AsyncSignal(ports.Clock);
        Guard = new StoreGuard(ports, options, _session, leadership, cluster, leases, TryApplyAsync, bucket, findAgentFault, loops.Latch);
        _peers = ports.Peers is { } peers ? new PeerKeeper(peers, ports.Metadata, options, ports.Clock, _wake.Set, _logger) : null;
        if (options.Capacity > 0 && ports.PeerCalls is IRelayedCalls calls)
        {
            calls.Follow(_detours = new Detours(calls, cluster, options.AgentId, ports.Clock, _logger, _stop.Token));
        }
    }

    /// <summary>Makes this process step aside while it lacks a store that others have.</summary>
    public StoreGuard Guard { get; }

    /// <summary>Is called after each look at the cluster.</summary>
    public Action? Scanned { get; init; }

    /// <summary>The agent's permanent number, once started.</summary>
    public int NodeId { get; private set; }

    /// <summary>Reads the topics and their leaders. The process leads nothing yet.</summary>
    public async Task StartAsync(CancellationToken ct)
    {
        NodeId = await _ports.Metadata.NumberAgentAsync(_options.AgentId, ct);
        await _cluster.ReadAsync();
        _leases.Follow();
    }

    /// <summary>Registers the process and takes free leases once, then continues in the background.</summary>
    public async Task JoinAsync(IReadOnlyDictionary<string, string> endpoints, CancellationToken ct)
    {
        await _session.RegisterAsync(endpoints, ct);
        await CreateShardsAsync(ct);
        await FollowAsync(ct);
        _renewing = _loops.RepeatAsync(BackgroundLoop.SessionRenewal, RenewalPause, RenewAsync, _stop.Token);
        _checking = Guard.RunAsync(_loops, _stopFollowing.Token);
        _following = _loops.RunAsync(BackgroundLoop.LeaseScan, FollowUntilStoppedAsync, _stopFollowing.Token);
    }

    /// <summary>See <see cref="ICluster.ReadAsync"/>.</summary>
    public Task<ClusterView?> ReadAsync(bool isFresh) => _cluster.GetAsync(_leases.Applied, ApplyAsync, isFresh);

    /// <summary>Waits until all these partitions have a leader, but at most 2 s. Clients retry anyway.</summary>
    public async Task AwaitLeadersAsync(TopicPartition[] partitions)
    {
        long started = _ports.Clock.GetTimestamp();
        _wake.Set();
        do
        {
            await Task.Delay(LeaderInterval, _ports.Clock);
            if (!await _cluster.TryReadAsync())
            {
                return;
            }
        }
        while (!partitions.All(p => _cluster.View.LeaderOf(p).Node is not null)
            && _ports.Clock.GetElapsedTime(started) < LeadersMax);
    }

    /// <summary>Hands all partitions to other processes. Returns when none is left, or when there is no other process that can take them.</summary>
    public async Task DrainAsync(CancellationToken ct)
    {
        await _ports.Metadata.SetDrainingAsync(_options.AgentId, draining: true, ct);
        await _cluster.ReadAsync();
        await ApplyAsync();
        _wake.Set();
        while (_leases.HoldsMovable)
        {
            await Task.Delay(_options.HandOverTimeout / 20, _ports.Clock, ct);
        }
    }

    /// <summary>Stops taking and moving leases. The session stays alive, so that appended records can still be committed.</summary>
    public async Task StopTakingAsync()
    {
        _stopFollowing.Cancel();
        _wake.Set();
        await _following;
        _peers?.Stop();
        await _moving;
        await _checking;
    }

    /// <summary>Stops the renewals, too.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopTakingAsync();
        _stop.Cancel();
        await _renewing;
        _stopFollowing.Dispose();
        _stop.Dispose();
    }

    // The first process of an agent group creates the shards of its consumer groups.
    private async Task CreateShardsAsync(CancellationToken ct)
    {
        if (_cluster.View.Topics.Values.Any(t => t.IsHidden && t.AgentGroup == _options.AgentGroup))
        {
            return;
        }
        string name = CoordinatorTopic.NameOf(_options.AgentGroup);
        if ((await _ports.Metadata.ListTopicsAsync(ct)).Any(t => t.Name == name && !t.IsHidden))
        {
            name = CoordinatorTopic.SpareNameOf(_options.AgentGroup);
        }
        TopicDescription topic = new(
            new TopicId(_ports.Random.NextGuid()), name, GroupShards.Count, Durability.Object, TopicConfig.OfAgentGroup(_options.AgentGroup),
            _ports.Clock.GetUtcNow());
        try
        {
            await _ports.Metadata.CreateTopicAsync(topic, ct);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.TopicAlreadyExists)
        {
            // Another process was faster.
        }
    }

    private Task ApplyAsync() => _topics.ExclusivelyAsync(() =>
    {
        _leases.Follow();
        return Task.CompletedTask;
    });

    private Task TryApplyAsync() => _loops.RunAsync(BackgroundLoop.LeaseScan, _ => ApplyAsync(), _stopFollowing.Token);

    // A renewal can hang until long after an outage for all has ended. The next one must not wait, or the others end the session first.
    private TimeSpan RenewalPause() => _renewalTook > _options.RenewInterval ? TimeSpan.Zero : _options.RenewInterval;

    private async Task RenewAsync(CancellationToken ct)
    {
        long began = _ports.Clock.GetTimestamp();
        try
        {
            SessionReport report = new(_objects.SinceLastWrite, _peers?.FindUnreachable() ?? []) { Fault = _objects.RecentError };
            foreach (Guid unreachable in report.Unreachable)
            {
                _detours?.NoteSilence(unreachable);
            }
            await _session.RenewAsync(report, _leases, ct);
        }
        catch (Exception e) when (e is SupersededException or ClusterOccupiedException)
        {
            _loops.Latch.Fail(e);
        }
        finally
        {
            _renewalTook = _ports.Clock.GetElapsedTime(began);
        }
    }

    private async Task FollowUntilStoppedAsync(CancellationToken ct)
    {
        PollGate polls = new(_ports.ReadChangeMark);
        while (!ct.IsCancellationRequested)
        {
            TimeSpan interval = _leases.Interval;
            bool isWoken = await _wake.WaitAsync(interval * (0.75 + (_ports.Random.NextDouble() / 2)));
            ct.ThrowIfCancellationRequested();
            await (isWoken || interval < _options.ScanInterval ? ReadAsync(ct) : polls.RunAsync(ReadAsync, ct));
            await ApplyViewAsync(ct);
            Scanned?.Invoke();
            if (_moving.IsCompleted)
            {
                _moving = _loops.RunAsync(BackgroundLoop.HandOver, MoveAsync, _stopFollowing.Token);
            }
        }
    }

    private async Task FollowAsync(CancellationToken ct)
    {
        await ReadAsync(ct);
        await ApplyViewAsync(ct);
    }

    private async Task ReadAsync(CancellationToken ct)
    {
        ClusterChanges changes = await _cluster.ReadAsync();
        Guid me = _leadership.Incarnation;
        ClusterView before = _cluster.View;
        if (changes.HasExpiredSessions && await _ports.Metadata.EndExpiredSessionsAsync(me, _options.SessionTimeToLive, ct) > 0)
        {
            await _cluster.ReadAsync();
            foreach (ClusterNode ended in before.Nodes.Where(node => _cluster.View.Nodes.All(n => n.AgentId != node.AgentId)))
            {
                Log.ExpiredEnded(_logger, ended.Describe());
            }
        }
    }

    private async Task ApplyViewAsync(CancellationToken ct)
    {
        _peers?.Follow(_cluster.View, _leadership.Incarnation);
        await _topics.ExclusivelyAsync(() => _leases.TakeAsync(ct));
    }

    private async Task MoveAsync(CancellationToken ct)
    {
        while (await _leases.HandOverAsync(!Guard.CannotWrite, ct))
        {
            // More partitions than can move at once.
        }
    }
}
