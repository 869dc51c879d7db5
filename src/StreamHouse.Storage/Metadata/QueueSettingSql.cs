using System.Text;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>
/// Removes the queue settings of groups that end, and brings them back with a topic. A deleted topic or a branch carries a copy of them as a page of
/// partition -1, which no leader reads. The caller has raised the cluster's version.
/// </summary>
internal static class QueueSettingSql
{
    private const string Copy = $"{QueueSql.OneQueue} AND partition = -1";

    /// <summary>Ends the groups that have lost their last queue with a deleted topic. A group with members stays.</summary>
    public static bool Release(SqlSession session, TopicId deleted)
    {
        Pack(session, deleted);
        foreach (string group in GroupsOf(session, deleted).Where(group => QueueSql.List(session, group, null).Count == 0))
        {
            if (session.Execute("DELETE FROM queue_groups WHERE group_id = @group AND members IS NULL", ("@group", group)) == 1)
            {
                EndGroup(session, group);
            }
        }
        return true;
    }

    /// <summary>Removes the settings of a deleted group. One with Kafka's defaults keeps them, because Kafka's clients rely on that.</summary>
    public static void EndGroup(SqlSession session, string group)
    {
        Dictionary<string, string> rows = Read(session, group);
        string prefix = PrefixOf(group);
        GroupSettings settings = GroupSettings.Read(rows.ToDictionary(row => row.Key[prefix.Length..], row => row.Value));
        if (QueueDefaults.ApplyTo(settings.RowsOf(GroupName.WithoutPrefix(group))))
        {
            SettingSql.Change(session, rows.ToDictionary(row => row.Key, string? (_) => null));
        }
    }

    /// <summary>Gives each queue of a topic a copy of its group's settings, unless it has one.</summary>
    public static void Pack(SqlSession session, TopicId topic)
    {
        foreach (string group in GroupsOf(session, topic))
        {
            if (Read(session, group) is { Count: > 0 } rows)
            {
                session.Execute(
                    """
                    INSERT INTO queue_pages (group_id, topic_id, partition, page, ranges) VALUES (@group, @topic, -1, 0, @rows)
                    ON CONFLICT (topic_id, group_id, partition, page) DO NOTHING
                    """,
                    ("@group", group), ("@topic", topic.Value), ("@rows", Encoding.UTF8.GetBytes(SqlJson.Write(rows))));
            }
        }
    }

    /// <summary>Gives a group the settings that its queue of a branch carries. If the group has other queues, it keeps its present ones.</summary>
    public static void Unpack(SqlSession session, string group, TopicId branch)
    {
        (string, object?)[] key = [("@group", group), ("@topic", branch.Value)];
        List<byte[]> copies = session.Query($"SELECT ranges FROM queue_pages WHERE {Copy}", static row => row.Bytes(0), key);
        session.Execute($"DELETE FROM queue_pages WHERE {Copy}", key);
        if (copies is [byte[] copy] && QueueSql.List(session, group, null).TrueForAll(row => row.Partition.Topic == branch))
        {
            Dictionary<string, string> rows = SqlJson.Read(Encoding.UTF8.GetString(copy));
            SettingSql.Change(session, RowNamesOf(group).ToDictionary(name => name, name => rows.GetValueOrDefault(name)));
        }
    }

    private static List<string> GroupsOf(SqlSession session, TopicId topic) => session.Query(
        "SELECT DISTINCT group_id FROM queue_partitions WHERE topic_id = @topic ORDER BY group_id",
        static row => row.Text(0), ("@topic", topic.Value));

    private static Dictionary<string, string> Read(SqlSession session, string group)
    {
        (string Name, object? Value)[] names = [.. RowNamesOf(group).Select((name, i) => ($"@name{(char)('a' + i)}", (object?)name))];
        return session.Query(
            $"SELECT name, value FROM cluster_settings WHERE name IN ({string.Join(", ", names.Select(one => one.Name))}) ORDER BY name",
            static row => KeyValuePair.Create(row.Text(0), row.Text(1)), names).ToDictionary();
    }

    private static IEnumerable<string> RowNamesOf(string group) =>
        QueueDefaults.RowNames.Select(name => PrefixOf(group) + GroupSettings.KeyOf(GroupName.WithoutPrefix(group), name));

    private static string PrefixOf(string group) => ClusterSettings.PrefixOf(GroupName.HasPrefix(group) ? group.Split(GroupName.Separator)[1] : "");
}
