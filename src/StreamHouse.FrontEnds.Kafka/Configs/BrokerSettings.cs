using System.Globalization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.FrontEnds.Kafka.Configs;

/// <summary>This server's settings with Kafka's names. Only settings of the whole cluster and throttles can change at runtime.</summary>
internal sealed class BrokerSettings(ServerLimits limits, KafkaOptions kafka, int factor)
{
    // The Kafka release whose protocol is closest to this server's. Tools decide by it which features they can use.
    private const string ProtocolVersion = "3.7-IV4";

    private readonly IReadOnlyList<SettingInfo> _all = [.. List(limits, kafka, factor)];

    /// <summary>Lists all settings by name, with the values that this server uses.</summary>
    public IEnumerable<SettingInfo> Effective(ClusterSettings cluster) => _all.Select(own =>
        cluster.Values.TryGetValue(own.Name, out string? value)
            ? own with { Value = value, Source = SettingSource.Cluster, Synonyms = [new SettingSynonym(own.Name, value, SettingSource.Cluster), .. own.Synonyms] }
            : own).Concat(ThrottlesOf(cluster)).OrderBy(s => s.Name, StringComparer.Ordinal);

    /// <summary>Lists the settings that were set for the whole cluster.</summary>
    public IEnumerable<SettingInfo> OfCluster(ClusterSettings cluster) => Effective(cluster).Where(s => s.Source == SettingSource.Cluster);

    // As in Kafka, a throttle appears only while it is set.
    private IEnumerable<SettingInfo> ThrottlesOf(ClusterSettings cluster)
    {
        foreach (string name in MoveThrottles.Names)
        {
            if (cluster.Throttles.Find(kafka.NodeId, name) is { } rate)
            {
                SettingInfo throttle = Of(name, SettingType.Long, Text(rate), "Bytes per second for moves of replicas.", SettingSource.Broker);
                yield return throttle with { ReadOnly = false };
            }
        }
    }

    private static IEnumerable<SettingInfo> List(ServerLimits limits, KafkaOptions kafka, int factor)
    {
        foreach (TopicSetting setting in TopicSettings.All)
        {
            if (setting.BrokerName is { } name)
            {
                yield return Of(
                    name, SettingInfo.TypeOf(setting.Kind), setting.Default, "Default of topics. " + SettingInfo.DocumentationOf(setting));
            }
        }
        yield return Of("advertised.listeners", SettingType.String, WithUpperCaseNames(kafka.AdvertisedListeners),
            "Addresses returned to clients (Kafka:AdvertisedListeners).", SettingSource.BrokerFile);
        yield return Of("auto.create.topics.enable", SettingType.Boolean, kafka.AutoCreateTopics ? "true" : "false",
            "Whether topics are created on first use (Kafka:AutoCreateTopics).");
        yield return Of("broker.id", SettingType.Int, Text(kafka.NodeId), "Number of this server (Kafka:NodeId).", SettingSource.BrokerFile);
        yield return Of("connections.max.idle.ms", SettingType.Long, Ms(kafka.IdleTimeout),
            "Time without requests after which a connection is closed (Kafka:IdleTimeout).");
        yield return Of("default.replication.factor", SettingType.Int, Text(factor),
            "Replicas of a new topic. 1 unless quorum is the default durability (Quorum:FactorDefault).");
        yield return Of("delete.topic.enable", SettingType.Boolean, "true", "Whether topics can be deleted.");
        yield return Of("group.consumer.heartbeat.interval.ms", SettingType.Int, Ms(limits.ConsumerHeartbeatInterval),
            "Default of groups of the consumer protocol (Groups:ConsumerHeartbeatInterval).");
        yield return Of("group.consumer.session.timeout.ms", SettingType.Int, Ms(limits.ConsumerSessionTimeout),
            "Default of groups of the consumer protocol (Groups:ConsumerSessionTimeout).");
        yield return Of("group.initial.rebalance.delay.ms", SettingType.Int, Ms(limits.InitialRebalanceDelay),
            "How long a new group waits for members (Groups:InitialRebalanceDelay).");
        yield return Of("group.max.session.timeout.ms", SettingType.Int, Ms(limits.SessionTimeoutMax),
            "Longest session timeout (Groups:SessionTimeoutMax).");
        yield return Of("group.max.size", SettingType.Int, Text(limits.GroupMembersMax), "Members of one group at most (Groups:MembersMax).");
        yield return Of("group.min.session.timeout.ms", SettingType.Int, Ms(limits.SessionTimeoutMin),
            "Shortest session timeout (Groups:SessionTimeoutMin).");
        yield return Of(
            "inter.broker.protocol.version", SettingType.String, ProtocolVersion, "The Kafka release whose protocol is closest to this server's.");
        yield return Of("log.retention.hours", SettingType.Int, Text(TopicConfig.Default.RetentionMs / 3_600_000),
            "Default of topics; log.retention.ms in hours.");
        yield return Of("node.id", SettingType.Int, Text(kafka.NodeId), "Number of this server (Kafka:NodeId).", SettingSource.BrokerFile);
        yield return Of("num.partitions", SettingType.Int, Text(limits.PartitionsDefault),
            "Partitions of a new topic if the request names no number (Topics:PartitionsDefault).");
        yield return Of("offset.metadata.max.bytes", SettingType.Int, Text(limits.OffsetMetadataLengthMax),
            "Longest text with a committed offset (Groups:OffsetMetadataLengthMax).");
        yield return Of("offsets.retention.check.interval.ms", SettingType.Long, Ms(limits.OffsetsCheckInterval),
            "How often expired offsets are removed (Groups:OffsetsCheckInterval).");
        yield return Of("offsets.retention.minutes", SettingType.Int, Text((long)limits.OffsetsRetention.TotalMinutes),
            "How long offsets of groups without members are kept (Groups:OffsetsRetention).");
        yield return Of("offsets.topic.replication.factor", SettingType.Short, "1", "Offsets are kept in the metadata store.");
        yield return Of("socket.request.max.bytes", SettingType.Int, Text(kafka.RequestBytesMax), "Largest request (Kafka:RequestBytesMax).");
    }

    private static SettingInfo Of(string name, SettingType type, string value, string documentation, SettingSource source = SettingSource.Default) =>
        new(name, value, type, source, ReadOnly: !ClusterSettings.Known.ContainsKey(name), documentation, [new SettingSynonym(name, value, source)]);

    // Kafka's tools compare the names of listeners in upper case.
    private static string WithUpperCaseNames(string listeners) =>
        string.Join(',', listeners.Split(',').Select(l => l.Split("://", 2) is [{ } name, { } rest] ? $"{name.ToUpperInvariant()}://{rest}" : l));

    private static string Ms(TimeSpan time) => Text((long)time.TotalMilliseconds);

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
