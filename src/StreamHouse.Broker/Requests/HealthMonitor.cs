using StreamHouse.Broker.Health;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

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
    /// <summary>Checks both stores at the same time. A store without a response when <paramref name="ct"/> is cancelled counts as failing.</summary>
    public async Task<HealthReport> CheckAsync(CancellationToken ct)
    {
        Task metadata = checkMetadata(ct);
        Task objects = ports.Objects.CheckAsync(ct);
        Task<string?>? agentFault = agentCheck?.FindFaultAsync(ct);
        await RecordAsync(metadata, health.Metadata, ct);
        await RecordAsync(objects, health.Objects, ct);
        HealthCheck[] checks = [health.Metadata.Describe("metadata"), health.Objects.Describe("objectStore")];
        if (agentFault is null)
        {
            return new HealthReport(StateOf(checks[0], checks[1]), checks);
        }
        HealthCheck agents = new(HealthCheck.Agents, await agentFault, null);

        // Only API servers leave their load balancer. A draining agent must stay reachable, because it may still lead partitions.
        if (findSelf() is { IsDraining: true } self)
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

    // Without the object store, topics with durability=local accept records until the memory is full. An API server serves no such topics.
    private HealthState StateOf(HealthCheck metadata, HealthCheck objects)
    {
        if (metadata.Error is null && objects.Error is null)
        {
            return HealthState.Ready;
        }
        bool acceptsRecords = agentCheck is null && memory.UntieredBytes < memory.Options.UntieredBytesMax
            && (topics.Count == 0 || topics.All.Any(t => t.Durability == Durability.Local));
        return metadata.Error is null && acceptsRecords ? HealthState.Degraded : HealthState.Unavailable;
    }
}
