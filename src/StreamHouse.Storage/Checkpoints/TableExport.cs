using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Migrating;

namespace StreamHouse.Storage.Checkpoints;

/// <summary>Exports the tables of <see cref="MetadataTable.All"/>. So a new table is in every checkpoint, unless it is left out here.</summary>
internal sealed class TableExport(SnapshotReader read, Guid hold, RecoveryKey? key) : ITableExport
{
    private const string Rules = "access_rules";
    private const string IsOfUser = "(id LIKE 'user:%' OR id LIKE 'logouts:%')";

    // The export and the database would keep two cores busy, and producers would wait for one. The export has a thread of its own.
    private static readonly TimeSpan PagePause = TimeSpan.FromMilliseconds(3);

    // These describe running servers and their disks, or are only statistics.
    private static readonly string[] LeftOut =
    [
        "sessions", "maintenance", "topic_usage", "usage_reports", "holds", "raft_cluster", "raft_nodes", "object_copies", "control_objects",
        "balance_steps",
    ];

    // What the groups have read. It must not be newer than the records that they have written.
    private static readonly string[] Progress = [.. BranchSql.OfGroups, "queue_groups"];

    private readonly PartSpool _spool = new();

    // As of the export of the offsets. A topic that is deleted after that needs the next checkpoint, because this one lacks its last commits.
    private ChangeMarks? _marks;
    private long _version;
    private long _rows;

    public async Task<bool> ReadOffsetsEarlyAsync(CancellationToken ct)
    {
        await read(
            session => session.Scalar("SELECT 1 FROM topics WHERE deleted_at IS NULL AND durability <> 'object' LIMIT 1") is not null
                && AddOffsets(session, ct),
            ct);
        return _marks is not null;
    }

    public async Task<TableSnapshot> TakeSnapshotAsync(CancellationToken ct)
    {
        TableSnapshot? snapshot = null;
        await read(session => (snapshot = TakeSnapshot(session, ct)) is not null, ct);
        return snapshot!;
    }

    public IEnumerable<byte[]> ReadParts() => _spool.ReadParts();

    public void Dispose() => _spool.Dispose();

    private TableSnapshot TakeSnapshot(SqlSession session, CancellationToken ct)
    {
        // The first statement fixes the snapshot, so the clock comes second.
        if (session.Scalar("SELECT 1 FROM holds WHERE id = @id", ("@id", hold)) is null)
        {
            throw new MetadataUnavailableException("This server's view of the metadata lacks the hold of the checkpoint.");
        }
        var takenAt = DateTimeOffset.FromUnixTimeMilliseconds(session.Scalar($"SELECT {session.Dialect.Now}")!.Value);
        RequireOwnSchema(session);
        foreach (MetadataTable table in MetadataTable.All.Where(t => !Progress.Contains(t.Name) && !LeftOut.Contains(t.Name)))
        {
            string condition = table.Name switch { "objects" => "deleted_at IS NULL", Rules => $"id <> 'secret' AND NOT {IsOfUser}", _ => "1 = 1" };
            Add(session, table.Name, condition, encrypting: null, ct);
        }
        bool hasEarlyOffsets = _marks is not null;
        if (!hasEarlyOffsets)
        {
            AddOffsets(session, ct);
        }
        Add(session, Rules, IsOfUser, key, ct);
        Invariant.Check(_marks is not null, "Each checkpoint has the offsets of the groups.");
        CheckpointContents contents = new(
            Migrations.Current, _rows, CheckpointDatabase.ListTopics(session).Count, ObjectSql.Measure(session).Bytes,
            session.Scalar("""SELECT 1 FROM access_rules WHERE id = 'secret' AND document LIKE '%"hasLogins":true%'""") is not null, key?.Id)
        {
            HasPlainUsers = key is null,
        };
        return new(takenAt, _version, hasEarlyOffsets ? _marks! with { Logs = MarkSql.Read(session).Logs } : _marks!, contents);
    }

    private static void RequireOwnSchema(SqlSession session)
    {
        if (session.Scalar("SELECT max(version) FROM schema_version") != Migrations.Current)
        {
            throw new MetadataUnavailableException("The metadata has the schema of another version. Finish the upgrade.");
        }
    }

    private bool AddOffsets(SqlSession session, CancellationToken ct)
    {
        RequireOwnSchema(session);
        Array.ForEach(Progress, table => Add(session, table, "1 = 1", encrypting: null, ct));
        (_marks, _version) = (MarkSql.Read(session), session.Scalar("SELECT version FROM membership")!.Value);
        return true;
    }

    private void Add(SqlSession session, string table, string condition, RecoveryKey? encrypting, CancellationToken ct)
    {
        foreach ((ArraySegment<byte> page, int rows) in RowPage.Encode(session, table, MetadataTable.All.First(t => t.Name == table).Columns, condition))
        {
            ct.ThrowIfCancellationRequested();
            _spool.Add(page, encrypting);
            _rows += rows;
            if (rows == RowPage.RowsMax)
            {
                ct.WaitHandle.WaitOne(PagePause);
            }
        }
    }
}
