using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>topics</c>.</summary>
internal static class TopicSql
{
    private const string GroupOfName = "SELECT coalesce(agent_group, '') FROM topics WHERE name = @name AND deleted_at IS NULL";

    private const string Columns = "id, name, partitions, durability, config, created_at";

    public static bool Create(SqlSession session, TopicDescription topic)
    {
        long version = ClusterVersion.Raise(session);
        RequireFreeName(session, topic);
        return Insert(session, topic, version);
    }

    public static void RequireFreeName(SqlSession session, TopicDescription topic)
    {
        if (session.Query(GroupOfName, row => row.Text(0), ("@name", topic.Name)) is [string group])
        {
            // Clients treat "already exists" as success, but they cannot use a topic of another group.
            throw group == topic.AgentGroup
                ? new BrokerException(BrokerErrorCode.TopicAlreadyExists, $"Topic '{topic.Name}' already exists.")
                : new BrokerException(
                    BrokerErrorCode.InvalidTopic,
                    $"Another agent group uses the name '{topic.Name}'. Choose another name, or connect to a server of that group.");
        }
    }

    /// <summary>Adds the rows of a topic and of its leases.</summary>
    public static bool Insert(SqlSession session, TopicDescription topic, long version)
    {
        session.Execute(
            """
            INSERT INTO topics (id, name, partitions, durability, config, created_at, agent_group, changed)
            VALUES (@id, @name, @partitions, @durability, @config, @createdAt, @group, @version)
            """,
            ("@id", topic.Id.Value), ("@name", topic.Name), ("@partitions", topic.Partitions), ("@durability", Name(topic.Durability)),
            ("@config", SqlJson.Write(topic.Config.Overrides)), ("@createdAt", topic.CreatedAt.ToUnixTimeMilliseconds()),
            ("@group", topic.AgentGroup), ("@version", version));
        AddLeases(session, topic.Id, topic.Name, 0, topic.Partitions, version);
        if (topic.Splits is { } splits)
        {
            SplitSql.Store(session, topic.Id, splits);
        }
        return true;
    }

    public static List<TopicDescription> List(SqlSession session) =>
        SplitSql.AddTo(session, session.Query($"SELECT {Columns} FROM topics WHERE deleted_at IS NULL ORDER BY name", Map));

    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.UnknownTopic"/>.</exception>
    public static TopicDescription Require(SqlSession session, TopicId topic) =>
        SplitSql.AddTo(session, session.Query($"SELECT {Columns} FROM topics WHERE id = @id AND deleted_at IS NULL", Map, ("@id", topic.Value)))
            .SingleOrDefault() ?? throw Unknown(topic);

    public static bool OwnsObject(SqlSession session, string agentGroup, Guid objectId) => session.Scalar(
        """
        SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM topics WHERE coalesce(agent_group, '') <> @group) OR EXISTS (
            SELECT 1 FROM segments s JOIN topics t ON t.id = s.topic_id WHERE s.object_id = @object AND coalesce(t.agent_group, '') = @group)
        """,
        ("@group", agentGroup), ("@object", objectId)) is not null;

    public static List<TopicDescription> ListChanged(SqlSession session, long since) => SplitSql.AddTo(
        session,
        session.Query(
            $"SELECT {Columns} FROM topics WHERE deleted_at IS NULL AND {ClusterVersion.IsNewer("changed")} ORDER BY name", Map, ("@since", since)));

    public static List<TopicId> ListDeletedSince(SqlSession session, long since) => session.Query(
        $"SELECT id FROM topics WHERE deleted_at IS NOT NULL AND {ClusterVersion.IsNewer("changed")}",
        row => new TopicId(row.Guid(0)), ("@since", since));

    public static List<TopicId> ListDeleted(SqlSession session) =>
        session.Query(
            """
            SELECT t.id FROM topics t WHERE t.deleted_at IS NOT NULL
               AND EXISTS (SELECT 1 FROM partition_leases l WHERE l.topic_id = t.id) ORDER BY t.deleted_at, t.id
            """,
            row => new TopicId(row.Guid(0)));

