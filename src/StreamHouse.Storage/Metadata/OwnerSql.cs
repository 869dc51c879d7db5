using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on the columns of <c>cluster</c> that say which database owns the bucket.</summary>
internal static class OwnerSql
{
    /// <summary>Reads the state with one statement, outside a transaction.</summary>
    public static OwnerState? Read(SqlSession session, TopicPartition? partition) => Read(session, partition, isInTransaction: false);

    /// <summary>Stores the identity of a new or upgraded database.</summary>
    /// <param name="session">The session.</param>
    /// <param name="isNew">
    /// False after an upgrade. The database may then be a dump of an older fleet that still runs, so it begins quietly. That is needless if it has
    /// no sessions: its servers had stopped, and a later start would have stored a milestone.
    /// </param>
    public static void FillIdentity(SqlSession session, bool isNew)
    {
        if (ReadExisting(session) is { StoredIdentity: null } state)
        {
            string quietSince = isNew ? "NULL" : $"CASE WHEN EXISTS (SELECT 1 FROM sessions) THEN {session.Dialect.Now} END";
            session.Execute(
                $"UPDATE cluster SET identity = @identity, timeline = @timeline, quiet_since = {quietSince} WHERE identity IS NULL",
                ("@identity", state.Identity), ("@timeline", state.Timeline));
        }
    }

    /// <summary>Stores the identity of a database into which a migration has copied a cluster. A lost cluster stays lost.</summary>
    public static void ReplaceIdentity(SqlSession session)
    {
        session.Execute("UPDATE cluster SET identity = NULL WHERE identity <> @lost", ("@lost", OwnerState.Lost));
        FillIdentity(session, isNew: true);
    }

    public static int StoreTimeline(SqlSession session) => session.Execute(
        $"UPDATE cluster SET timeline = @timeline, quiet_since = {session.Dialect.Now} WHERE timeline <> @timeline",
        ("@timeline", ReadExisting(session).Timeline));

    public static int MarkLost(SqlSession session, Guid clusterId, long nextEra, string? lostChanges) => session.Execute(
        "UPDATE cluster SET identity = @lost, lost_changes = coalesce(lost_changes, CAST(@changes AS text)) WHERE id = @id AND milestone < @era",
        ("@lost", OwnerState.Lost), ("@changes", lostChanges), ("@id", clusterId), ("@era", nextEra));

    public static long? RaiseLastMilestone(SqlSession session) => session.Scalar(
        """
        UPDATE cluster SET milestone = milestone + 1, stopped_milestone = milestone + 1, quiet_since = NULL
         WHERE NOT EXISTS (SELECT 1 FROM sessions) RETURNING milestone
        """);

    public static bool HoldTakeOver(SqlSession session, Guid taker, TimeSpan timeToLive, bool force)
    {
        if (timeToLive == TimeSpan.Zero)
        {
            return session.Execute("UPDATE cluster SET taker = NULL WHERE taker = @me", ("@me", taker)) == 1;
        }
        return session.Execute(
            $"""
            UPDATE cluster SET taker = @me, taker_until = {session.Dialect.Now} + @ttl, take_over = coalesce(take_over, @me)
             WHERE taker IS NULL OR taker = @me OR taker_until <= {session.Dialect.Now} OR @force = 1
            """,
            ("@me", taker), ("@ttl", (long)timeToLive.TotalMilliseconds), ("@force", force ? 1 : 0)) == 1;
    }

    public static bool FinishTakeOver(SqlSession session, Guid taker, long milestone)
    {
        ClusterVersion.Raise(session);
        if (session.Execute("UPDATE cluster SET taker = NULL WHERE taker = @me AND milestone < @era", ("@me", taker), ("@era", milestone)) == 0)
        {
            return false;
        }
        OwnerState state = ReadExisting(session);
        RestoredNumbers.Advance(session, (milestone / OwnerState.EraLength) - (state.Milestone / OwnerState.EraLength));

        // The sessions belong to the servers of the former database. New servers need not wait until they expire.
        session.Execute("DELETE FROM sessions");
        session.Execute(
            """
            UPDATE cluster SET identity = @identity, timeline = @timeline, milestone = @era, take_over = NULL, lost_changes = NULL, quiet_since = NULL
            """,
            ("@identity", state.Identity), ("@timeline", state.Timeline), ("@era", milestone));
        return true;
    }

    private static OwnerState ReadExisting(SqlSession session) => Read(session, null, isInTransaction: true)
        ?? throw new MetadataUnavailableException($"The database {session.Dialect.Source} has no cluster.");

    private static OwnerState? Read(SqlSession session, TopicPartition? partition, bool isInTransaction) => session.Dialect.Identity.Read(
        session,
        isInTransaction,
        columns => session.Query(
            $"""
            SELECT {columns}, id, milestone, identity, lost_changes, timeline, {session.Dialect.Now} - quiet_since, stopped_milestone, take_over,
                   CASE WHEN taker IS NOT NULL AND taker_until > {session.Dialect.Now} THEN 1 ELSE 0 END,
                   (SELECT l.end_offset FROM partition_leases l WHERE l.topic_id = @topic AND l.partition = @partition),
                   CASE WHEN quiet_since IS NULL OR EXISTS (SELECT 1 FROM sessions WHERE expires_at > {session.Dialect.Now}) THEN 0 ELSE 1 END,
                   {session.Dialect.Now}
              FROM cluster
            """,
            Map, ("@topic", partition?.Topic.Value ?? Guid.Empty), ("@partition", partition?.Partition ?? -1)).SingleOrDefault());

    private static OwnerState Map(SqlRow row)
    {
        DatabaseIdentity identity = new(row.Long(0), row.Long(1), row.Long(2));
        string? stored = row.TextOrNull(6);
        return new OwnerState(row.Guid(4), row.Long(5), identity.ToString(), stored)
        {
            IsSameDatabase = stored is null || identity.Matches(stored),
            LostChanges = row.TextOrNull(7),
            Timeline = row.Long(3),
            StoredTimeline = row.Long(8),
            QuietFor = row.IsNull(9) ? null : TimeSpan.FromMilliseconds(row.Long(9)),
            IsStopped = !row.IsNull(10) && row.Long(10) == row.Long(5),
            TakeOverId = row.GuidOrNull(11),
            IsTakingOver = row.Int(12) == 1,
            EndOffset = row.IsNull(13) ? null : row.Long(13),
            IsQuietWithoutServers = row.Int(14) == 1,
            Now = DateTimeOffset.FromUnixTimeMilliseconds(row.Long(15)),
        };
    }
}
