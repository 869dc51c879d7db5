using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Storage.Migrating;

/// <summary>
/// Copies a unified server into the database and the bucket of a new fleet. It claims the fleet's database, closes the server's, and copies the
/// objects. One transaction then copies the rows and opens the fleet's database. A second run continues after any step.
/// See docs/internals/decisions/0017.
/// </summary>
public static class FleetMigration
{
    /// <summary>Runs or continues a migration.</summary>
    /// <exception cref="MigrationRefusedException">A check failed.</exception>
    /// <exception cref="IOException">A store did not respond.</exception>
    public static async Task<MigrationReport> RunAsync(
        UnifiedSource source, MigrationRequest options, Action<MigrationProgress> report, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(options);
        using MigrationDatabase fleet = MigrationDatabase.OpenPostgres(options.Database);
        MigrationReport total = source.Describe();
        MigrationMark? left = source.ReadMark();
        MigrationMark mark = fleet.Read(session => left?.ReadPartner(session) ?? Propose(session, total.ClusterId));
        if (mark.State == MigrationState.Arrived)
        {
            return total with { ObjectsFound = total.Objects, WasComplete = true };
        }
        ThrowUnlessArriving(mark);
        await source.CheckDrainedAsync(options.NodeLog, total.ClusterId, ct);
        IObjectStore objects = OpenObjects(source, options);
        using var closing = (IDisposable)objects;
        using IBucket bucket = Open(options.Bucket);
        await source.CheckObjectsAsync(objects, total.ClusterId, ct);
        await ThrowIfMissingAsync(bucket, options.Bucket.Variable, ct);
        bool isClaimed = await CheckBucketAsync(bucket, mark, options, ct);
        if (options.IsDryRun)
        {
            return total with { ObjectsFound = await new ObjectCopy(objects, bucket, isDryRun: true).RunAsync(source.Metadata, total, report, ct) };
        }

        // Write to both of the fleet's stores first. That reveals missing permissions while the unified server can still start.
        if (left is null)
        {
            fleet.Write(session => Claim(session, mark));
        }
        if (!isClaimed)
        {
            await bucket.PutAsync(ClaimKey(mark), ["""{"version":1}"""u8.ToArray()], ct);
        }
        await ThrowIfUnfitAsync(bucket, mark.ClusterId, ct);
        source.Metadata.Write(session =>
        {
            (mark with { State = MigrationState.Left }).Write(session);
            UnifiedSource.ThrowIfServed(session);
        });
        long found = await new ObjectCopy(objects, bucket, isDryRun: false).RunAsync(source.Metadata, total, report, ct);
        fleet.Write(target =>
        {
            ThrowUnlessArriving(mark.ReadPartner(target));
            (mark with { State = MigrationState.Arrived }).Write(target);
            source.Metadata.Read(session => TableCopy.Run(session, target, rows => report(new(total, total.Objects, total.Bytes, rows)), ct));
            ForgetUnifiedServer(target);
            OwnerSql.ReplaceIdentity(target);
        });
        return total with { ObjectsFound = found };
    }

    // A database is free if no server has started on it, or if it only holds an abandoned copy of this cluster.
    private static MigrationMark Propose(SqlSession fleet, Guid cluster)
    {
        MigrationMark? earlier = MigrationMark.Read(fleet);
        bool isFree = earlier is null
            ? !MetadataTable.Exists(fleet, "cluster") || fleet.Scalar("SELECT 1 FROM cluster") is null
            : earlier.ClusterId == cluster && earlier.State is MigrationState.Arriving or MigrationState.Returned;
        return isFree
            ? new MigrationMark(MigrationState.Arriving, cluster, Guid.NewGuid(), earlier?.Claim ?? Guid.NewGuid(), fleet.Dialect.Source)
            : throw DatabaseInUse(fleet);
    }

    private static void Claim(SqlSession fleet, MigrationMark mark)
    {
        // Check again, now that other migrations wait.
        Propose(fleet, mark.ClusterId);
        bool isAbandoned = MigrationMark.Read(fleet) is not null;
        if (isAbandoned)
        {
            MigrationMark.Remove(fleet);
        }
        Migrations.Apply(fleet);
        mark.Write(fleet);

        // A starting server may have created its cluster before the mark locked the tables.
        if (!isAbandoned && fleet.Scalar("SELECT 1 FROM cluster") is not null)
        {
            throw DatabaseInUse(fleet);
        }
    }

