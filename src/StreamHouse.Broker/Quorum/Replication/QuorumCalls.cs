using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>The calls of this server's replicas to the metadata and to the other servers. Many replicas share one call. Thread-safe.</summary>
internal sealed class QuorumCalls
{
    private readonly BrokerPorts _ports;
    private readonly ClusterFollower _cluster;
    private readonly Leadership _leadership;
    private readonly Func<CancellationToken, Task> _checkDatabase;
    private readonly Func<IReadOnlyList<Lease>, CancellationToken, Task> _checkTaken;
    private readonly CancellationToken _stopping;
    private readonly SharedCalls<LeaderClaim, Lease?> _takes;
    private readonly SharedCalls<ReplicaChange, bool> _changes;
    private readonly SharedCalls<HeldLease, bool> _releases;
    private (long At, ClusterView View) _takeStart;

    /// <param name="checkDatabase">Throws if the database is no longer the one that this server started on.</param>
    /// <param name="checkTaken">Throws if leases show that the database has lost commits.</param>
    public QuorumCalls(
        BrokerPorts ports, ClusterFollower cluster, Leadership leadership, Func<CancellationToken, Task> checkDatabase,
        Func<IReadOnlyList<Lease>, CancellationToken, Task> checkTaken, CancellationToken stopping)
    {
        (_ports, _cluster, _leadership, _stopping) = (ports, cluster, leadership, stopping);
        (_checkDatabase, _checkTaken) = (checkDatabase, checkTaken);
        _takes = new(TakeAllAsync) { Prepare = PrepareTakeAsync };
        (_changes, _releases, News) = (new(ChangeAllAsync), new(ReleaseAllAsync), new(ports.Clock));
    }

    /// <summary>Set when all servers should read the cluster.</summary>
    public AsyncSignal News { get; }

    /// <summary>Whether only the creator of partitions announces their first leaders. Otherwise each leader would call each server.</summary>
    public static bool IsLarge(ClusterView view) => view.Nodes.Count > 8;

    /// <summary>Lets the servers learn of a writer that has opened here.</summary>
    /// <param name="isFirst">Whether its group has had no leader before.</param>
    public void NoteOpened(bool isFirst)
    {
        if (isFirst && IsLarge(_cluster.View))
        {
            _ = _cluster.TryReadAsync();
            return;
        }
        News.Set();
    }

    /// <summary>Takes a lease with a new epoch. Null if the row refuses the claim.</summary>
    public Task<Lease?> TakeAsync(LeaderClaim claim) => _takes.AddAsync(claim);

    /// <summary>Stores replicas. The view then has the row, whether the change took effect or not.</summary>
    public Task ChangeAsync(ReplicaChange change) => _changes.AddAsync(change);

    public Task ReleaseAsync(HeldLease lease) => _releases.AddAsync(lease);

    // The groups of a dead node elect their leaders at almost the same time. Their claims gather during this check, and then share one commit.
    private Task PrepareTakeAsync()
    {
        _takeStart = (_ports.Clock.GetTimestamp(), _cluster.View);
        return _checkDatabase(_stopping);
    }

    private async Task<IReadOnlyList<Lease?>> TakeAllAsync(IReadOnlyList<LeaderClaim> claims)
    {
        (long began, ClusterView before) = _takeStart;
        Guid me = _leadership.Incarnation;
        IReadOnlyList<Lease> taken = await _ports.Metadata.TakeQuorumLeasesAsync(me, claims, _stopping);
        await _checkTaken(taken, _stopping);
        _ports.Metrics.LeasesTaken(taken.Count);
        _ports.Metrics.LeasesOpened(_ports.Clock.GetElapsedTime(began), taken.Count(lease => HasFailed(before, lease, me)));
        Dictionary<long, Lease> byGroup = taken.ToDictionary(lease => lease.GroupId);
        return [.. claims.Select(claim => byGroup.GetValueOrDefault(claim.Group))];
    }

    private bool HasFailed(ClusterView before, Lease lease, Guid me) =>
        before.FindLease(lease.Partition)?.Holder is { } last && last != me
        && (before.Find(last) is not { } node || _ports.Replicas!.StateOf(node.Session.Holder) == Replicas.PeerState.Down);

    private async Task<IReadOnlyList<bool>> ChangeAllAsync(IReadOnlyList<ReplicaChange> changes)
    {
        IReadOnlyList<bool> results = await _ports.Metadata.ChangeReplicasAsync(changes, _stopping);
        await _cluster.ReadAsync();
        return results;
    }

    private async Task<IReadOnlyList<bool>> ReleaseAllAsync(IReadOnlyList<HeldLease> leases)
    {
        await _ports.Metadata.ReleaseLeasesAsync(_leadership.Incarnation, leases, successor: null, TimeSpan.Zero, _stopping);
        await _cluster.ReadAsync();
        return new bool[leases.Count];
    }
}
