using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>
/// Transactions on <c>mirrors</c>, <c>mirror_patterns</c> and <c>region_topics</c>. Each row has a JSON document. The columns beside it have what
/// other transactions read or change, and they win over the document.
/// </summary>
internal static class MirrorSql
{
    /// <summary>The tables with rows of a topic.</summary>
    public static readonly string[] Tables = ["mirrors", "mirror_epochs", "mirror_promotions", "link_reports", "region_topics", "tombstone_fences"];

    private const string OfLiveTopics = "topic_id IN (SELECT id FROM topics WHERE deleted_at IS NULL)";
    private const long RefreshOffsetsMs = 3_600_000;

    // Values of group_offsets.copied.
    private const int Copied = (int)OffsetOrigin.Copied, Inherited = (int)OffsetOrigin.Inherited;

    public static LinkRows Read(SqlSession session) => new(
        session.Query(
            $"SELECT document, version, promoted_partitions FROM mirrors WHERE {OfLiveTopics} ORDER BY topic_id",
            static row => JsonSerializer.Deserialize(row.Text(0), MirrorJson.Default.StoredMirror)! with
            {
                Version = row.Long(1),
                PromotedPartitions = row.Int(2),
            }),
        session.Query(
            "SELECT document, version FROM mirror_patterns ORDER BY id",
            static row => JsonSerializer.Deserialize(row.Text(0), MirrorJson.Default.StoredPattern)! with { Version = row.Long(1) }),
        session.Query(
            $"SELECT document, version, replica FROM region_topics WHERE {OfLiveTopics} ORDER BY topic_id",
            static row =>
                JsonSerializer.Deserialize(row.Text(0), MirrorJson.Default.StoredRegion)! with { Version = row.Long(1), Replica = row.Long(2) }));

    /// <summary>Returns the document of one mirror, or null.</summary>
    public static StoredMirror? Find(SqlSession session, TopicId topic) => session.Query(
        "SELECT document FROM mirrors WHERE topic_id = @id",
        static row => JsonSerializer.Deserialize(row.Text(0), MirrorJson.Default.StoredMirror), ("@id", topic.Value)).SingleOrDefault();

    public static bool Create(
        SqlSession session, TopicDescription topic, IReadOnlyList<ReplicaSet>? replicas, StoredMirror mirror, TopicId? replaced, long producerIdBase,
        IReadOnlyList<KeptOffsets> kept)
    {
        ClusterVersion.Raise(session);
        bool isReset = replaced is { } former && IsCopying(session, former);
        long formerPartitions = session.Scalar("SELECT partitions FROM topics WHERE id = @id", ("@id", replaced?.Value ?? Guid.Empty)) ?? 0;
        if (replaced is { } present)
        {
            // Otherwise it could have acknowledged records that its branch lacks.
            _ = IsCopying(session, present) || TopicSql.FindConfig(session, present)?.IsSealed == true
                ? TopicSql.Delete(session, present)
                : throw new BrokerException(
                    BrokerErrorCode.InvalidRequest, $"'{topic.Name}' has become writable or was deleted, so it was not replaced.");
        }
        _ = replicas is null ? TopicSql.Create(session, topic) : ReplicaSql.CreateTopic(session, topic, replicas);
        Insert(session, mirror, producerIdBase);
        GateSql.BeginCopying(session, topic.Id, fromPartition: 0);
        session.ExecuteMany(
            $"""
            INSERT INTO group_offsets (group_id, topic_id, partition, "offset", leader_epoch, metadata, committed_at, copied)
            SELECT group_id, @id, partition, CASE WHEN "offset" < @min THEN @min WHEN "offset" > @max THEN @max ELSE "offset" END, -1, metadata,
                   committed_at, {(isReset ? "copied" : $"{Inherited}")}
              FROM group_offsets WHERE topic_id = @replaced AND partition = @partition AND "offset" >= 0
            """,
            [.. kept.Where(k => k.Partition < topic.Partitions)], ["@id", "@replaced", "@partition", "@min", "@max"],
            (k, values) => (values[0], values[1], values[2], values[3], values[4]) = (topic.Id.Value, replaced?.Value, k.Partition, k.Min, k.Max));
        QueueCopySql.Keep(session, topic.Id, replaced, [.. kept.Where(k => k.Partition < topic.Partitions)], isReset);

        // The source may have got partitions that the replaced topic never had.
        StartLocalGroups(
            session, topic.Id, kept.Where(k => k.Partition >= formerPartitions && k.Partition < topic.Partitions).Select(k => (k.Partition, k.Min)));

        // Only a higher epoch tells clients that the offsets of this name have changed their meaning.
        session.Execute(
            "UPDATE partition_leases SET epoch = epoch + (SELECT count(*) * 2 FROM topics WHERE id = @replaced) WHERE topic_id = @id",
            ("@replaced", replaced?.Value ?? Guid.Empty), ("@id", topic.Id.Value));
        return true;
    }

