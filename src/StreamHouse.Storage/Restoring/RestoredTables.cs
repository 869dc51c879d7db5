using System.Security.Cryptography;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Recovery.Repair;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Storage.Restoring;

/// <summary>Turns the tables of a checkpoint into those of a cluster that can start.</summary>
internal static class RestoredTables
{
    /// <summary>Beyond the groups that the lost database may have given out, which node logs and replicas still know.</summary>
    private const long GroupMargin = 100_000_000;

    private const int GroupsPerMillisecond = 1000;

    /// <summary>Forgets the former servers, and gives each topic a durability that the new ones have.</summary>
    public static void Prepare(SqlSession session, CheckpointIndex index, bool isFleet)
    {
        session.Execute("UPDATE partition_leases SET holder = NULL, successor = NULL, reserved_until = NULL");
        session.Execute("UPDATE agents SET draining = 0");
        session.Execute("UPDATE recovery SET wanted = 0, attempts = 0, due_since = NULL, failure = NULL");

        // Every Kafka Streams application is stopped now. Only its mark still prevents a split of its topics.
        List<string> streams =
        [
            .. GroupSql.List(session).Where(StoredReaders.WasStreams).Select(group => group.Group),
            .. GroupSql.ListMembers(session, isWanted: null).Where(StoredReaders.IsStreams).Select(members => members.Group.Group),
        ];

        // Offsets expire by these times. Those of an old backup would be gone before their consumers are back.
        session.Execute($"UPDATE consumer_groups SET membership = NULL, partition_epochs = NULL, emptied_at = {session.Dialect.Now}");
        session.Execute($"UPDATE group_offsets SET committed_at = {session.Dialect.Now}");
        session.ExecuteMany(
            "UPDATE consumer_groups SET partition_epochs = @mark WHERE group_id = @group", streams, ["@mark", "@group"],
            static (group, values) => (values[0], values[1]) = (StoredReaders.StreamsMark.ToArray(), group));

        // A branch may have been finished and written to since. Its records must count as those of an unknown topic, not of a deleted one.
        RemoveRowsOf(session, "name = ''");
        session.Execute("DELETE FROM topics WHERE name = ''");
        foreach (string table in BranchSql.OfGroups)
        {
            session.Execute($"DELETE FROM {table} WHERE topic_id NOT IN (SELECT topic_id FROM partition_leases)");
        }
        session.Execute("UPDATE queue_groups SET members = NULL");
        if (isFleet)
        {
            session.Execute("UPDATE topics SET durability = 'object' WHERE durability = 'local'");
        }
        else
        {
            session.Execute("UPDATE topics SET durability = 'local' WHERE durability = 'quorum'");
            LostTails.ForgetReplicas(session);
        }
        if (index.Contents.HasLogins)
        {
            // The secret's document also says that logins are required. Without it, a forgotten setting would open the cluster.
            string secret = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
            session.Execute("INSERT INTO access_rules VALUES ('secret', @rule)", ("@rule", $$$"""{"secret":{"key":"{{{secret}}}","hasLogins":true}}"""));
        }
    }

    /// <summary>Leaves only what a backup has: the objects of live topics, and no tails.</summary>
    public static void CutToBackup(SqlSession session)
    {
        RemoveRowsOf(session, "deleted_at IS NOT NULL");
        session.Execute("UPDATE topics SET kept_in = 0 WHERE deleted_at IS NOT NULL");
        session.Execute("DELETE FROM objects WHERE NOT EXISTS (SELECT 1 FROM segments WHERE object_id = objects.id)");
        session.Execute("DELETE FROM deleted_groups");
        LostTails.Cut(session);

        // Otherwise retention would empty an old backup within a minute.
        PauseCleanup(session);
    }

    /// <summary>Stops retention and compaction in all topics, until the operator resumes them.</summary>
    public static void PauseCleanup(SqlSession session)
    {
        foreach (TopicDescription topic in CheckpointDatabase.ListTopics(session))
        {
            TopicSql.ChangeConfig(session, topic.Id, Paused);
        }
    }

