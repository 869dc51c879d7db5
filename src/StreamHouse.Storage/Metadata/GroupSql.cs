using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>consumer_groups</c> and <c>group_offsets</c>.</summary>
internal static class GroupSql
{
    private const string Groups =
        """
        SELECT k.group_id, c.generation, c.protocol_type, c.emptied_at, CASE WHEN c.membership IS NULL THEN c.partition_epochs END
          FROM (SELECT group_id FROM consumer_groups UNION SELECT group_id FROM group_offsets UNION SELECT group_id FROM staged_offsets) k
          LEFT JOIN consumer_groups c ON c.group_id = k.group_id
        """;

    /// <summary>
    /// Locks a coordinator's lease until the transaction ends. Checking it would not be enough: the next coordinator could read the groups between
    /// the check and the commit.
    /// </summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.NotLeader"/> if the coordinator has lost the lease.</exception>
    public static void LockLease(SqlSession session, CoordinatorLease lease)
    {
        if (!session.LockShared(
            "SELECT 1 FROM partition_leases WHERE topic_id = @topic AND partition = @shard AND epoch = @epoch AND holder = @me",
            ("@topic", lease.Shard.Topic.Value), ("@shard", lease.Shard.Partition), ("@epoch", lease.Epoch), ("@me", lease.Holder)))
        {
            throw new BrokerException(BrokerErrorCode.NotLeader, "Another server coordinates the group now. Nothing was stored.");
        }
    }

    public static bool[] Commit(SqlSession session, string group, IReadOnlyList<GroupOffset> offsets)
    {
        // Transactions commit offsets from other processes. All writers lock the rows in the same order, to avoid deadlocks.
        int[] order = [.. Enumerable.Range(0, offsets.Count).OrderBy(i => offsets[i].Partition, TopicPartition.KeyOrder)];
        int[] stored = session.ExecuteMany(
            $"""
            INSERT INTO group_offsets (group_id, topic_id, partition, "offset", leader_epoch, metadata, committed_at, turn)
            SELECT @group, t.id, @partition, @offset, @epoch, @metadata, @committedAt, {StagedOffsetSql.HighestTurn}
              FROM topics t WHERE t.id = @topic AND t.deleted_at IS NULL AND t.partitions > @partition
               AND NOT EXISTS (SELECT 1 FROM queue_groups q WHERE q.group_id = @group)
            ON CONFLICT (group_id, topic_id, partition) DO UPDATE SET
              "offset" = excluded."offset", leader_epoch = excluded.leader_epoch, metadata = excluded.metadata, committed_at = excluded.committed_at,
              turn = CASE WHEN excluded.turn > group_offsets.turn THEN excluded.turn ELSE group_offsets.turn END, copied = 0
            """,
            order, ["@group", "@topic", "@partition", "@offset", "@epoch", "@metadata", "@committedAt"],
            (i, values) =>
            {
                GroupOffset offset = offsets[i];
                values[0] = group;
                values[1] = offset.Partition.Topic.Value;
                values[2] = offset.Partition.Partition;
                values[3] = offset.Offset;
                values[4] = offset.LeaderEpoch;
                values[5] = OffsetMetadata.Write(session.Dialect, offset.Metadata);
                values[6] = offset.CommittedAt.ToUnixTimeMilliseconds();
            });
        if (stored.Contains(0))
        {
            ShareGroupSql.RefuseShare(session, group, BrokerErrorCode.GroupNotFound);
        }
        Array.Sort(order, stored);
        return Array.ConvertAll(stored, rows => rows == 1);
    }

    public static List<GroupOffset> Fetch(SqlSession session, string group) =>
        session.Query(
            $"""
            SELECT topic_id, partition, "offset", leader_epoch, metadata, committed_at, CASE WHEN {StagedOffsetSql.IsPending} THEN 1 ELSE 0 END
              FROM group_offsets JOIN topics t ON t.id = topic_id AND t.deleted_at IS NULL
             WHERE group_id = @group ORDER BY topic_id, partition
            """,
            row => new GroupOffset(
                new TopicPartition(new TopicId(row.Guid(0)), row.Int(1)), row.Long(2), row.Int(3), OffsetMetadata.Read(row.TextOrNull(4)),
                DateTimeOffset.FromUnixTimeMilliseconds(row.Long(5))) { HasPending = row.Int(6) == 1 },
            ("@group", group));

    public static IReadOnlyList<CommittedOffset> ListOffsets(SqlSession session) => ListOffsetPage(session, "", int.MaxValue).Offsets;

    public static OffsetPage ListOffsetPage(SqlSession session, string from, int limit)
    {
        string? next = session.Query(
            """
            SELECT group_id FROM group_offsets
             WHERE group_id > (SELECT group_id FROM group_offsets WHERE group_id >= @from ORDER BY group_id LIMIT 1 OFFSET @limit)
             ORDER BY group_id LIMIT 1
            """,
            static row => row.Text(0), ("@from", from), ("@limit", limit)).FirstOrDefault();
        List<CommittedOffset> offsets = session.Query(
            $"""
            SELECT g.group_id, g.topic_id, g.partition, g."offset", g.copied
              FROM group_offsets g JOIN topics t ON t.id = g.topic_id AND t.deleted_at IS NULL
             WHERE g.group_id >= @from AND {(next is null ? "@next = ''" : "g.group_id < @next")} ORDER BY g.group_id
            """,
            static row => new CommittedOffset(row.Text(0), new TopicPartition(new TopicId(row.Guid(1)), row.Int(2)), row.Long(3))
            {
                Origin = (OffsetOrigin)row.Int(4),
            },
            ("@from", from), ("@next", next ?? ""));
        return new OffsetPage(offsets, next);
    }