    /// <summary>Gives an offset in a mirror's new partitions to each group that gets none from the source. It could skip to their ends.</summary>
    public static void StartLocalGroups(SqlSession session, TopicId topic, IEnumerable<(int Partition, long Offset)> starts)
    {
        List<(string Group, int Mark)> groups = session.Query(
            $"SELECT group_id, min(copied) FROM group_offsets WHERE topic_id = @id GROUP BY group_id HAVING min(copied) <> {Copied}",
            static row => (row.Text(0), row.Int(1)), ("@id", topic.Value));
        session.ExecuteMany(
            $"""
            INSERT INTO group_offsets (group_id, topic_id, partition, "offset", leader_epoch, committed_at, copied)
            VALUES (@group, @id, @partition, @offset, -1, {session.Dialect.Now}, @mark) ON CONFLICT (group_id, topic_id, partition) DO NOTHING
            """,
            [.. groups.OrderBy(g => g.Group, StringComparer.Ordinal)
                .SelectMany(_ => starts.Order(), (g, s) => (g.Group, g.Mark, s.Partition, s.Offset))],
            ["@group", "@id", "@partition", "@offset", "@mark"],
            (o, values) => (values[0], values[1], values[2], values[3], values[4]) = (o.Group, topic.Value, o.Partition, o.Offset, o.Mark));
    }

    public static bool TurnInto(SqlSession session, StoredMirror mirror, Dictionary<int, long> finalOffsets, long producerIdBase)
    {
        ClusterVersion.Raise(session);
        (string, object?) id = ("@id", mirror.Topic.Value);
        if (GateSql.ReadFinalOffsets(session, mirror.Topic) is not { } stored || !stored.ToHashSet().SetEquals(finalOffsets)
            || session.Scalar("SELECT partitions FROM topics WHERE id = @id", id) != stored.Count)
        {
            return false;
        }
        long version = session.Scalar("SELECT version FROM mirrors WHERE topic_id = @id", id) ?? 0;
        Forget(session, mirror.Topic);
        Insert(session, mirror with { Version = version }, producerIdBase);
        TopicSql.ChangeConfig(session, mirror.Topic, static config => config.Without(TopicConfig.SealedName));
        session.Execute(
            """
            INSERT INTO mirror_epochs (topic_id, partition, epoch, from_offset)
            SELECT topic_id, partition, -1, 0 FROM partition_leases WHERE topic_id = @id AND end_offset > 0
            """,
            id);
        int mark = mirror.InheritsOffsets ? Inherited : Copied;
        session.Execute($"UPDATE group_offsets SET copied = {mark}, leader_epoch = -1 WHERE topic_id = @id", id);
        session.Execute("UPDATE queue_partitions SET copied = 1 WHERE topic_id = @id", id);
        return true;
    }

    public static bool Grow(SqlSession session, TopicId topic, int partitions, IReadOnlyList<ReplicaSet>? replicas)
    {
        ClusterVersion.Raise(session);
        if (!IsCopying(session, topic))
        {
            return false;
        }
        GateSql.BeginCopying(session, topic, TopicSql.Grow(session, topic, partitions));
        return replicas is null || ReplicaSql.Place(session, topic, partitions, replicas);
    }

