using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Cluster;

/// <summary>Says how to get the effect of a Kafka broker's setting that cannot be changed in the way that was tried.</summary>
public static class BrokerSettingAdvice
{
    /// <summary>The server's own settings, by Kafka's names.</summary>
    public static IReadOnlyDictionary<string, string> ServerSettings { get; } = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        ["advertised.listeners"] = "Kafka:AdvertisedListeners",
        ["broker.id"] = "Kafka:NodeId",
        ["connections.max.idle.ms"] = "Kafka:IdleTimeout",
        ["default.replication.factor"] = "Quorum:FactorDefault",
        ["group.consumer.heartbeat.interval.ms"] = "Groups:ConsumerHeartbeatInterval",
        ["group.consumer.session.timeout.ms"] = "Groups:ConsumerSessionTimeout",
        ["group.initial.rebalance.delay.ms"] = "Groups:InitialRebalanceDelay",
        ["group.max.session.timeout.ms"] = "Groups:SessionTimeoutMax",
        ["group.max.size"] = "Groups:MembersMax",
        ["group.min.session.timeout.ms"] = "Groups:SessionTimeoutMin",
        ["listeners"] = "Kafka:Listeners",
        ["max.connections"] = "Kafka:ConnectionsMax",
        ["max.connections.per.ip"] = "Kafka:ConnectionsPerAddressMax",
        ["node.id"] = "Kafka:NodeId",
        ["offset.metadata.max.bytes"] = "Groups:OffsetMetadataLengthMax",
        ["offsets.retention.check.interval.ms"] = "Groups:OffsetsCheckInterval",
        ["offsets.retention.minutes"] = "Groups:OffsetsRetention",
        ["socket.request.max.bytes"] = "Kafka:RequestBytesMax",
    };

    /// <summary>Returns the advice for a setting, in whole sentences.</summary>
    public static string For(string name) =>
        ClusterSettings.Known.ContainsKey(name) ? $"Name no broker, or run 'streamctl cluster config set {name}=VALUE'."
        : MoveThrottles.Names.Contains(name) ? "Only single brokers with replicas of quorum topics have throttles. Name such a broker."
        : ServerSettings.TryGetValue(name, out string? key) ? $"Set {key} in the configuration of each server, and restart it."
        : FindTopicSetting(name) is not { } setting
            ? "StreamHouse has no setting of that name. 'streamhouse --settings' lists those of a server. "
                + $"Settings of the whole cluster are: {string.Join(", ", ClusterSettings.Known.Keys)}."
        : setting.HasEffect ? $"Set it for each topic: 'streamctl topic alter TOPIC --config {setting.Name}=VALUE'."
        : $"It would have no effect. {setting.Description}";

    private static TopicSetting? FindTopicSetting(string name) => name is "log.retention.hours" or "log.retention.minutes"
        ? TopicSettings.Find("retention.ms")
        : TopicSettings.All.FirstOrDefault(s => s.BrokerName == name || s.Name == name);
}