    public static TopicConfig ChangeConfig(SqlSession session, TopicId topic, Func<TopicConfig, TopicConfig> change)
    {
        // Other changes of topics wait from here on.
        long version = ClusterVersion.Raise(session);
        string text = session.Query("SELECT config FROM topics WHERE id = @id AND deleted_at IS NULL", row => row.Text(0), ("@id", topic.Value))
            .SingleOrDefault() ?? throw Unknown(topic);
        Dictionary<string, string> stored = SqlJson.Read(text);
        TopicConfig config = SplitSql.CheckConfig(session, topic, ReadConfig(stored), change(ReadConfig(stored)));
        session.Execute(
            "UPDATE topics SET config = @config, agent_group = @group, changed = @version WHERE id = @id",
            ("@config", SqlJson.Write(config.Overrides.Concat(stored.Where(IsOfNewerVersion)))), ("@group", config.AgentGroup),
            ("@version", version), ("@id", topic.Value));
        return config;
    }

    public static TopicConfig? FindConfig(SqlSession session, TopicId topic) => session.Query(
        "SELECT config FROM topics WHERE id = @id AND deleted_at IS NULL", row => ReadConfig(SqlJson.Read(row.Text(0))), ("@id", topic.Value))
        .SingleOrDefault();

    public static bool AddPartitions(SqlSession session, TopicId topic, int partitions)
    {
        Grow(session, topic, partitions);
        if (SplitSql.IsSplit(session, topic))
        {
            throw SplitRules.RefuseGrowth();
        }
        string? obstacle = MirrorSql.IsCopying(session, topic) ? "is a mirror. Add the partitions at its source"
            : FindConfig(session, topic)!.IsSealed ? "is sealed, so it gets no new partitions"
            : null;
        return obstacle is null ? true : throw new BrokerException(BrokerErrorCode.TopicReadOnly, $"The topic {obstacle}.");
    }

    /// <summary>Adds partitions to any topic. Returns the number that it had before.</summary>
    public static int Grow(SqlSession session, TopicId topic, int partitions)
    {
        long version = ClusterVersion.Raise(session);
        (string name, int current) = session.Query(
            "SELECT name, partitions FROM topics WHERE id = @id AND deleted_at IS NULL", row => (row.Text(0), row.Int(1)), ("@id", topic.Value))
            .Cast<(string, int)?>().SingleOrDefault() ?? throw Unknown(topic);
        if (partitions <= current)
        {
            throw new BrokerException(BrokerErrorCode.InvalidPartitions,
                $"The topic has {current} partitions. The number can only grow, so it cannot become {partitions}.");
        }
        session.Execute("UPDATE topics SET partitions = @new, changed = @version WHERE id = @id",
            ("@new", partitions), ("@version", version), ("@id", topic.Value));
        AddLeases(session, topic, name, current, partitions, version);
        return current;
    }

    public static bool Delete(SqlSession session, TopicId topic)
    {
        long version = ClusterVersion.Raise(session);
        if (session.Execute(
            $"UPDATE topics SET deleted_at = {session.Dialect.Now}, changed = @version WHERE id = @id AND deleted_at IS NULL",
            ("@version", version), ("@id", topic.Value)) != 1)
        {
            throw Unknown(topic);
        }
        LeaseSql.Lock(session, topic);
        session.Execute("UPDATE partition_leases SET epoch = epoch + 1, holder = NULL WHERE topic_id = @id", ("@id", topic.Value));
        session.Execute(
            "UPDATE topics SET last_epoch = (SELECT coalesce(max(epoch), 0) FROM partition_leases WHERE topic_id = @id) WHERE id = @id", ("@id", topic.Value));
        return true;
    }

