using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Actors;

/// <summary>Takes leases from live processes, like a process that believes they are dead.</summary>
internal static class TakeOver
{
    /// <summary>Ends the session of a lease's holder, then takes the lease for a session that lasts two seconds.</summary>
    /// <returns>The lease and its new holder; null if another process was faster.</returns>
    public static async Task<Lease?> ForceAsync(IMetadataStore metadata, Lease lease, string name, SimRandom random)
    {
        Session session = new(new Guid(random.NextUInt64().ToString("x32", null)), name, new Dictionary<string, string>());
        await metadata.RegisterSessionAsync(session, TimeSpan.FromSeconds(2), CancellationToken.None);

        // The others assign no partitions to a draining process.
        await metadata.SetDrainingAsync(name, draining: true, CancellationToken.None);
        if (lease.Holder is { } holder)
        {
            await metadata.CloseSessionAsync(holder, CancellationToken.None);
        }
        IReadOnlyList<Lease> taken = await metadata.TakeLeasesAsync(
            session.Incarnation, [new HeldLease(lease.Partition, lease.Epoch)], CancellationToken.None);
        return taken.Count == 0 ? null : taken[0];
    }

    /// <summary>Releases a lease, so that any process can take it.</summary>
    public static Task ReleaseAsync(IMetadataStore metadata, Lease lease, Guid taker) =>
        metadata.ReleaseLeasesAsync(taker, [new HeldLease(lease.Partition, lease.Epoch)], successor: null, TimeSpan.Zero, CancellationToken.None);
}
