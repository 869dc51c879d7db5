using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Broker.Lifecycle;

/// <summary>
/// Chooses the one process of a fleet that prunes the manifest, collects objects and stores milestones. The lease only saves work.
/// A former holder and its successor can safely do this work at the same time.
/// </summary>
internal sealed class MaintenanceLease(IClusterStore store, Leadership leadership, StoreHealth objects, LifecycleOptions options, ILogger logger)
{
    private int _isHeld;
    private int _wasLost;

    /// <summary>Whether this process held the lease at its last attempt.</summary>
    public bool IsHeld => Volatile.Read(ref _isHeld) == 1;

    /// <summary>Returns true if another process has held the lease since the last call.</summary>
    public bool TakeLoss() => Interlocked.Exchange(ref _wasLost, 0) == 1;

    /// <summary>Takes or renews the lease.</summary>
    /// <returns>True if this process holds it.</returns>
    public async Task<bool> TryHoldAsync(CancellationToken ct)
    {
        // Pruning and milestones both renew the lease, so it outlasts a long collection.
        TimeSpan renewal = options.RetentionInterval < options.MilestoneInterval ? options.RetentionInterval : options.MilestoneInterval;

        // A process that cannot write objects lets its lease expire at once, so that any other can take it.
        // Until one does, this process keeps collecting, because only deleting frees a full store.
        bool isHeld = await store.HoldMaintenanceAsync(leadership.Incarnation, objects.AnyFault is null ? 4 * renewal : TimeSpan.Zero, ct);
        if (Interlocked.Exchange(ref _isHeld, isHeld ? 1 : 0) == 0 && isHeld)
        {
            Log.MaintenanceTaken(logger);
        }
        if (!isHeld)
        {
            Volatile.Write(ref _wasLost, 1);
        }
        return isHeld;
    }
}
