using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Storage.Migrating;

/// <summary>The way back from a fleet. It closes the fleet's database first, and then opens the unified server's.</summary>
public static class MigrationUndo
{
    /// <summary>Undoes a migration, unless a client has written to the fleet.</summary>
    /// <param name="source">The unified server.</param>
    /// <param name="database">The URL of the fleet's database. Null to open the unified server without asking or closing the fleet.</param>
    /// <param name="isDryRun">Only runs the checks.</param>
    /// <returns>False if the unified server was open already.</returns>
    /// <exception cref="MigrationRefusedException">The fleet runs, or has been written to.</exception>
    public static bool Run(UnifiedSource source, string? database, bool isDryRun)
    {
        ArgumentNullException.ThrowIfNull(source);
        if (source.ReadMark() is not { } mark)
        {
            return false;
        }
        using MigrationDatabase? fleet = database is null ? null : MigrationDatabase.OpenPostgres(database);

        // Check without locks first, so that a refused undo does not hold up a running fleet.
        fleet?.Read(session => Check(source, session, mark.ReadPartner(session)));
        if (isDryRun)
        {
            return true;
        }
        fleet?.Write(session =>
        {
            MigrationMark found = mark.ReadPartner(session);
            (mark with { State = MigrationState.Returned }).Write(session);
            Check(source, session, found);
        });
        source.Metadata.Write(unified =>
        {
            MigrationMark.Remove(unified);
            _ = fleet is null ? ClusterSql.AdvancePast(unified, milestone: 0) : fleet.Read(session => CarryBack(session, unified));
        });
        return true;
    }

    // The manifest does not count, because merging and retention change it without a client.
    private static bool Check(UnifiedSource source, SqlSession fleet, MigrationMark found)
    {
        if (found.State != MigrationState.Arrived)
        {
            return true;
        }
        Dictionary<string, string> before = source.Metadata.Read(ReadWritable), now = ReadWritable(fleet);
        string? changed = before.Keys.Union(now.Keys).FirstOrDefault(name => before.GetValueOrDefault(name) != now.GetValueOrDefault(name))
            ?? GroupSql.ListOffsets(fleet).Except(source.Metadata.Read(GroupSql.ListOffsets))
                .Select(offset => $"the offsets of group '{offset.Group}'").FirstOrDefault();
        if (changed is not null)
        {
            throw new MigrationRefusedException(
                $"A client has written to the fleet: it changed {changed}. Going back would lose that.",
                "Keep the fleet. To give up its changes instead, see --force in docs/operate/migration.md.");
        }
        UnifiedSource.ThrowIfServed(fleet);
        return true;
    }

    private static Dictionary<string, string> ReadWritable(SqlSession session)
    {
        Dictionary<string, string> values = SettingSql.Read(session).ToDictionary(s => $"the setting {s.Key}", s => s.Value);

        // Servers write the cluster's secret and its first administrator themselves, when they start.
        IEnumerable<string> rules = AccessSql.Read(session).ById
            .Where(r => r.Key != "secret" && !r.Value.Contains("\"isSuper\":true", StringComparison.Ordinal)).Select(r => r.Value);
        values.Add("users, ACLs or quotas", string.Join('\n', rules.Order(StringComparer.Ordinal)));
        values.Add("the schema registry", $"{RegistrySql.ReadLastChange(session)}");
        foreach (object?[] topic in session.Stream(
            """
            SELECT name, id, partitions, config, (SELECT CAST(sum(end_offset) AS bigint) FROM partition_leases l WHERE l.topic_id = t.id)
              FROM topics t WHERE deleted_at IS NULL
            """).Where(topic => !TopicName.IsInternal((string)topic[0]!) || topic[4] is long and > 0))
        {
            values.Add($"topic '{topic[0]}'", $"{topic[1]} {topic[2]} {TableCopy.Normalize((string)topic[3]!)}");
            values.Add($"the records of topic '{topic[0]}'", $"{topic[4]}");
        }
        return values;
    }

    // Clients remember the leader epochs, log starts and producer ids of the fleet, and its bucket has its milestones. None of them may go back.
    private static bool CarryBack(SqlSession fleet, SqlSession unified)
    {
        foreach (Lease lease in LeaseSql.List(fleet))
        {
            unified.Execute(
                """
                UPDATE partition_leases SET epoch = CASE WHEN epoch < @epoch THEN @epoch ELSE epoch END,
                       log_start_offset = CASE WHEN log_start_offset < @start THEN @start ELSE log_start_offset END
                 WHERE topic_id = @topic AND partition = @partition
                """,
                ("@epoch", lease.Epoch), ("@start", lease.LogStartOffset), ("@topic", lease.Partition.Topic.Value),
                ("@partition", lease.Partition.Partition));
        }
        unified.Execute("UPDATE producer_ids SET next_id = @id WHERE next_id < @id", ("@id", fleet.Scalar("SELECT next_id FROM producer_ids")));
        unified.Execute("UPDATE cluster SET milestone = @number WHERE milestone < @number", ("@number", ClusterSql.ReadMilestone(fleet)));
        CarryStartsBack(fleet, unified);
        return true;
    }

    // A reader that knows a start or a mark of the fleet would take the unified server for a copy.
    // After an incomplete migration, the database may still have the older chain of an earlier fleet.
    private static void CarryStartsBack(SqlSession fleet, SqlSession unified)
    {
        string? ownStart = ServerStarts.FindLast(SettingSql.ReadStarts(unified));
        if (SettingSql.ReadStarts(fleet) is { } starts && !ServerStarts.Contradicts(starts, ownStart))
        {
            SettingSql.WriteStarts(unified, starts);
            unified.Execute("UPDATE membership SET version = @version WHERE version < @version", ("@version", ClusterVersion.Read(fleet)));
        }
    }
}