    private static void AddLeases(SqlSession session, TopicId topic, string name, int from, int to, long version)
    {
        // Clients remember the epochs of a deleted topic. Some ignore lower ones of a new topic with that name, and never read it. So the first leader gets
        // the epoch of the last one. The deletion and taking the lease raise it by one each.
        long last = session.Scalar(
            """
            SELECT coalesce(max(l.epoch), 0) FROM partition_leases l JOIN topics t ON t.id = l.topic_id
            WHERE t.name = @name AND t.deleted_at IS NOT NULL
            """,
            ("@name", name))!.Value;
        long epoch = Math.Max(0, last - 2);
        long after = session.Scalar("UPDATE group_ids SET next_id = next_id + @count RETURNING next_id", ("@count", to - from))!.Value;
        long firstGroup = after - (to - from);
        session.ExecuteMany(
            """
            INSERT INTO partition_leases (topic_id, partition, group_id, epoch, end_offset, log_start_offset, changed)
            VALUES (@topic, @partition, @group, @epoch, 0, 0, @version)
            """,
            Enumerable.Range(from, to - from).ToArray(),
            ["@topic", "@partition", "@group", "@epoch", "@version"],
            (partition, values) =>
            {
                values[0] = topic.Value;
                values[1] = partition;
                values[2] = firstGroup + (partition - from);
                values[3] = epoch;
                values[4] = version;
            });
    }

    private static TopicDescription Map(SqlRow row) => new(
        new TopicId(row.Guid(0)), row.Text(1), row.Int(2), Durability(row.Text(3)), ReadConfig(SqlJson.Read(row.Text(4))),
        DateTimeOffset.FromUnixTimeMilliseconds(row.Long(5)));

    // During an upgrade, newer servers may store settings that this one does not know. It keeps them, and ignores them.
    private static TopicConfig ReadConfig(Dictionary<string, string> stored) => TopicConfig.Parse(stored.Where(s => !IsOfNewerVersion(s)));

    private static bool IsOfNewerVersion(KeyValuePair<string, string> setting) => TopicSettings.Find(setting.Key) is null;

    private static string Name(Durability durability) => durability switch
    {
        Contracts.Topics.Durability.Local => "local",
        Contracts.Topics.Durability.Object => "object",
        Contracts.Topics.Durability.Quorum => "quorum",
        _ => throw new ArgumentOutOfRangeException(nameof(durability), durability, "Not a durability."),
    };

    public static Durability Durability(string name) => name switch
    {
        "local" => Contracts.Topics.Durability.Local,
        "object" => Contracts.Topics.Durability.Object,
        "quorum" => Contracts.Topics.Durability.Quorum,
        _ => throw new BrokerException(BrokerErrorCode.DataDamaged, $"The metadata contains an unknown durability '{name}'."),
    };

    public static BrokerException Unknown(TopicId topic) => new(BrokerErrorCode.UnknownTopic, $"There is no live topic with id {topic}.");
}

/// <summary>Converts values from and to JSON columns and parameters.</summary>
[JsonSerializable(typeof(Dictionary<string, string>))]
[JsonSerializable(typeof(long[][]))]
[JsonSerializable(typeof(string[][]))]
internal sealed partial class SqlJson : JsonSerializerContext
{
    public static string Write(IEnumerable<KeyValuePair<string, string>> map) =>
        JsonSerializer.Serialize(new Dictionary<string, string>(map), Default.DictionaryStringString);

    public static Dictionary<string, string> Read(string json) => JsonSerializer.Deserialize(json, Default.DictionaryStringString) ?? [];

    /// <summary>The document for <see cref="SqlDialect.RowsOf"/> with one text in each row.</summary>
    public static string Write(IEnumerable<string> texts) =>
        JsonSerializer.Serialize(texts.Select(t => new[] { t }).ToArray(), Default.StringArrayArray);

    /// <summary>The document for <see cref="SqlDialect.RowsOf"/> with topic, partition and epoch of each lease, in the order of their keys.</summary>
    public static string Write(IEnumerable<HeldLease> leases) => Write(leases.Select(static lease => (lease.Partition, lease.Epoch)));

    public static string Write(IEnumerable<(TopicPartition Partition, long Number)> rows)
    {
        ArrayBufferWriter<byte> document = new();
        using (Utf8JsonWriter json = new(document))
        {
            json.WriteStartArray();
            foreach ((TopicPartition partition, long number) in rows.OrderBy(l => l.Partition.Topic.Value).ThenBy(l => l.Partition.Partition))
            {
                json.WriteStartArray();
                json.WriteStringValue(partition.Topic.Value);
                json.WriteNumberValue(partition.Partition);
                json.WriteNumberValue(number);
                json.WriteEndArray();
            }
            json.WriteEndArray();
        }
        return Encoding.UTF8.GetString(document.WrittenSpan);
    }
}
