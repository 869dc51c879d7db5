using System.Collections.Frozen;
using System.Collections.Immutable;
using static StreamHouse.Contracts.Topics.TopicSettingKind;

namespace StreamHouse.Contracts.Topics;

/// <summary>
/// The topic settings of Kafka 3 and 4, with Kafka's defaults and the values that either version accepts. Topics store and return all of them,
/// so that programs made for Kafka can create their topics here.
/// </summary>
public static class TopicSettings
{
    private const string Never = "9223372036854775807";
    private const string Layout = "The server chooses the layout of its files and objects.";
    private const string Throttles = "The throttled rates of the brokers limit all moves of replicas.";
    private const string Tiering = "The server moves all records to the object store.";
    private const string Format = "There is one message format, version 2.";
    private const string Synced = "Records are synced before Kafka's clients get an acknowledgement, unless streamhouse.async.writes is set.";

    /// <summary>All settings, ordered by name.</summary>
    public static ImmutableArray<TopicSetting> All { get; } =
    [
        new("cleanup.policy", List, "delete", "delete removes old records. compact keeps the newest record of each key.")
        {
            Choices = ["compact", "delete"], BrokerName = "log.cleanup.policy",
        },
        new("compression.gzip.level", Int, "-1", "Level for compression.type=gzip; -1 for the codec's default.")
        {
            Min = -1, Max = 9, BrokerName = "compression.gzip.level",
        },
        new("compression.lz4.level", Int, "9", "Level for compression.type=lz4.") { Min = 1, Max = 17, BrokerName = "compression.lz4.level" },
        new("compression.type", Text, "producer", "Codec of stored batches. producer keeps batches as they were sent.")
        {
            Choices = ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"], BrokerName = "compression.type",
        },
        new("compression.zstd.level", Int, "3", "Level for compression.type=zstd.")
        {
            Min = -131_072, Max = 22, BrokerName = "compression.zstd.level",
        },
        SchemaDemand.IdSetting("key"), SchemaDemand.StrategySetting("key"), SchemaDemand.IdSetting("value"), SchemaDemand.StrategySetting("value"),
        new("delete.retention.ms", Long, "86400000", "How long a tombstone stays after it was first compacted, in milliseconds.")
        {
            Min = 0, BrokerName = "log.cleaner.delete.retention.ms",
        },
        new("errors.deadletterqueue.group.enable", Flag, "false", "Lets queues write their dead letters to this topic."),
        NoEffect("file.delete.delay.ms", Long, "60000", 0, Layout, "log.segment.delete.delay.ms"),
        NoEffect("flush.messages", Long, Never, 1, Synced, "log.flush.interval.messages"),
        NoEffect("flush.ms", Long, Never, 0, Synced, "log.flush.interval.ms"),
        NoEffect("follower.replication.throttled.replicas", Replicas, "", 0, Throttles),
        NoEffect("index.interval.bytes", Int, "4096", 0, Layout, "log.index.interval.bytes"),
        NoEffect("leader.replication.throttled.replicas", Replicas, "", 0, Throttles),
        NoEffect("local.retention.bytes", Long, "-2", -2, Tiering, "log.local.retention.bytes"),
        NoEffect("local.retention.ms", Long, "-2", -2, Tiering, "log.local.retention.ms"),
        new("max.compaction.lag.ms", Long, Never, "Age in milliseconds above which records are compacted, whatever the dirty ratio is.")
        {
            Min = 1, BrokerName = "log.cleaner.max.compaction.lag.ms",
        },
        new(
            "max.decompressed.message.bytes", Int, "2147483639",
            "Largest size of a batch's records after decompression, in bytes. The server's own limit applies as well.")
        {
            Min = 1,
        },
        new("max.message.bytes", Int, "1048588", "Largest accepted record batch in bytes. The server's own limits apply as well.")
        {
            Min = 0, BrokerName = "message.max.bytes",
        },
        NoEffect("message.downconversion.enable", Flag, "true", 0, Format, "log.message.downconversion.enable"),
        NoEffect("message.format.version", Text, "3.0-IV1", 0, Format, "log.message.format.version"),
        new("message.timestamp.after.max.ms", Long, "3600000", "How far ahead of the server's clock a producer's timestamp may be, in milliseconds.")
        {
            Min = 0, BrokerName = "log.message.timestamp.after.max.ms",
        },
        new("message.timestamp.before.max.ms", Long, Never, "How far behind the server's clock a producer's timestamp may be, in milliseconds.")
        {
            Min = 0, BrokerName = "log.message.timestamp.before.max.ms",
        },
        NoEffect(
            "message.timestamp.difference.max.ms", Long, Never, 0, "Replaced by message.timestamp.after.max.ms and message.timestamp.before.max.ms.",
            "log.message.timestamp.difference.max.ms"),
        new("message.timestamp.type", Text, "CreateTime",
            "CreateTime keeps the producer's timestamps. LogAppendTime replaces them with the server's time.")
        {
            Choices = ["CreateTime", "LogAppendTime"], BrokerName = "log.message.timestamp.type",
        },
        new("min.cleanable.dirty.ratio", Ratio, "0.5", "Share of uncompacted bytes above which a partition is compacted.")
        {
            Min = 0, BrokerName = "log.cleaner.min.cleanable.ratio",
        },
        new("min.compaction.lag.ms", Long, "0", "Age in milliseconds below which records are not compacted.")
        {
            Min = 0, BrokerName = "log.cleaner.min.compaction.lag.ms",
        },
        new("min.insync.replicas", Int, "1", "A quorum topic with fewer replicas in sync refuses acks=all. It always needs a majority.")
        {
            Min = 1, BrokerName = "min.insync.replicas",
        },
        NoEffect("preallocate", Flag, "false", 0, Layout, "log.preallocate"),
        NoEffect("remote.copy.lag.bytes", Long, "-1", -1, Tiering),
        NoEffect("remote.copy.lag.ms", Long, "0", -1, Tiering),
        NoEffect("remote.log.copy.disable", Flag, "false", 0, Tiering),
        NoEffect("remote.log.delete.on.disable", Flag, "false", 0, Tiering),
        NoEffect("remote.storage.enable", Flag, "false", 0, Tiering),
        new("retention.bytes", Long, "-1", "Size of a partition in bytes above which its oldest records are deleted. Negative for no limit.")
        {
            BrokerName = "log.retention.bytes",
        },
        new("retention.ms", Long, "604800000", "Age in milliseconds above which records are deleted; -1 keeps them forever.")
        {
            Min = -1, BrokerName = "log.retention.ms",
        },
        NoEffect("segment.bytes", Int, "1073741824", 14, Layout, "log.segment.bytes"),
        NoEffect("segment.index.bytes", Int, "10485760", 0, Layout, "log.index.size.max.bytes"),
        NoEffect("segment.jitter.ms", Long, "0", 0, Layout, "log.roll.jitter.ms"),
        new("segment.ms", Long, "604800000", "Longest time in milliseconds for which compaction waits for more records.")
        {
            Min = 1, BrokerName = "log.roll.ms",
        },
        new("streamhouse.agent.group", Text, "", "The Cluster:AgentGroup of the server that created the topic. A fleet refuses to change it."),
        new("streamhouse.async.writes", Flag, "false",
            "Kafka's acks=1 is answered before the batch is durable. A crash or a failover can lose it."),
        new("streamhouse.cleanup.paused", Flag, "false", "Stops retention and compaction. Restored topics and branches begin with true."),
        SchemaDemand.PayloadSetting("key"),
        new("streamhouse.merge", Text, "none", "How an active-active topic resolves concurrent writes. It cannot be changed.")
        {
            Choices = ["none", "lww", "counter", "set"],
        },
        new("streamhouse.partitioner", Text, "murmur2",
            "Maps keys to partitions: murmur2 as Java, crc32 as librdkafka. Kafka's clients do not read it.")
        {
            Choices = ["murmur2", "crc32"],
        },
        new("streamhouse.regions", Text, "", "The regions of an active-active topic, separated by commas. Each other one needs a link."),
        new("streamhouse.sealed", Flag, "false", "Refuses all records. A planned promotion sets it at the source."),
        new("streamhouse.sealed.by", Text, "", "The promotions that hold the seal. Mirrors write it, and the last one to cancel removes the seal."),
        new("streamhouse.split.max.partitions", Int, "0", "A topic with a hot partition is split by itself, up to this many partitions. 0 for never.")
        {
            Min = 0, Max = 100_000,
        },
        SchemaDemand.PayloadSetting("value"),
        NoEffect("unclean.leader.election.enable", Flag, "false", 0, "Only an operator can give up records.", "unclean.leader.election.enable"),
    ];

