using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>Records which database this is, so that a copy of it can be told from the database that owns the bucket.</summary>
public interface IOwnerStore
{
    /// <summary>Reads the state with one statement. Changes nothing.</summary>
    /// <param name="partition">A partition whose <see cref="OwnerState.EndOffset"/> the caller wants, or null.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>Null if the database has no cluster, or has the schema of an older version.</returns>
    Task<OwnerState?> ReadOwnerAsync(TopicPartition? partition, CancellationToken ct);

    /// <summary>Stores the current timeline. If it is a new one, this begins <see cref="OwnerState.QuietFor"/>.</summary>
    Task StoreTimelineAsync(CancellationToken ct);

    /// <summary>Sets the identity to <see cref="OwnerState.Lost"/>, unless a take-over has reached <paramref name="nextEra"/>.</summary>
    /// <param name="clusterId">The caller's cluster. The database of another cluster does not change.</param>
    /// <param name="nextEra">The first milestone after the caller's era.</param>
    /// <param name="lostChanges">The proof that the database has lost changes. Null if there is none.</param>
    /// <param name="ct">Cancels the call.</param>
    Task MarkLostAsync(Guid clusterId, long nextEra, string? lostChanges, CancellationToken ct);

    /// <summary>Raises the milestone by one for a clean stop, unless a session exists.</summary>
    /// <returns>The new number, or null.</returns>
    Task<long?> RaiseLastMilestoneAsync(CancellationToken ct);

    /// <summary>
    /// Takes or renews the lease of the one process that takes over the bucket. The first holder's id stays as <see cref="OwnerState.TakeOverId"/>.
    /// </summary>
    /// <param name="taker">The process.</param>
    /// <param name="timeToLive">Zero releases the lease.</param>
    /// <param name="force">Takes it from its holder. Only the owner of the data folder may ask for this.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>False if another process holds it.</returns>
    Task<bool> HoldTakeOverAsync(Guid taker, TimeSpan timeToLive, bool force, CancellationToken ct);

    /// <summary>
    /// Completes a take-over. Stores the identity, the timeline and the claimed milestone, and ends all sessions. Raises epochs and ids above those
    /// that the eras in between may have given out.
    /// </summary>
    /// <returns>False if the caller has lost the lease. Then nothing was changed.</returns>
    Task<bool> FinishTakeOverAsync(Guid taker, long milestone, CancellationToken ct);
}

/// <summary>The database has failed over to a standby that may lack commits. Only a repair makes it the owner of the bucket again.</summary>
public sealed class LossyFailoverException(string message) : IOException(message);

/// <summary>What a database knows about itself.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Milestone">The number of the newest milestone.</param>
/// <param name="Identity">The identity of the database that has responded.</param>
/// <param name="StoredIdentity">The identity of the database that owns the bucket. Null until a server of this version has started.</param>
public sealed record OwnerState(Guid ClusterId, long Milestone, string Identity, string? StoredIdentity)
{
    /// <summary>The stored identity after a running server has found that the database does not own the bucket.</summary>
    public const string Lost = "lost";

    /// <summary>Each take-over begins an era. Its first milestone is a multiple of this number.</summary>
    public const long EraLength = 1_000_000_000;

    /// <summary>Whether the two identities name the same database.</summary>
    public bool IsSameDatabase { get; init; }

    /// <summary>The proof that the database has lost changes, as a running server has found it. Null if there is none.</summary>
    public string? LostChanges { get; init; }

    /// <summary>PostgreSQL's timeline, which changes with a failover and with a point-in-time recovery. 0 if the server does not report it.</summary>
    public long Timeline { get; init; }

    /// <summary>The timeline that a server saw last.</summary>
    public long StoredTimeline { get; init; }

    /// <summary>
    /// Time since the timeline changed, or since an upgrade stored the first identity. Either can happen to a copy too. Null once a milestone has
    /// followed.
    /// </summary>
    public TimeSpan? QuietFor { get; init; }

    /// <summary>Whether <see cref="QuietFor"/> is set, and no session is live. A restore then looks like a restart.</summary>
    public bool IsQuietWithoutServers { get; init; }

    /// <summary>Whether the newest milestone says that all servers have stopped.</summary>
    public bool IsStopped { get; init; }

    /// <summary>The id of a take-over that has begun and is not complete. Null if there is none.</summary>
    public Guid? TakeOverId { get; init; }

    /// <summary>Whether a process holds the lease of the take-over.</summary>
    public bool IsTakingOver { get; init; }

    /// <summary>The committed end of the partition that the caller has named. Null if it has no lease row.</summary>
    public long? EndOffset { get; init; }

    /// <summary>The database's clock. Null if an older program has answered.</summary>
    public DateTimeOffset? Now { get; init; }

    /// <summary>Whether replication is not synchronous, and the operator has not accepted that a failover loses changes.</summary>
    public bool DistrustsFailovers { get; init; }

    /// <summary>Whether no server has stored the current timeline yet.</summary>
    public bool HasNewTimeline => Timeline != 0 && Timeline != StoredTimeline;
}
