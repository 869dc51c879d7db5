using System.Text.Json;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>partition_leases</c>.</summary>
internal static class LeaseSql
{
    private const string Columns =
        "topic_id, partition, group_id, epoch, holder, node_log, end_offset, log_start_offset, successor, preferred_agent, "
        + "open_transactions, aborted_end_offset, verdicts, replicas, raft_term, gate, gate_turn, balanced_agent";

    private const string LiveTopic = "topic_id IN (SELECT id FROM topics WHERE deleted_at IS NULL)";

    private const string Take =
        "UPDATE partition_leases AS l SET epoch = epoch + 1, holder = @me, successor = NULL, reserved_until = NULL, changed = @version";

    // A taker without the tail would give its offsets to other records.
    private const string NoQuorum = "NOT EXISTS (SELECT 1 FROM topics q WHERE q.id = topic_id AND q.durability = 'quorum')";

    // Only local topics keep a tail in the node log.
    private const string TakeWithTail =
        Take + ", node_log = CASE WHEN (SELECT t.durability FROM topics t WHERE t.id = l.topic_id) = 'local' THEN @nodeLog ELSE NULL END";

    // The taker needs a session. A unified server leads the topics of all agent groups.
    private const string MayLead =
        """
        EXISTS (SELECT 1 FROM topics t JOIN sessions m ON m.incarnation = @me
                 WHERE t.id = l.topic_id AND t.deleted_at IS NULL
                   AND (m.alone = 1 OR m.expires_at IS NULL OR coalesce(m.agent_group, '') = coalesce(t.agent_group, '')))
        """;

    private const string WithTopic =
        """
        SELECT l.topic_id, l.partition, l.group_id, l.epoch, l.holder, l.node_log, l.end_offset, l.log_start_offset, l.successor, l.preferred_agent,
               l.open_transactions, l.aborted_end_offset, l.verdicts, l.replicas, l.raft_term, l.gate, l.gate_turn, l.balanced_agent, t.deleted_at
          FROM partition_leases l JOIN topics t ON t.id = l.topic_id
        """;

    /// <summary>Locks all lease rows of a topic.</summary>
    public static void Lock(SqlSession session, TopicId topic) =>
        session.Lock("SELECT 1 FROM partition_leases WHERE topic_id = @topic ORDER BY partition", ("@topic", topic.Value));

    /// <summary>Locks some lease rows.</summary>
    public static void Lock(SqlSession session, IEnumerable<TopicPartition> partitions) =>
        Lock(session, SqlJson.Write(partitions.Select(p => new HeldLease(p, 0))));

    public static List<Lease> TakeAll(SqlSession session, Guid incarnation, Guid nodeLog)
    {
        long version = ClusterVersion.Raise(session);
        List<Lease> foreign = session.Query(
            $"""
            SELECT {Columns} FROM partition_leases WHERE {LiveTopic} AND node_log IS NOT NULL AND node_log <> @nodeLog
             ORDER BY topic_id, partition LIMIT 1
            """,
            Live, ("@nodeLog", nodeLog));
        if (foreign is [Lease first, ..])
        {
            throw new BrokerException(
                BrokerErrorCode.DataDamaged,
                $"The newest records of {first.Partition} are in node log {first.NodeLog:D}, but this process has node log {nodeLog:D}. " +
                "Start with the data directory of that log. It has the only copy of records that are not yet in objects.");
        }
        if (session.Scalar("SELECT 1 FROM sessions WHERE incarnation = @me", ("@me", incarnation)) is null)
        {
            throw new MetadataUnavailableException("The session ended before this process could take the leases.");
        }

        // End all other sessions. Their processes have stopped, and sessions of killed processes may never expire.
        session.Execute("DELETE FROM sessions WHERE incarnation <> @me", ("@me", incarnation));
        return session.Query(
            $"{TakeWithTail} WHERE {LiveTopic} AND {NoQuorum} RETURNING {Columns}", Live,
            ("@me", incarnation), ("@nodeLog", nodeLog), ("@version", version));
    }

    public static List<Lease> TakeTopic(SqlSession session, TopicId topic, Guid incarnation, Guid? nodeLog)
    {
        long version = ClusterVersion.Raise(session);
        Lock(session, topic);
        return session.Query(
            $"""
            {TakeWithTail} WHERE topic_id = @topic AND {IsFree(session)} AND {MayLead} AND {NoQuorum} AND (node_log IS NULL OR node_log = @nodeLog)
            RETURNING {Columns}
            """,
            Live, ("@me", incarnation), ("@nodeLog", nodeLog), ("@topic", topic.Value), ("@version", version));
    }

    public static List<Lease> TakeFree(SqlSession session, Guid incarnation, IReadOnlyCollection<HeldLease> observed)
    {
        long version = ClusterVersion.Raise(session);
        string rows = SqlJson.Write(observed);
        Lock(session, rows);
        return session.Query(
            $"""
            {Take} FROM {Observed(session)} AS o
             WHERE l.topic_id = o.t AND l.partition = o.p AND l.epoch = o.e AND (l.holder = @me OR {IsFree(session)}) AND {MayLead}
               AND EXISTS (SELECT 1 FROM topics d WHERE d.id = l.topic_id AND d.durability = 'object')
            RETURNING {Columns}
            """,
            Live, ("@me", incarnation), ("@version", version), ("@rows", rows));
    }