    private static readonly ImmutableArray<string> NeverUsed = [.. All.Where(s => !s.HasEffect).Select(s => s.Name)];

    private static readonly ImmutableArray<string> OfRetention = ["retention.bytes", "retention.ms"];

    private static readonly ImmutableArray<string> OfCompaction =
        ["delete.retention.ms", "max.compaction.lag.ms", "min.cleanable.dirty.ratio", "min.compaction.lag.ms", "segment.ms"];

    private static readonly FrozenDictionary<string, TopicSetting> ByName = All.ToFrozenDictionary(s => s.Name, StringComparer.Ordinal);

    /// <summary>Returns the names of the settings that have no effect on a topic with this configuration.</summary>
    public static IReadOnlyList<string> UnusedIn(TopicConfig config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return config.CleanupPolicy switch
        {
            CleanupPolicy.Delete | CleanupPolicy.Compact => NeverUsed,
            CleanupPolicy.Delete => [.. NeverUsed, .. OfCompaction],
            CleanupPolicy.Compact => [.. NeverUsed, .. OfRetention],
            _ => [.. NeverUsed, .. OfCompaction, .. OfRetention],
        };
    }

    /// <summary>Returns the names of the settings that have no effect on a topic with its configuration and its durability.</summary>
    public static IReadOnlyList<string> UnusedIn(TopicDescription topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return topic.Durability == Durability.Quorum ? UnusedIn(topic.Config) : [.. UnusedIn(topic.Config), "min.insync.replicas"];
    }

    /// <summary>Finds a setting by name, or returns null.</summary>
    public static TopicSetting? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>Finds a setting by name.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/> for an unknown name, suggesting a similar one.</exception>
    public static TopicSetting Require(string name) => Find(name) ?? throw new BrokerException(
        BrokerErrorCode.InvalidConfig,
        $"There is no topic setting '{name}'. " + (Spelling.Nearest(name, All.Select(s => s.Name)) is { } similar
            ? $"Did you mean '{similar}'?"
            : "'streamctl topic describe TOPIC --all' lists all settings."));

    private static TopicSetting NoEffect(string name, TopicSettingKind kind, string @default, long min, string reason, string? brokerName = null) =>
        new(name, kind, @default, reason) { HasEffect = false, Min = min, BrokerName = brokerName };
}
