using Microsoft.Data.Sqlite;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Storage.Backups;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Storage.Migrating;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Storage.Restoring;

/// <summary>A data folder, a PostgreSQL database and a bucket, as a server would combine them.</summary>
/// <param name="folder">Null for a fleet.</param>
/// <param name="database">The URL. Null for SQLite in the folder.</param>
/// <param name="bucket">Null for objects in the folder.</param>
public sealed class NewStores(string? folder, string? database, IObjectStore? bucket, ILogDevice nodeLog) : RestoreTarget, IDisposable
{
    private FolderObjectStore? _files;
    private FolderLock? _lock;

    /// <inheritdoc/>
    public override IObjectStore Objects => bucket ?? (_files ??= FolderObjectStore.OpenForReading(FilesOptions));

    /// <inheritdoc/>
    public override bool IsFleet => folder is null;

    /// <inheritdoc/>
    public override ILogDevice NodeLog => nodeLog;

    private FolderStoreOptions FilesOptions => new() { Path = Path.Combine(folder!, "objects"), WriteThreads = 4 };

    private SqliteOptions Sqlite => new() { Path = Path.Combine(folder!, "metadata.db") };

    /// <inheritdoc/>
    public void Dispose()
    {
        _files?.Dispose();
        _lock?.Dispose();
    }

    internal override void RequireEmpty()
    {
        if (folder is not null && (ClusterFolder.Is(folder) || File.Exists(folder)))
        {
            throw Vault.Refuse($"{folder} is {(File.Exists(folder) ? "a file" : "the folder of a node of a Raft cluster")}. Choose an empty folder.");
        }
        if (Directory.Exists(folder) && Directory.EnumerateDirectories(folder).Any(path => Guid.TryParse(Path.GetFileName(path), out _)))
        {
            throw Vault.Refuse($"{folder} holds backups or objects, so it cannot be a data folder.");
        }
        if (database is not null)
        {
            using MigrationDatabase postgres = MigrationDatabase.OpenPostgres(database);
            postgres.Read(RequireUnused);
        }
        if (folder is not null && File.Exists(Sqlite.Path))
        {
            try
            {
                using SqlSession session = SqliteConnections.OpenUntouched(Sqlite, TimeProvider.System);
                new SqlTransactions(session).ReadAlone(RequireUnused);
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.DataDamaged)
            {
                throw Vault.Refuse($"{Sqlite.Path} is damaged. Move it away, with the files beside it whose names begin alike.");
            }
        }
    }

    internal override void Open()
    {
        if (folder is null)
        {
            return;
        }
        PrivateFiles.CreateFolder(folder);
        _lock ??= FolderLock.TryTake(folder, Platform.Native) ?? throw Vault.Refuse($"A server or another command is running in {folder}. Stop it first.");
        RequireEmpty();
        PrivateFiles.TryRestrict(folder);
        _files?.Dispose();
        _files = bucket is null ? new FolderObjectStore(FilesOptions) : null;
    }

    internal override void Install(SqlSession tables, CancellationToken ct)
    {
        if (database is null)
        {
            InstallFile(tables);
            return;
        }
        using MigrationDatabase postgres = MigrationDatabase.OpenPostgres(database);
        postgres.Write(target =>
        {
            Migrations.Apply(target);
            target.ExecuteOnce("LOCK TABLE cluster");
            RequireUnused(target);
            TableCopy.Run(tables, target, static _ => { }, ct);
            OwnerSql.ReplaceIdentity(target);
        });
    }

    // A refused start leaves tables and a cluster id behind, but no milestone.
    private static bool RequireUnused(SqlSession session) =>
        !MetadataTable.Exists(session, "schema_version") || Migrations.ReadVersion(session) == 0
        || session.Scalar("SELECT 1 FROM topics UNION ALL SELECT 1 FROM sessions UNION ALL SELECT 1 FROM cluster WHERE milestone > 0") is null
            ? true
            : throw Vault.Refuse($"The database {session.Dialect.Source} is in use: it holds a cluster. Choose an empty one.");

    private void InstallFile(SqlSession tables)
    {
        using SqlSession file = SqliteConnections.OpenWithoutChecksums(Sqlite, TimeProvider.System);
        try
        {
            ((SqliteConnection)tables.Connection).BackupDatabase((SqliteConnection)file.Connection);
        }
        catch (SqliteException e)
        {
            throw file.Dialect.Translate(e, committing: true);
        }
    }
}
