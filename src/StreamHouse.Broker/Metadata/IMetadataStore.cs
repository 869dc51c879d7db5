namespace StreamHouse.Broker.Metadata;

/// <summary>
/// All metadata of a cluster, as small ports. Each method is one transaction: it happens entirely or not at all. After a
/// <see cref="MetadataUnavailableException"/> the outcome is unknown. Methods can be called concurrently.
/// </summary>
public interface IMetadataStore
    : IClusterStore, ITopicStore, ISessionStore, ILeaseStore, IManifestStore, IMergeStore, IGroupStore, IProducerIdStore, ISettingStore, IUsageStore,
        ITransactionStore, ICompactionStore, IRepairStore, IOwnerStore, IReplicaStore, IHoldStore, IBranchStore, IMirrorStore, IBalanceStore,
        ISplitStore, IQueueStore, IReclaimStore;

/// <summary>The store did not respond in time. The outcome of a change is unknown.</summary>
public sealed class MetadataUnavailableException(string message, Exception? inner = null) : IOException(message, inner);

/// <summary>The cluster's identity and the store's health.</summary>
public interface IClusterStore
{
    /// <summary>Returns the cluster id. A new store takes <paramref name="candidate"/>.</summary>
    /// <returns>The id, and whether this call created it.</returns>
    Task<(Guid ClusterId, bool Created)> GetOrCreateClusterAsync(Guid candidate, CancellationToken ct);

    /// <summary>Writes a small change, to check that the store accepts writes.</summary>
    Task CheckAsync(CancellationToken ct);

    /// <summary>Takes or renews the fleet's maintenance lease. It is free when it has expired or its holder's session has ended.</summary>
    /// <returns>False if another process holds it, or the caller has no session.</returns>
    Task<bool> HoldMaintenanceAsync(Guid incarnation, TimeSpan timeToLive, CancellationToken ct);

    /// <summary>The newest milestone: a number that only grows, starting at 0.</summary>
    Task<long> ReadMilestoneAsync(CancellationToken ct);

    /// <summary>Raises the milestone by one and returns it.</summary>
    Task<long> RaiseMilestoneAsync(CancellationToken ct);

    /// <summary>
    /// Completes with the cause if the store no longer knows what it has written. The process must then exit.
    /// </summary>
    Task<Exception> Failed { get; }
}

/// <summary>Allocates producer ids in blocks, so that one transaction serves many producers.</summary>
public interface IProducerIdStore
{
    /// <summary>Allocates <paramref name="count"/> new ids and returns the first.</summary>
    Task<long> AllocateProducerIdsAsync(int count, CancellationToken ct);
}