    /// <summary>Gives the quorum partitions of a backup new Raft groups. Otherwise old replica folders would bring later records back.</summary>
    /// <remarks>Call it in the new era. Two restores of one backup have the same era, so the clock keeps their groups apart.</remarks>
    public static void ReplaceGroups(SqlSession session)
    {
        long first = session.Scalar($"SELECT max(next_id, {session.Dialect.Now} * {GroupsPerMillisecond}) FROM group_ids")!.Value;
        int replaced = session.Execute(
            """
            UPDATE partition_leases SET group_id = @first + former.earlier
              FROM (SELECT group_id AS id, row_number() OVER (ORDER BY group_id) - 1 AS earlier FROM partition_leases
                     WHERE topic_id IN (SELECT id FROM topics WHERE durability = 'quorum')) AS former
             WHERE group_id = former.id
            """,
            ("@first", first));
        session.Execute("UPDATE group_ids SET next_id = @next", ("@next", first + replaced));
    }

    /// <summary>Adds the partitions that only objects know. Returns the former name of each new topic.</summary>
    public static List<RecoveredTopic> AddUnknown(SqlSession session, IReadOnlyList<UnknownPartition> partitions, DateTimeOffset now)
    {
        session.Execute($"UPDATE group_ids SET next_id = next_id + {GroupMargin}");
        HashSet<TopicId> known = [.. TopicSql.List(session).Select(topic => topic.Id)];
        List<RecoveredTopic> recovered = [];
        foreach (IGrouping<TopicId, UnknownPartition> topic in partitions.GroupBy(found => found.Partition.Topic))
        {
            int count = topic.Max(found => found.Partition.Partition) + 1;
            if (known.Contains(topic.Key))
            {
                _ = MirrorSql.Grow(session, topic.Key, count, replicas: null) || TopicSql.Grow(session, topic.Key, count) > 0;
                continue;
            }

            // The former name may be taken, and the ACLs and masks that protected it may be lost.
            recovered.Add(new RecoveredTopic($"recovered-{topic.Key.Value:N}", topic.First().Topic));
            TopicSql.Create(session, new TopicDescription(topic.Key, recovered[^1].Name, count, Durability.Object, Paused(TopicConfig.Default), now));
        }
        session.ExecuteMany(
            "UPDATE partition_leases SET epoch = 0, log_start_offset = @first, end_offset = @first WHERE topic_id = @topic AND partition = @partition",
            partitions, ["@first", "@topic", "@partition"],
            static (found, values) => (values[0], values[1], values[2]) = (found.FirstOffset ?? 0, found.Partition.Topic.Value, found.Partition.Partition));
        return recovered;
    }

    /// <summary>Leaves a note for the audit log of the first server.</summary>
    public static void Finish(SqlSession session, bool isRebuild, string note)
    {
        session.Execute("UPDATE cluster SET stopped_milestone = milestone");
        session.Execute("UPDATE recovery SET rebuilt = @rebuilt, note = @note", ("@rebuilt", isRebuild ? 1 : 0), ("@note", note));
    }

    private static TopicConfig Paused(TopicConfig config) => config.With(TopicConfig.CleanupPausedName, "true");

    private static void RemoveRowsOf(SqlSession session, string topics)
    {
        string ofTopics = $"WHERE topic_id IN (SELECT id FROM topics WHERE {topics})";
        List<Guid> objects = session.Query($"SELECT DISTINCT object_id FROM segments {ofTopics}", static row => row.Guid(0));
        foreach (string table in BranchSql.Copied.Select(copied => copied.Table).Concat(MirrorSql.Tables).Append(SplitSql.Table))
        {
            session.Execute($"DELETE FROM {table} {ofTopics}");
        }
        ObjectSql.ReleaseUnused(session, objects);
    }
}
