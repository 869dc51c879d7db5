using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Storage.Migrating;

/// <summary>A stopped unified server. The lock on its data folder keeps the server and a second migration out.</summary>
public sealed class UnifiedSource : IDisposable
{
    private readonly FolderLock _lock;

    private UnifiedSource(string folder, FolderLock held, MigrationDatabase metadata) => (Folder, _lock, Metadata) = (folder, held, metadata);

    internal string Folder { get; }

    internal MigrationDatabase Metadata { get; }

    private string DrainHint => $"Run 'streamhouse --data-dir {Folder} --drain' with the server's usual settings. Then run this command again.";

    /// <summary>Locks a data folder and opens its metadata.</summary>
    /// <param name="folder">The data folder.</param>
    /// <param name="database">The URL of the server's PostgreSQL database. Null if its metadata is in the folder.</param>
    /// <exception cref="DirectoryNotFoundException">The folder is not a data folder.</exception>
    /// <exception cref="MigrationRefusedException">The folder is in use, or has no metadata.</exception>
    public static UnifiedSource Open(string folder, string? database)
    {
        string file = Path.Combine(folder, "metadata.db");
        if (ClusterFolder.Is(folder))
        {
            throw new MigrationRefusedException($"{folder} belongs to a node of a Raft cluster.", "Only a single server can migrate to a fleet.");
        }
        if (!Directory.Exists(Path.Combine(folder, "wal")))
        {
            throw new DirectoryNotFoundException($"{folder} is not the data folder of a server: it has no folder wal that this user can see.");
        }
        if (database is null && !File.Exists(file))
        {
            throw new MigrationRefusedException($"{file} does not exist.", "If the server keeps its metadata in PostgreSQL, pass --from-database.");
        }
        FolderLock held = FolderLock.TryTake(folder, Platform.Native)
            ?? throw new MigrationRefusedException($"A server or another migration is running in {folder}.", "Stop it first.");
        try
        {
            return new(folder, held, database is null ? MigrationDatabase.OpenSqlite(file) : MigrationDatabase.OpenPostgres(database));
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Metadata.Dispose();
        _lock.Dispose();
    }

    /// <summary>Refuses a database with sessions that have not expired.</summary>
    internal static void ThrowIfServed(SqlSession session)
    {
        List<string> running = session.Query($"SELECT agent_id FROM sessions WHERE expires_at > {session.Dialect.Now} ORDER BY 1", r => r.Text(0));
        if (running.Count > 0)
        {
            throw new MigrationRefusedException(
                $"Servers use the database {session.Dialect.Source}: {string.Join(", ", running)}.",
                "Stop them first. A killed server counts until its session has expired.");
        }
    }

    /// <summary>The mark of the migration that has closed the metadata, or null.</summary>
    internal MigrationMark? ReadMark() => Metadata.Read(MigrationMark.Read) is { State: MigrationState.Left } mark ? mark : null;

    /// <summary>Checks that a fleet can use the metadata, and counts its contents.</summary>
    internal MigrationReport Describe() => Metadata.Read(session =>
    {
        if (!MetadataTable.Exists(session, "cluster") || session.Query("SELECT id FROM cluster", row => row.Guid(0)) is not [Guid cluster])
        {
            throw new MigrationRefusedException($"{Metadata.Location} holds no cluster.", "Check the folder and --from-database.");
        }
        long? version = session.Scalar("SELECT max(version) FROM schema_version WHERE version < @closed", ("@closed", Migrations.Closed));
        if (version != Migrations.Current)
        {
            throw new MigrationRefusedException(
                $"{Metadata.Location} has schema version {version}, but this streamctl has {Migrations.Current}.",
                $"Use streamhouse and streamctl of the same version. {DrainHint}");
        }
        ThrowIfServed(session);
        if (TopicSql.List(session).Find(t => t.AgentGroup.Length > 0) is { } pooled)
        {
            throw new MigrationRefusedException(
                $"Topic '{pooled.Name}' names an agent group. In a fleet, its consumers would not find their committed offsets.",
                "Remove the topic's setting streamhouse.agent.group first.");
        }
        ObjectTotals objects = ObjectSql.Measure(session);
        return new MigrationReport(
            cluster, Count("topics WHERE deleted_at IS NULL"), Count("topics WHERE deleted_at IS NULL AND durability = 'local'"),
            GroupSql.List(session).Count, MetadataTable.All.Sum(table => CountStorable(session, table)), objects.Objects, objects.Bytes);

        long Count(string rows) => session.Scalar($"SELECT count(*) FROM {rows}")!.Value;
    });

    /// <summary>Checks that every record of the node log is in an object.</summary>
    internal async Task CheckDrainedAsync(ILogDevice device, Guid cluster, CancellationToken ct)
    {
        Dictionary<long, Lease> leases = Metadata.Read(LeaseSql.List).ToDictionary(l => l.GroupId);
        HashSet<long> deleted = [.. Metadata.Read(LeaseSql.ListDeletedGroups).Select(g => g.GroupId)];
        deleted.UnionWith(leases.Values.Where(l => l.TopicDeleted).Select(l => l.GroupId));
        await using NodeLogInspector log = await NodeLogInspector.OpenAsync(device, ct);
        if (log.Files is not [{ } file, ..] || file.ClusterId != cluster
            || leases.Values.Any(l => !l.TopicDeleted && l.NodeLog is { } id && id != file.NodeLogId))
        {
            throw Damaged($"The node log of {Metadata.Location} is not in {Folder}.");
        }
        long waiting = 0;
        await foreach (NodeLogFrameInfo frame in log.ReadFramesAsync(ct))
        {
            if (!frame.IsWellFormed)
            {
                throw Damaged($"The node-log file {frame.File} contains malformed records.");
            }
            waiting += frame.Records
                .Where(r => !deleted.Contains(r.Group) && r.Offset + r.Count > (leases.GetValueOrDefault(r.Group)?.EndOffset ?? 0))
                .Sum(r => (long)r.Count);
        }
        if (log.Verdict == NodeLogVerdict.Corrupt)
        {
            throw Damaged($"The node log in {Folder} is damaged: {log.Explanation}");
        }
        if (waiting > 0)
        {
            throw new MigrationRefusedException($"The server is not drained. Records that are only in its node log: {waiting}.", DrainHint);
        }
    }

    /// <summary>Checks that the objects belong to the metadata, and are not newer.</summary>
    internal async Task CheckObjectsAsync(IObjectStore objects, Guid cluster, CancellationToken ct)
    {
        if (await objects.ListAsync(SegmentKeys.Marker(cluster), null, 1, ct) is [])
        {
            throw NoObjectsIn(objects.Location);
        }
        string known = SegmentKeys.Milestone(cluster, Metadata.Read(ClusterSql.ReadMilestone));
        if (await objects.ListAsync(SegmentKeys.MilestonePrefix(cluster), known, 1, ct) is [_, ..])
        {
            throw Damaged($"{Metadata.Location} is older than the objects in {objects.Location}.");
        }
    }

    internal static MigrationRefusedException NoObjectsIn(string location) =>
        new($"The server's objects are not in {location}.", "If it keeps them in a bucket, name that bucket with --from-bucket.");

    private static long CountStorable(SqlSession session, MetadataTable table)
    {
        long rows = 0;
        foreach (object?[] row in table.ReadPortable(session))
        {
            if (Array.Exists(row, value => value is string text && text.Contains('\0', StringComparison.Ordinal)))
            {
                throw new MigrationRefusedException(
                    $"The row of '{row[0]}' in the table {table.Name} contains the character U+0000, which PostgreSQL cannot store.",
                    "If it belongs to a consumer group, delete the group.");
            }
            rows++;
        }
        return rows;
    }

    private static MigrationRefusedException Damaged(string message) =>
        new(message, "Start the unified server. Its log says what to restore.") { IsDamage = true };
}
