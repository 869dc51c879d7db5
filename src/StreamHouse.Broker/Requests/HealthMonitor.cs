using StreamHouse.Broker.Async;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Topics;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Requests;

/// <summary>Checks the stores and decides whether the server can still serve its clients.</summary>
/// <param name="ports">The engine's ports.</param>
/// <param name="checkMetadata">Checks the metadata store.</param>
/// <param name="health">The results of earlier writes and checks.</param>
/// <param name="memory">The records that are not in objects yet.</param>
/// <param name="topics">The topics.</param>
/// <param name="agentCheck">Checks the agents. Null if this process leads partitions itself.</param>
/// <param name="findSelf">Returns this process as its cluster knows it, or null.</param>
internal sealed class HealthMonitor(
    BrokerPorts ports, Func<CancellationToken, Task> checkMetadata, StorageHealth health, TailMemory memory, TopicCatalog topics,
    AgentCheck? agentCheck, Func<ClusterNode?> findSelf)
{
    private const string MetadataCheck = "metadata";
    private const string ObjectsCheck = "objectStore";

    /// <summary>If the checks take this long, the other servers are asked meanwhile. A store that hangs leaves no time afterwards.</summary>
    private static readonly TimeSpan AskOthersAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>A write to a log on the own disk hangs if it takes longer.</summary>
    private static readonly TimeSpan WriteMax = TimeSpan.FromSeconds(5);

    private volatile bool _hasReachedAgents;

    public required DamagedObjects Damaged { get; init; }

    /// <summary>Compares this process with the others of its fleet. Null for a unified server.</summary>
    public StoreGuard? Guard { get; init; }

    /// <summary>Whether the server still lacks its first session. It is unavailable then, but the metadata does not fail.</summary>
    public Func<bool> IsJoining { get; init; } = static () => false;

    /// <summary>The log of the local topics. Null in a fleet, which has none.</summary>
    public NodeLog? NodeLog { get; init; }

    /// <summary>Null for a server that has neither a vote, replicas nor copies.</summary>
    public CatchUp? CatchUp { get; init; }

    /// <summary>How long the oldest unfinished write to a log on the own disk has taken so far.</summary>
    public TimeSpan WriteDuration => new[] { NodeLog?.WriteDuration, ports.Replicas?.WriteDuration, ports.MetadataWriteDuration?.Invoke() }.Max() ?? default;

    /// <summary>Checks both stores at the same time. A store without a response when <paramref name="ct"/> is cancelled counts as failing.</summary>
    public async Task<HealthReport> CheckAsync(CancellationToken ct)
    {
        HealthReport report = await CompareAsync(ct);
        NodesReport? nodes = ports.Nodes?.Current;

        // All nodes miss the same objects. So they keep their clients, and serve the other records.
        if (nodes is { LostObjects: > 0 })
        {
            report = Degrade(report, HealthCheck.Copies, $"Objects without a sound copy: {nodes.LostObjects}. See 'streamctl node list'.");
        }
        else if (Damaged.Count is > 0 and int objects)
        {
            report = Degrade(report, HealthCheck.Damage, $"Objects found missing or damaged in the last hour: {objects}. The log names them.");
        }
        return CatchUp?.Explain(nodes) is { } backlog
            ? report with { IsCatchingUp = true, Checks = [.. report.Checks, new(HealthCheck.CatchUp, backlog, null)] }
            : report;
    }

    private static HealthReport Degrade(HealthReport report, string check, string error) => report with
    {
        State = report.State == HealthState.Ready ? HealthState.Degraded : report.State, Checks = [.. report.Checks, new(check, error, null)],
    };

    private async Task<HealthReport> CompareAsync(CancellationToken ct)
    {
        Task<HealthReport> own = CheckOwnAsync(ct);
        if (Guard is null)
        {
            return await own;
        }
        Task<List<Abilities>?>? rivals = await IsSlowAsync(own) ? Guard.Survey.AskRivalsAsync(ct) : null;
        HealthReport report = await own;
        Abilities mine = AbilitiesOf(report);

        // A new API server must show once that it works. Otherwise an upgrade would replace working servers with it.
        if (mine.HasFlag(Abilities.Agents))
        {
            _hasReachedAgents = true;
        }
        if (report.State != HealthState.Unavailable || !_hasReachedAgents || report.Checks.Any(c => c.Name == HealthCheck.Drain))
        {
            return report;
        }
        List<Abilities>? others = await (rivals ?? Guard.Survey.AskRivalsAsync(ct));
        if (others is null || (others.Count == 0 && !mine.HasFlag(Abilities.Agents)))
        {
            // No other server confirms the outage.
            return report;
        }
        return report with { IsBestAvailable = !others.Exists(other => other != mine && other.HasFlag(mine)) };
    }

    private static Abilities AbilitiesOf(HealthReport report) => report.Checks.Where(c => c.Error is not null).Aggregate(
        Abilities.All,
        static (left, failing) => left & ~(failing.Name switch
        {
            MetadataCheck or HealthCheck.Disk => Abilities.Metadata,
            ObjectsCheck => Abilities.Objects,
            HealthCheck.Agents => Abilities.Agents,
            _ => Abilities.None,
        }));

    private static HealthCheck Explain(HealthCheck check, bool hasSteppedAside) => hasSteppedAside && check.Error is { } error
        ? check with { Error = $"{error} Other servers can use the store, so this one has stepped aside." } : check;

    private async Task<bool> IsSlowAsync(Task checks)
    {
        using CancellationTokenSource limit = new(AskOthersAfter, ports.Clock);
        return !await checks.EndsAsync(limit.Token);
    }

    private async Task<HealthReport> CheckOwnAsync(CancellationToken ct)
    {
        bool isJoining = IsJoining();
        Task? metadata = isJoining ? null : checkMetadata(ct);
        Task objects = ports.Objects.CheckAsync(ct);
        Task<string?>? agentFault = agentCheck?.FindFaultAsync(ct);
        if (metadata is not null)
        {
            await RecordAsync(metadata, health.Metadata, ct);
        }
        await RecordAsync(objects, health.Objects, ct);
        HealthCheck[] checks =
        [
            isJoining ? new(MetadataCheck, "This server is starting, and has no session yet.", TimeSpan.Zero)
                : Explain(health.Metadata.Describe(MetadataCheck), Guard is { LacksMetadata: true }),
            Explain(health.Objects.Describe(ObjectsCheck), Guard is { LacksObjects: true }),
        ];
        if (WriteDuration is var waited && waited > WriteMax)
        {
            return new HealthReport(HealthState.Unavailable, [.. checks, new(HealthCheck.Disk, "A write to a log hangs. Check the disk.", waited)]);
        }
        if (agentFault is null)
        {
            return new HealthReport(StateOf(checks[0], checks[1]), checks);
        }
        HealthCheck agents = new(HealthCheck.Agents, await agentFault, null);

        // Only API servers leave their load balancer. A draining agent must stay reachable, because it may still lead partitions.
        if (findSelf() is { IsDraining: true, IsImpaired: false } self)
        {
            string reason = $"This API server is drained or stopping. To undo a drain: streamctl agent drain {self.AgentId} --undo";
            return new HealthReport(HealthState.Unavailable, [.. checks, agents, new HealthCheck(HealthCheck.Drain, reason, null)]);
        }
        return new HealthReport(agents.Error is null ? StateOf(checks[0], checks[1]) : HealthState.Unavailable, [.. checks, agents]);
    }

    private static async Task RecordAsync(Task check, StoreHealth store, CancellationToken ct)
    {
        try
        {
            await check.WaitAsync(ct);
            store.CheckSucceeded();
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            store.CheckFailed("It did not respond to a health check in time.");
        }
        catch (Exception e) when (e is IOException or BrokerException)
        {
            store.CheckFailed(e.Message);
        }
    }

    // Without the object store, local and quorum topics accept records until memory or disk is full. An API server serves only the latter.
    private HealthState StateOf(HealthCheck metadata, HealthCheck objects)
    {
        if (metadata.Error is null && objects.Error is null)
        {
            return HealthState.Ready;
        }
        bool acceptsRecords = agentCheck is not null ? topics.All.Any(t => DurabilityRules.Of(t.Durability).IsReplicated)
            : memory.UntieredBytes < memory.Options.UntieredBytesMax && NodeLog is not { IsExhausted: true }
            && (topics.Count == 0 || topics.All.Any(t => !DurabilityRules.Of(t.Durability).WaitsForUpload));
        return metadata.Error is null && acceptsRecords ? HealthState.Degraded : HealthState.Unavailable;
    }
}
