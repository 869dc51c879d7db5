using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Broker.Recovery.Ownership;

/// <summary>
/// Decides whether a database owns its bucket. It does if its identity is the stored one, and the bucket has no later milestone.
/// See docs/internals/decisions/0003.
/// </summary>
public static class BucketOwnership
{
    /// <summary>What an operator can do about a database that does not own its bucket.</summary>
    internal const string Choices =
        "A failover to a synchronous standby needs no setting. "
        + "After pg_upgrade, or with a dump that was made after all servers had stopped, set Broker:DatabaseMoved for one start. "
        + "After another failover or a restore, set Broker:AcceptOldMetadata for one start; "
        + "records that the bucket cannot give back are then lost. "
        + "A copy cannot run beside the live fleet with any setting: give it a copy of the bucket too.";

    /// <summary>Compares a database with a bucket. Writes to neither.</summary>
    /// <exception cref="IOException">A store did not respond.</exception>
    public static async Task<OwnershipReport> InspectAsync(IOwnerStore metadata, IObjectStore objects, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(metadata);
        ArgumentNullException.ThrowIfNull(objects);
        if (await metadata.ReadOwnerAsync(null, ct) is not { } state)
        {
            return new OwnershipReport(
                OwnerStanding.NoCluster, "The database names no owner yet: it is new, or of an older version. The next start records it.");
        }
        MilestoneObjects milestones = new(state.ClusterId, objects, NullLogger.Instance);
        OwnerFindings found = await OwnerFindings.ReadAsync(metadata, milestones, ct);
        if (found.Standing == OwnerStanding.Owner)
        {
            return new OwnershipReport(found.Standing, found.Reason);
        }
        return found.Newest is { } newest && (await milestones.ReadAsync(newest.Number, ct)).Claim is { } claim && found.HasMade(claim)
            ? new OwnershipReport(found.Standing, "This database has begun to take over the bucket. A start continues that.") { IsClaimed = true }
            : new OwnershipReport(found.Standing, $"{found.Reason} {Choices}") { HasLostChanges = found.HasLostChanges };
    }
}

/// <summary>Whether a database owns a bucket.</summary>
/// <param name="Standing">The result.</param>
/// <param name="Explanation">The reason, and what the operator can do.</param>
public sealed record OwnershipReport(OwnerStanding Standing, string Explanation)
{
    /// <summary>Whether a server starts without a take-over.</summary>
    public bool MayStart => Standing is OwnerStanding.Owner or OwnerStanding.NoCluster;

    /// <summary>Whether the database has begun a take-over. A start continues it without a setting.</summary>
    public bool IsClaimed { get; init; }

    /// <summary>Whether there is proof that the database lacks changes.</summary>
    public bool HasLostChanges { get; init; }

    /// <summary>Whether a start with these settings tries a take-over, if the database is not the owner.</summary>
    public bool MayTakeOver(BrokerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return IsClaimed || options.AcceptOldMetadata || (options.DatabaseMoved && !HasLostChanges);
    }
}

/// <summary>How a database relates to a bucket.</summary>
public enum OwnerStanding
{
    /// <summary>It owns the bucket.</summary>
    Owner,

    /// <summary>It is empty, or has the schema of a version that recorded no owner.</summary>
    NoCluster,

    /// <summary>It has another identity than the owner: it was restored from a dump, or upgraded.</summary>
    OtherDatabase,

    /// <summary>The bucket has a later milestone, or an asynchronous standby was promoted while no server ran.</summary>
    OldMetadata,

    /// <summary>A running server has found that it does not own the bucket.</summary>
    Lost,
}