    public static bool DeleteOffsets(SqlSession session, string group, IReadOnlyCollection<TopicPartition> partitions)
    {
        TopicPartition[] ordered = [.. partitions.Order(TopicPartition.KeyOrder)];
        foreach (string table in (string[])["staged_offsets", "group_offsets"])
        {
            session.ExecuteMany(
                $"DELETE FROM {table} WHERE group_id = @group AND topic_id = @topic AND partition = @partition",
                ordered, ["@group", "@topic", "@partition"],
                (partition, values) =>
                {
                    values[0] = group;
                    values[1] = partition.Topic.Value;
                    values[2] = partition.Partition;
                });
        }
        return true;
    }

    public static StoredGroup? Find(SqlSession session, string group) =>
        session.Query($"{Groups} WHERE k.group_id = @group", Map, ("@group", group)).FirstOrDefault();

    public static List<StoredGroup> List(SqlSession session)
    {
        List<StoredGroup> groups = session.Query(Groups, Map);
        groups.Sort((a, b) => string.CompareOrdinal(a.Group, b.Group));
        return groups;
    }

    public static List<string> ListGroupsWithMembers(SqlSession session) =>
        session.Query("SELECT group_id FROM consumer_groups WHERE membership IS NOT NULL", row => row.Text(0));

    public static List<StoredMembers> ListMembers(SqlSession session, Func<string, bool>? isWanted)
    {
        List<string> groups = ListGroupsWithMembers(session);
        return session.Query(
            $"""
            SELECT group_id, generation, protocol_type, membership, partition_epochs FROM consumer_groups
             WHERE membership IS NOT NULL AND group_id IN (SELECT g FROM {session.Dialect.RowsOf("@groups", ("g", "text"))} AS wanted)
             ORDER BY group_id
            """,
            row => new StoredMembers(
                new StoredGroup(row.Text(0), row.Int(1), row.Text(2), null) { PartitionEpochs = row.IsNull(4) ? null : row.Bytes(4) }, row.Bytes(3)),
            ("@groups", SqlJson.Write(isWanted is null ? groups : groups.Where(isWanted))));
    }

    public static bool SaveGeneration(SqlSession session, StoredGroup group, byte[]? members)
    {
        session.Execute(
            """
            INSERT INTO consumer_groups (group_id, generation, protocol_type, emptied_at, membership, partition_epochs)
            VALUES (@group, @generation, @type, @emptiedAt, @members, @epochs)
            ON CONFLICT (group_id) DO UPDATE SET
              generation = excluded.generation, protocol_type = excluded.protocol_type, emptied_at = excluded.emptied_at,
              membership = excluded.membership, partition_epochs = excluded.partition_epochs
             WHERE consumer_groups.generation <= excluded.generation
            """,
            ("@group", group.Group), ("@generation", group.Generation), ("@type", group.ProtocolType),
            ("@emptiedAt", group.EmptiedAt?.ToUnixTimeMilliseconds()), ("@members", members), ("@epochs", group.PartitionEpochs));
        return true;
    }

    public static bool SetEmptied(SqlSession session, string group, DateTimeOffset? emptiedAt)
    {
        if (emptiedAt is { } at)
        {
            session.Execute(
                "UPDATE consumer_groups SET emptied_at = @at, membership = NULL, partition_epochs = NULL WHERE group_id = @group",
                ("@at", at.ToUnixTimeMilliseconds()), ("@group", group));
        }
        else
        {
            session.Execute("UPDATE consumer_groups SET emptied_at = NULL WHERE group_id = @group", ("@group", group));
        }
        return true;
    }

    public static int Expire(SqlSession session, string group, DateTimeOffset before)
    {
        int expired = session.Execute(
            $"""
            DELETE FROM group_offsets WHERE group_id = @group AND committed_at < @before AND NOT {StagedOffsetSql.IsPending}
               AND NOT EXISTS (SELECT 1 FROM consumer_groups c WHERE c.group_id = @group AND (c.emptied_at IS NULL OR c.emptied_at >= @before))
            """,
            ("@group", group), ("@before", before.ToUnixTimeMilliseconds()));
        session.Execute(
            """
            DELETE FROM consumer_groups WHERE group_id = @group AND emptied_at < @before
               AND NOT EXISTS (SELECT 1 FROM group_offsets o WHERE o.group_id = @group)
               AND NOT EXISTS (SELECT 1 FROM staged_offsets s WHERE s.group_id = @group)
            """,
            ("@group", group), ("@before", before.ToUnixTimeMilliseconds()));
        return expired;
    }

    public static bool DeleteGroup(SqlSession session, string group)
    {
        ShareGroupSql.RefuseShare(session, group, BrokerErrorCode.InconsistentGroupProtocol);
        bool known = Find(session, group) is not null;
        session.Execute("DELETE FROM staged_offsets WHERE group_id = @group", ("@group", group));
        session.Execute("DELETE FROM group_offsets WHERE group_id = @group", ("@group", group));
        session.Execute("DELETE FROM consumer_groups WHERE group_id = @group", ("@group", group));
        return known;
    }

    private static StoredGroup Map(SqlRow row) => new(
        row.Text(0), row.IsNull(1) ? 0 : row.Int(1), row.TextOrNull(2) ?? "",
        row.IsNull(3) ? null : DateTimeOffset.FromUnixTimeMilliseconds(row.Long(3)))
    {
        PartitionEpochs = row.IsNull(4) ? null : row.Bytes(4),
    };
}