    public static bool TryChange(SqlSession session, StoredMirror mirror, IReadOnlyList<CopiedOffset> offsets)
    {
        (string, object?) id = ("@id", mirror.Topic.Value);
        bool promotes = mirror is { Phase: MirrorPhase.Promoted, PromotedPartitions: 0 };
        if (promotes)
        {
            ClusterVersion.Raise(session);
        }
        if (session.Execute(
            "UPDATE mirrors SET document = @document, version = version + 1 WHERE topic_id = @id AND version = @version",
            ("@document", JsonSerializer.Serialize(mirror, MirrorJson.Default.StoredMirror)), id, ("@version", mirror.Version)) == 0)
        {
            return false;
        }
        CopyOffsets(session, offsets);
        if (promotes)
        {
            session.Execute("UPDATE mirrors SET promoted_partitions = (SELECT partitions FROM topics WHERE id = @id) WHERE topic_id = @id", id);
        }
        return true;
    }

    public static bool TryForget(SqlSession session, TopicId topic)
    {
        ClusterVersion.Raise(session);
        return session.Scalar(
            """
            SELECT 1 FROM mirrors WHERE topic_id = @id
               AND (promoted_partitions = 0 OR promoted_partitions > (SELECT count(*) FROM mirror_promotions WHERE topic_id = @id))
            """,
            ("@id", topic.Value)) is null && Forget(session, topic);
    }

    public static bool Forget(SqlSession session, TopicId topic)
    {
        foreach (string table in Tables)
        {
            session.Execute($"DELETE FROM {table} WHERE topic_id = @id", ("@id", topic.Value));
        }
        return true;
    }

    public static bool CopyOffsets(SqlSession session, IReadOnlyList<CopiedOffset> offsets)
    {
        List<CopiedOffset[]> queues = QueueCopySql.Plan(session, offsets);

        // The locks keep a promotion from passing between the check and the commit. A deleted topic keeps its row of mirrors for a while.
        const string IsCopying =
            "SELECT 1 FROM mirrors WHERE topic_id = @id AND promoted_partitions = 0 "
            + "AND EXISTS (SELECT 1 FROM topics WHERE id = @id AND deleted_at IS NULL)";
        HashSet<TopicId> copying =
        [
            .. offsets.Select(o => o.Partition.Topic).Distinct().OrderBy(t => t.Value).Where(t => session.LockShared(IsCopying, ("@id", t.Value))),
        ];
        queues.FindAll(starts => copying.Contains(starts[0].Partition.Topic)).ForEach(starts => QueueCopySql.Copy(session, starts));
        CopiedOffset[] ordered =
        [
            .. offsets.Where(o => !o.IsOfQueue && copying.Contains(o.Partition.Topic)).OrderBy(o => o.Group, StringComparer.Ordinal)
                .ThenBy(o => o.Partition, TopicPartition.KeyOrder),
        ];
        session.ExecuteMany(
            $"DELETE FROM group_offsets WHERE group_id = @group AND topic_id = @topic AND partition = @partition AND copied = {Copied}",
            Array.FindAll(ordered, static o => o.Offset < 0), ["@group", "@topic", "@partition"],
            static (o, values) => (values[0], values[1], values[2]) = (o.Group, o.Partition.Topic.Value, o.Partition.Partition));
        session.ExecuteMany(
            $"""
            INSERT INTO group_offsets (group_id, topic_id, partition, "offset", leader_epoch, metadata, committed_at, copied)
            VALUES (@group, @topic, @partition, @offset, -1, @metadata, {session.Dialect.NowOrStamp}, {Copied})
            ON CONFLICT (group_id, topic_id, partition) DO UPDATE SET
              "offset" = excluded."offset", metadata = excluded.metadata, committed_at = excluded.committed_at, copied = {Copied}
             WHERE group_offsets.copied <> 0
               AND (group_offsets."offset" <> excluded."offset" OR coalesce(group_offsets.metadata, '') <> coalesce(excluded.metadata, '')
                    OR group_offsets.copied = {Inherited} OR group_offsets.committed_at < excluded.committed_at - {RefreshOffsetsMs})
            """,
            Array.FindAll(ordered, static o => o.Offset >= 0),
            ["@group", "@topic", "@partition", "@offset", "@metadata", "@stamp"],
            (o, values) =>
            {
                (values[0], values[1], values[2], values[3]) = (o.Group, o.Partition.Topic.Value, o.Partition.Partition, o.Offset);
                values[4] = OffsetMetadata.Write(session.Dialect, o.Metadata);
                values[5] = o.StampMs ?? 0;
            });
        return true;
    }

