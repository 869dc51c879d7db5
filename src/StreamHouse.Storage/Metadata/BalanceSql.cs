using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>The transactions of <see cref="IBalanceStore"/>.</summary>
internal static class BalanceSql
{
    public const int StepsMax = 2000;

    private const string Newest = "(SELECT coalesce(max(number), 0) FROM balance_steps WHERE agent_group = @group)";

    public static int Report(SqlSession session, Guid incarnation, MeasuredLoad load) => session.Execute(
        $"UPDATE sessions SET load_report = @report, load_reported_at = {session.Dialect.Now} WHERE incarnation = @me",
        ("@report", JsonSerializer.Serialize(load, BalanceJson.Default.MeasuredLoad)), ("@me", incarnation));

    public static List<ReportedLoad> ListLoads(SqlSession session, string agentGroup) => session.Query(
        $"""
        SELECT incarnation, agent_id, load_report, load_reported_at, {session.Dialect.Now} - load_reported_at FROM sessions
         WHERE load_report IS NOT NULL AND coalesce(agent_group, '') = @group ORDER BY agent_id
        """,
        static row => new ReportedLoad(
            row.Guid(0), row.Text(1), JsonSerializer.Deserialize(row.Text(2), BalanceJson.Default.MeasuredLoad)!,
            DateTimeOffset.FromUnixTimeMilliseconds(row.Long(3)), TimeSpan.FromMilliseconds(row.Long(4))),
        ("@group", agentGroup));

    public static List<StoredStep> ListSteps(SqlSession session, string agentGroup, int count, TimeSpan within) => session.Query(
        $"""
        SELECT number, action, topic_id, partition, topic_name, from_agent, to_agent, bytes_per_second, reason, refusal, made_at,
               {session.Dialect.Now} - made_at
          FROM balance_steps WHERE agent_group = @group AND (number > {Newest} - @count OR abs({session.Dialect.Now} - made_at) < @within)
         ORDER BY number DESC
        """,
        static row => new StoredStep(
            row.Long(0),
            new BalanceStep(
                (Client.BalanceStepKind)row.Int(1), new TopicPartition(new TopicId(row.Guid(2)), row.Int(3)),
                row.Text(4), row.Text(5), row.TextOrNull(6),
                row.Long(7), row.Text(8))
            {
                Refusal = row.TextOrNull(9),
            },
            DateTimeOffset.FromUnixTimeMilliseconds(row.Long(10)), TimeSpan.FromMilliseconds(row.Long(11))),
        ("@group", agentGroup), ("@count", count), ("@within", (long)within.TotalMilliseconds));

    // Changes of holders, pins, replicas and settings raise the version too, so none can come between the checks and the commit.
    public static bool Store(SqlSession session, BalancePlan plan)
    {
        long version = ClusterVersion.Raise(session);
        if (!IsByBalancer(session, plan) || session.Scalar($"SELECT {Newest}", ("@group", plan.AgentGroup)) != plan.After
            || (plan.Rows.Count > 0 && !TryChangeRows(session, plan, version)))
        {
            return false;
        }
        session.ExecuteMany(
            $"""
            INSERT INTO balance_steps (
                agent_group, number, action, topic_id, partition, topic_name, from_agent, to_agent, bytes_per_second, reason, refusal, made_at)
            VALUES (@group, @number, @action, @topic, @partition, @name, @from, nullif(@to, ''), @bytes, @reason, nullif(@refusal, ''),
                    {session.Dialect.Now})
            """,
            [.. plan.Steps.Index()],
            ["@group", "@number", "@action", "@topic", "@partition", "@name", "@from", "@to", "@bytes", "@reason", "@refusal"],
            (numbered, values) =>
            {
                BalanceStep step = numbered.Item;
                (values[0], values[1], values[2]) = (plan.AgentGroup, plan.After + numbered.Index + 1, (int)step.Action);
                (values[3], values[4], values[5]) = (step.Partition.Topic.Value, step.Partition.Partition, step.TopicName);
                (values[6], values[7], values[8]) = (step.From, step.To ?? "", step.BytesPerSecond);
                (values[9], values[10]) = (step.Reason, step.Refusal ?? "");
            });
        session.Execute(
            "DELETE FROM balance_steps WHERE agent_group = @group AND number <= @old",
            ("@group", plan.AgentGroup), ("@old", plan.After + plan.Steps.Count - StepsMax));
        return true;
    }

    /// <summary>Clears the balancer's choices in an agent group, if a changed setting turns its balancer off.</summary>
    public static void FollowSetting(SqlSession session, string name, string? value, long version)
    {
        string group = name[..Math.Max(0, name.LastIndexOf('/'))];
        if (name != SettingOf(group) || value == ClusterSettings.BalanceByLoad)
        {
            return;
        }
        const string Placed = "balanced_agent IS NOT NULL AND topic_id IN (SELECT id FROM topics WHERE coalesce(agent_group, '') = @group)";
        session.Lock($"SELECT 1 FROM partition_leases WHERE {Placed} ORDER BY topic_id, partition", ("@group", group));
        session.Execute(
            $"UPDATE partition_leases SET balanced_agent = NULL, changed = @version WHERE {Placed}", ("@version", version), ("@group", group));
    }

    private static string SettingOf(string agentGroup) =>
        agentGroup.Length == 0 ? ClusterSettings.BalanceName : $"{agentGroup}/{ClusterSettings.BalanceName}";

    // A lease keeps its holder after the holder's session has ended.
    private static bool IsByBalancer(SqlSession session, BalancePlan plan) =>
        session.Scalar("SELECT alone FROM sessions WHERE incarnation = @me", ("@me", plan.Author)) is { } alone && (plan.Shard is { } shard
            ? LeaseSql.Read(session, [shard.Partition]) is [{ } row] && (row.Holder, row.Epoch) == (plan.Author, shard.Epoch)
            : alone == 1);

    private static bool TryChangeRows(SqlSession session, BalancePlan plan, long version)
    {
        TopicPartition[] partitions = [.. plan.Rows.Select(change => change.Lease.Partition)];
        LeaseSql.Lock(session, partitions);
        List<Lease> rows = LeaseSql.Read(session, partitions);
        if (SettingSql.Read(session).GetValueOrDefault(SettingOf(plan.AgentGroup)) != ClusterSettings.BalanceByLoad
            || rows.Count != partitions.Length || !rows.Zip(plan.Rows).All(IsUnchanged))
        {
            return false;
        }
        session.ExecuteMany(
            "UPDATE partition_leases SET balanced_agent = @agent, changed = @version WHERE topic_id = @topic AND partition = @partition",
            plan.Rows, ["@agent", "@version", "@topic", "@partition"],
            (change, values) => (values[0], values[1], values[2], values[3]) =
                (change.Agent, version, change.Lease.Partition.Topic.Value, change.Lease.Partition.Partition));
        if (plan.Rows.Select(change => change.Replicas).OfType<ReplicaChange>().ToList() is [_, ..] replicas)
        {
            ReplicaSql.Change(session, replicas);
        }
        return true;
    }

    private static bool IsUnchanged((Lease Row, BalancedRow Change) pair) =>
        pair.Row is { TopicDeleted: false, PreferredAgent: null } && pair.Row.Epoch == pair.Change.Lease.Epoch
        && (pair.Change.Replicas is not { } next || (pair.Row.GroupId, pair.Row.Replicas?.Revision) == (next.Group, next.Replicas.Revision - 1));
}

/// <summary>The document in <c>sessions.load_report</c>. Other versions read it, so its fields never change.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(MeasuredLoad))]
internal sealed partial class BalanceJson : JsonSerializerContext;