    // The term keeps a deposed leader from fencing its successor.
    public static List<Lease> TakeAsLeader(SqlSession session, Guid incarnation, IReadOnlyList<LeaderClaim> claims)
    {
        long version = ClusterVersion.Raise(session);
        Lock(session, claims.Select(c => c.Partition));
        return session.Query(
            $"""
            {Take}, raft_term = o.r FROM {session.Dialect.RowsOf("@rows", ("g", "bigint"), ("r", "bigint"))} AS o
             WHERE l.group_id = o.g AND l.raft_term <= o.r AND l.replicas IS NOT NULL AND {MayLead}
            RETURNING {Columns}
            """,
            Live, ("@me", incarnation), ("@version", version),
            ("@rows", JsonSerializer.Serialize([.. claims.Select(c => new[] { c.Group, c.Term })], SqlJson.Default.Int64ArrayArray)));
    }

    public static List<TopicPartition> Release(
        SqlSession session, Guid incarnation, IReadOnlyCollection<HeldLease> held, Guid? successor, TimeSpan reservation)
    {
        long version = ClusterVersion.Raise(session);
        string rows = SqlJson.Write(held);
        Lock(session, rows);
        return session.Query(
            $"""
            UPDATE partition_leases AS l SET holder = NULL, successor = @successor, reserved_until = {session.Dialect.Now} + @reservation, changed = @version
              FROM {Observed(session)} AS o
             WHERE l.topic_id = o.t AND l.partition = o.p AND l.epoch = o.e AND l.holder = @me
            RETURNING topic_id, partition
            """,
            row => new TopicPartition(new TopicId(row.Guid(0)), row.Int(1)),
            ("@successor", successor), ("@reservation", (long)reservation.TotalMilliseconds), ("@version", version), ("@rows", rows), ("@me", incarnation));
    }

    public static bool Prefer(SqlSession session, TopicPartition partition, string? agentId) =>
        session.Execute(
            $"""
            UPDATE partition_leases SET preferred_agent = @agent, balanced_agent = NULL, changed = @version
             WHERE topic_id = @topic AND partition = @partition AND {LiveTopic}
            """,
            ("@agent", agentId), ("@version", ClusterVersion.Raise(session)), ("@topic", partition.Topic.Value),
            ("@partition", partition.Partition)) == 1;

    public static List<Lease> ListHeldBy(SqlSession session, Guid incarnation) =>
        session.Query($"{WithTopic} WHERE l.holder = @holder AND t.deleted_at IS NULL", Any, ("@holder", incarnation));

    public static List<Lease> ListChanged(SqlSession session, long since) => session.Query(
        $"{WithTopic} WHERE {ClusterVersion.IsNewer("l.changed")} AND t.deleted_at IS NULL ORDER BY l.topic_id, l.partition", Any, ("@since", since));

    public static List<Lease> List(SqlSession session) => session.Query($"{WithTopic} ORDER BY l.topic_id, l.partition", Any);

    public static List<Lease> Read(SqlSession session, IReadOnlyCollection<TopicPartition> partitions)
    {
        List<Lease> rows = new(partitions.Count);
        foreach (TopicPartition partition in partitions)
        {
            rows.AddRange(session.Query(
                $"{WithTopic} WHERE l.topic_id = @topic AND l.partition = @partition", Any,
                ("@topic", partition.Topic.Value), ("@partition", partition.Partition)));
        }
        return rows;
    }

    public static List<DeletedGroup> ListDeletedGroups(SqlSession session) =>
        session.Query("SELECT group_id, node_log FROM deleted_groups ORDER BY group_id", row => new DeletedGroup(row.Long(0), row.GuidOrNull(1)));

    public static bool ForgetDeletedGroups(SqlSession session, IReadOnlyList<long> groups)
    {
        session.ExecuteMany("DELETE FROM deleted_groups WHERE group_id = @group", groups, ["@group"], (group, values) => values[0] = group);
        return true;
    }

    private static Lease Any(SqlRow row) => Map(row, deleted: !row.IsNull(18));

    private static Lease Live(SqlRow row) => Map(row, deleted: false);

    private static Lease Map(SqlRow row, bool deleted) => new(
        new TopicPartition(new TopicId(row.Guid(0)), row.Int(1)), row.Long(2), row.Long(3), row.GuidOrNull(4), row.GuidOrNull(5), row.Long(6),
        row.Long(7), deleted)
    {
        Successor = row.GuidOrNull(8), PreferredAgent = row.TextOrNull(9),
        OpenTransactions = PartitionTransactionSql.Parse(row.Text(10)), AbortedEndOffset = row.Long(11), Verdicts = CutSql.Parse(row.TextOrNull(12)),
        Replicas = ReplicaSql.Parse(row.TextOrNull(13)),
        Term = row.Long(14), Gate = (WriteGate)row.Int(15), GateTurn = row.Long(16), BalancedAgent = row.TextOrNull(17),
    };

    // A lease is free if it has no holder or its holder's session has ended, and if it is not reserved for another process.
    private static string IsFree(SqlSession session) =>
        $"""
        ((l.holder IS NULL OR NOT EXISTS (SELECT 1 FROM sessions s WHERE s.incarnation = l.holder))
          AND (l.successor IS NULL OR l.successor = @me OR l.reserved_until <= {session.Dialect.Now}))
        """;

    // Commits of objects lock several leases too, in the same order.
    private static void Lock(SqlSession session, string rows) => session.Lock(
        $"SELECT 1 FROM partition_leases l JOIN {Observed(session)} AS o ON l.topic_id = o.t AND l.partition = o.p ORDER BY l.topic_id, l.partition",
        ("@rows", rows));

    private static string Observed(SqlSession session) =>
        session.Dialect.RowsOf("@rows", ("t", session.Dialect.UuidType), ("p", "integer"), ("e", "bigint"));
}