    // The store's own message advises to start a server, which would create a new cluster in the fleet's database.
    private static async Task ThrowIfMissingAsync(IBucket bucket, string variable, CancellationToken ct)
    {
        try
        {
            await bucket.ListAsync("", null, 1, ct);
            await bucket.CheckKindAsync(ct);
        }
        catch (ObjectStoreException e) when (e.Obstacle == ObjectStoreObstacle.NoBucket)
        {
            throw new MigrationRefusedException(
                $"The {bucket.Location} does not exist.",
                $"Create it with your provider's tools, or correct {variable}. Do not start a server of the fleet yet.");
        }
    }

    // The fleet's servers would refuse such a bucket, but only after the unified server was closed.
    private static async Task ThrowIfUnfitAsync(IBucket bucket, Guid clusterId, CancellationToken ct)
    {
        if ((await StoreCheck.ProbeAsync(bucket, clusterId, ct)).FirstOrDefault(f => f.PreventsStart) is { } unfit)
        {
            throw new MigrationRefusedException(unfit.Detail, unfit.Advice);
        }
    }

    // Returns true if an earlier run has claimed the bucket for this database.
    private static async Task<bool> CheckBucketAsync(IBucket bucket, MigrationMark mark, MigrationRequest options, CancellationToken ct)
    {
        if (await bucket.ListAsync(ClaimKey(mark), null, 1, ct) is [_, ..])
        {
            return true;
        }
        if (await bucket.ListAsync($"{mark.ClusterId:D}/", null, 1, ct) is [_, ..])
        {
            throw new MigrationRefusedException(
                $"The {bucket.Location} is in use: it has objects of this cluster that belong to another database.",
                $"Set {options.Bucket.Variable} to an empty bucket. The fleet cannot share the unified server's bucket.");
        }
        if (!options.AllowOtherClusters && await ClusterMarker.FindOtherAsync(bucket, mark.ClusterId, ct) is { } other)
        {
            throw new MigrationRefusedException(
                $"The {bucket.Location} is in use: it holds cluster {other:D}.",
                $"Set {options.Bucket.Variable} to an empty bucket, or pass --allow-other-clusters.");
        }
        return false;
    }

    // A cost report begins when its database was created. It would take the usage of earlier days for that of a few minutes.
    internal static void ForgetUnifiedServer(SqlSession fleet) => fleet.ExecuteOnce(
        """
        UPDATE topics SET durability = 'object' WHERE durability = 'local';
        UPDATE partition_leases SET holder = NULL, node_log = NULL, successor = NULL, reserved_until = NULL, preferred_agent = NULL,
               balanced_agent = NULL;
        DELETE FROM deleted_groups;
        DELETE FROM sessions;
        DELETE FROM agents;
        DELETE FROM topic_usage;
        DELETE FROM holds;
        UPDATE membership SET next_node_id = 1
        """);

    private static void ThrowUnlessArriving(MigrationMark mark)
    {
        if (mark.State != MigrationState.Arriving)
        {
            throw new MigrationRefusedException("Another run has ended this migration, or has begun to undo it.", "Complete the undo with --undo.");
        }
    }

    private static IObjectStore OpenObjects(UnifiedSource source, MigrationRequest options)
    {
        if (options.SourceBucket is { } bucket)
        {
            return Open(options.Bucket.Named(bucket));
        }
        string folder = Path.Combine(source.Folder, "objects");
        return Directory.Exists(folder) ? new FolderObjectStore(new FolderStoreOptions { Path = folder }) : throw UnifiedSource.NoObjectsIn(folder);
    }

    private static IBucket Open(IBucketSettings bucket) => bucket.Open(TimeProvider.System, NullLoggerFactory.Instance);

    private static string ClaimKey(MigrationMark mark) => $"{mark.ClusterId:D}/migration-{mark.Claim:D}.json";

    private static MigrationRefusedException DatabaseInUse(SqlSession fleet) => new(
        $"The database {fleet.Dialect.Source} is in use: it holds a cluster.",
        "Set DATABASE_URL to an empty database, and start the fleet only after the migration.");
}
