using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;

namespace StreamHouse.Storage.Migrating;

/// <summary>The role of a database in a migration. The numbers are stored.</summary>
internal enum MigrationState
{
    /// <summary>The unified server's database. It is closed.</summary>
    Left = 1,

    /// <summary>The fleet's database while the copy is incomplete. It is closed.</summary>
    Arriving = 2,

    /// <summary>The fleet's database with the complete copy. It is open.</summary>
    Arrived = 3,

    /// <summary>The fleet's database after an undo. It is closed.</summary>
    Returned = 4,
}

/// <summary>The only row of the table <c>fleet_migration</c>. The marks of both databases ensure that at most one is open to servers.</summary>
/// <param name="State">The role of this database.</param>
/// <param name="ClusterId">The cluster that moves.</param>
/// <param name="Id">Ties the two databases together. A migration after an undo has a new one.</param>
/// <param name="Claim">Ties the bucket to the fleet's database. It stays after an undo, so that both can be used again.</param>
/// <param name="Fleet">The location of the fleet's database, for messages.</param>
internal sealed record MigrationMark(MigrationState State, Guid ClusterId, Guid Id, Guid Claim, string Fleet)
{
    private string Explanation => State switch
    {
        MigrationState.Left => $"It has moved to the fleet at {Fleet}. To use this server again, run 'streamctl cluster migrate DIR --undo'.",
        MigrationState.Arriving => "A migration into it is not complete. Wait for 'streamctl cluster migrate', or run it again.",
        MigrationState.Returned => "The migration into it was undone. Start the unified server with its old settings, or migrate again.",
        _ => "",
    };

    public static MigrationMark? Read(SqlSession session) => !MetadataTable.Exists(session, "fleet_migration") ? null : session.Query(
        "SELECT state, cluster_id, id, claim, fleet FROM fleet_migration",
        row => new MigrationMark((MigrationState)row.Int(0), row.Guid(1), row.Guid(2), row.Guid(3), row.Text(4))).SingleOrDefault();

    /// <summary>Removes the mark, and opens the database.</summary>
    public static void Remove(SqlSession session)
    {
        session.ExecuteOnce("DROP TABLE IF EXISTS fleet_migration");
        session.Execute("DELETE FROM schema_version WHERE version = @closed", ("@closed", Migrations.Closed));
        AlterAll(session, "DROP CONSTRAINT IF EXISTS closed_by_migration");
    }

    /// <summary>Stores the mark, and opens or closes the database. This waits for all transactions of servers, and blocks new ones.</summary>
    public void Write(SqlSession session)
    {
        Remove(session);
        string uuid = session.Dialect.UuidType;
        session.ExecuteOnce(
            $"CREATE TABLE fleet_migration (state integer, cluster_id {uuid}, id {uuid}, claim {uuid}, fleet text, explanation text)");
        session.Execute(
            "INSERT INTO fleet_migration VALUES (@state, @cluster, @id, @claim, @fleet, @explanation)",
            ("@state", (int)State), ("@cluster", ClusterId), ("@id", Id), ("@claim", Claim), ("@fleet", Fleet), ("@explanation", Explanation));
        if (State != MigrationState.Arrived)
        {
            session.Execute($"INSERT INTO schema_version VALUES (@closed, {session.Dialect.Now})", ("@closed", Migrations.Closed));

            // A paused server has passed the check of the version. This constraint refuses its commits.
            AlterAll(session, "ADD CONSTRAINT closed_by_migration CHECK (false) NOT VALID");
        }
    }

    /// <summary>Reads the mark of the fleet's database that belongs to this migration.</summary>
    /// <exception cref="MigrationRefusedException">The database has no mark, or that of another migration.</exception>
    public MigrationMark ReadPartner(SqlSession fleet) => Read(fleet) is { State: not MigrationState.Left } found && found.Id == Id
        ? found
        : throw new MigrationRefusedException(
            $"This server has moved to the database {Fleet}, but {fleet.Dialect.Source} has no record of that migration.",
            "Correct DATABASE_URL. If the fleet's database is lost, --undo --force opens the unified server again.");

    // SQLite needs no constraint: the lock on the data folder proves that no server has the file open.
    private static void AlterAll(SqlSession session, string change)
    {
        if (session.Dialect is PostgresDialect)
        {
            session.ExecuteOnce(string.Concat(MetadataTable.All.Select(table => $"ALTER TABLE IF EXISTS {table.Name} {change};")));
        }
    }
}