    public static bool TryChange(SqlSession session, StoredPattern pattern) => session.Execute(
        pattern.Version == 0
            ? "INSERT INTO mirror_patterns (id, version, document) VALUES (@id, @version + 1, @document) ON CONFLICT (id) DO NOTHING"
            : "UPDATE mirror_patterns SET document = @document, version = version + 1 WHERE id = @id AND version = @version",
        ("@id", pattern.Id), ("@version", pattern.Version), ("@document", JsonSerializer.Serialize(pattern, MirrorJson.Default.StoredPattern))) == 1;

    public static int DeletePattern(SqlSession session, Guid id) => session.Execute("DELETE FROM mirror_patterns WHERE id = @id", ("@id", id));

    public static bool TryChange(SqlSession session, StoredRegion region) => session.Execute(
        region.Version == 0
            ? """
              INSERT INTO region_topics (topic_id, version, replica, document)
              SELECT id, @version + 1, @replica, @document FROM topics WHERE id = @id AND (deleted_at IS NULL OR id IN (SELECT id FROM holds))
              ON CONFLICT (topic_id) DO NOTHING
              """
            : "UPDATE region_topics SET document = @document, replica = @replica, version = version + 1 WHERE topic_id = @id AND version = @version",
        ("@id", region.Topic.Value), ("@version", region.Version), ("@replica", region.Replica),
        ("@document", JsonSerializer.Serialize(region, MirrorJson.Default.StoredRegion))) == 1;

    /// <summary>Ends the replica id of one active-active topic, or of all, because their logs may have lost records.</summary>
    public static void EndReplicas(SqlSession session, TopicId? topic)
    {
        string where = $"WHERE topic_id = coalesce(CAST(@id AS {session.Dialect.UuidType}), topic_id)";
        session.Execute($"UPDATE region_topics SET replica = 0, version = version + 1 {where}", ("@id", topic?.Value));
        session.Execute($"DELETE FROM tombstone_fences {where}", ("@id", topic?.Value));
    }

    /// <summary>Stops a mirror to which a repair has added records. Local producers may have written them, after a promotion that is lost.</summary>
    public static void StopRepaired(SqlSession session, TopicId topic)
    {
        if (IsCopying(session, topic) && Read(session).Mirrors.FirstOrDefault(m => m.Topic == topic) is { Divergence: null } mirror)
        {
            const string Reason = "The mirror has records that are newer than its restored metadata. If it was promoted, promote it again by force.";
            TryChange(session, mirror with { Divergence = Reason }, []);
        }
    }

    /// <summary>Whether a topic is a mirror that is not promoted.</summary>
    public static bool IsCopying(SqlSession session, TopicId topic) =>
        session.Scalar("SELECT 1 FROM mirrors WHERE topic_id = @id AND promoted_partitions = 0", ("@id", topic.Value)) is not null;

    private static void Insert(SqlSession session, StoredMirror mirror, long producerIdBase)
    {
        session.Execute(
            "INSERT INTO mirrors (topic_id, version, promoted_partitions, document) VALUES (@id, @version, 0, @document)",
            ("@id", mirror.Topic.Value), ("@version", mirror.Version + 1),
            ("@document", JsonSerializer.Serialize(mirror, MirrorJson.Default.StoredMirror)));
        session.Execute($"UPDATE producer_ids SET next_id = @base WHERE next_id < {StoredMirror.ProducerIdMin}", ("@base", producerIdBase));
    }
}

/// <summary>The documents of <see cref="MirrorSql"/>. Their fields and numbers are stored, so they are only added to.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(StoredMirror))]
[JsonSerializable(typeof(StoredPattern))]
[JsonSerializable(typeof(StoredRegion))]
internal sealed partial class MirrorJson : JsonSerializerContext;
