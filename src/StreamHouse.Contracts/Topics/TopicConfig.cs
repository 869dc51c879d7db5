using System.Collections.Immutable;
using System.Globalization;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Contracts.Topics;

/// <summary>How a topic's record timestamps are made (<c>message.timestamp.type</c>).</summary>
public enum TimestampType
{
    /// <summary>Keep the producer's timestamps.</summary>
    CreateTime,

    /// <summary>Stamp each batch when it is appended.</summary>
    LogAppendTime,
}

/// <summary>How old records are removed (<c>cleanup.policy</c>). Without any policy all records stay.</summary>
[Flags]
public enum CleanupPolicy
{
    /// <summary>Keep everything.</summary>
    None = 0,

    /// <summary>Delete old records.</summary>
    Delete = 1,

    /// <summary>Keep the last record of each key. Every record needs a key.</summary>
    Compact = 2,
}

/// <summary>
/// A topic's settings, by Kafka's names. <see cref="Overrides"/> has the explicit ones; <see cref="TopicSettings"/> defines names, defaults and
/// accepted values. Immutable.
/// </summary>
public sealed class TopicConfig : IEquatable<TopicConfig>
{
    /// <summary>The name of <see cref="Partitioner"/>.</summary>
    public const string PartitionerName = "streamhouse.partitioner";

    /// <summary>The name of the setting <see cref="HasAsyncWrites"/>.</summary>
    public const string AsyncWritesName = "streamhouse.async.writes";

    /// <summary>The name of the setting <see cref="IsCleanupPaused"/>.</summary>
    public const string CleanupPausedName = "streamhouse.cleanup.paused";

    /// <summary>The name of the setting <see cref="IsSealed"/>.</summary>
    public const string SealedName = "streamhouse.sealed";

    /// <summary>The name of the setting <see cref="Merge"/>.</summary>
    public const string MergeName = "streamhouse.merge";

    /// <summary>The name of the setting <see cref="Regions"/>.</summary>
    public const string RegionsName = "streamhouse.regions";

    /// <summary>The name of the setting <see cref="SplitPartitionsMax"/>.</summary>
    public const string SplitPartitionsMaxName = "streamhouse.split.max.partitions";

    internal const string AgentGroupName = "streamhouse.agent.group";

    private TopicConfig(ImmutableSortedDictionary<string, string> overrides)
    {
        Overrides = overrides;
        CleanupPolicy = PolicyOf(this["cleanup.policy"]);
        AgentGroup = this[AgentGroupName];
        HasAsyncWrites = this[AsyncWritesName] == "true";
        IsCleanupPaused = this[CleanupPausedName] == "true";
        IsSealed = this[SealedName] == "true";
        Merge = Enum.Parse<MergeKind>(this[MergeName], ignoreCase: true);
        Regions = [.. TopicSetting.Items(this[RegionsName].ToLowerInvariant()).Order(StringComparer.Ordinal)];
        Partitioner = KeyPartitioner.FindHash(this[PartitionerName]) ?? KeyHash.Murmur2;
        SplitPartitionsMax = (int)Number(SplitPartitionsMaxName);
        (KeySchemas, ValueSchemas) = (SchemaDemand.Of(this, "key"), SchemaDemand.Of(this, "value"));
        RetentionMs = Number("retention.ms");
        RetentionBytes = Number("retention.bytes");
        DeleteRetentionMs = Number("delete.retention.ms");
        MinCompactionLagMs = Number("min.compaction.lag.ms");
        MaxCompactionLagMs = Number("max.compaction.lag.ms");
        MinCleanableDirtyRatio = double.Parse(this["min.cleanable.dirty.ratio"], CultureInfo.InvariantCulture);
        SegmentMs = Number("segment.ms");
        MinInSyncReplicas = (int)Number("min.insync.replicas");
        MaxMessageBytes = (int)Number("max.message.bytes");
        MaxDecompressedMessageBytes = (int)Number("max.decompressed.message.bytes");
        TimestampType = Enum.Parse<TimestampType>(this["message.timestamp.type"]);
        TimestampBeforeMaxMs = Number("message.timestamp.before.max.ms");
        TimestampAfterMaxMs = Number("message.timestamp.after.max.ms");
        (Compression, CompressionLevel) = this["compression.type"] switch
        {
            "uncompressed" => (CompressionCodec.None, 0),
            "gzip" => (CompressionCodec.Gzip, (int)Number("compression.gzip.level")),
            "snappy" => (CompressionCodec.Snappy, 0),
            "lz4" => (CompressionCodec.Lz4, (int)Number("compression.lz4.level")),
            "zstd" => (CompressionCodec.Zstd, (int)Number("compression.zstd.level")),
            _ => ((CompressionCodec?)null, 0),
        };
    }

    /// <summary>All defaults.</summary>
    public static TopicConfig Default { get; } = new(ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal));

    /// <summary>Explicit settings by name.</summary>
    public ImmutableSortedDictionary<string, string> Overrides { get; }

    /// <summary><c>cleanup.policy</c>.</summary>
    public CleanupPolicy CleanupPolicy { get; }

    /// <summary><c>streamhouse.agent.group</c>: the group of servers that leads the partitions. Empty for the default group.</summary>
    public string AgentGroup { get; }

    /// <summary><c>streamhouse.async.writes</c>: whether Kafka's acks=1 is answered before the batch is durable.</summary>
    public bool HasAsyncWrites { get; }

    /// <summary><c>streamhouse.cleanup.paused</c>: whether retention and compaction leave the topic alone.</summary>
    public bool IsCleanupPaused { get; }

    /// <summary><c>streamhouse.sealed</c>: whether the topic refuses all records.</summary>
    public bool IsSealed { get; }

    /// <summary><c>streamhouse.merge</c>: how an active-active topic resolves concurrent writes.</summary>
    public MergeKind Merge { get; }

    /// <summary><c>streamhouse.regions</c>: the regions of an active-active topic, in lower case and in order.</summary>
    public ImmutableArray<string> Regions { get; }

    /// <summary><c>streamhouse.partitioner</c>: how keys map to partitions, unless the producer chooses.</summary>
    public KeyHash Partitioner { get; }

    /// <summary><c>streamhouse.split.max.partitions</c>: the most partitions that automatic splits may give the topic; 0 for none.</summary>
    public int SplitPartitionsMax { get; }

    /// <summary>What the topic demands of its keys.</summary>
    public SchemaDemand KeySchemas { get; }

    /// <summary>What the topic demands of its values.</summary>
    public SchemaDemand ValueSchemas { get; }

    /// <summary>Whether keys or values must name a registered schema.</summary>
    public bool DemandsSchemas => KeySchemas.NeedsId || ValueSchemas.NeedsId;

    /// <summary><c>retention.ms</c>: age in milliseconds after which records may be deleted; -1 keeps them forever.</summary>
    public long RetentionMs { get; }

    /// <summary><c>retention.bytes</c>: partition size above which the oldest records may be deleted; negative for no limit.</summary>
    public long RetentionBytes { get; }

    /// <summary><c>delete.retention.ms</c>: how long a tombstone stays after it was first compacted.</summary>
    public long DeleteRetentionMs { get; }

    /// <summary><c>min.compaction.lag.ms</c>: younger records are not compacted.</summary>
    public long MinCompactionLagMs { get; }

    /// <summary><c>max.compaction.lag.ms</c>: older records are compacted, whatever the dirty ratio is.</summary>
    public long MaxCompactionLagMs { get; }

    /// <summary><c>min.cleanable.dirty.ratio</c>: the share of uncompacted bytes above which a partition is compacted.</summary>
    public double MinCleanableDirtyRatio { get; }

    /// <summary><c>segment.ms</c>: the longest time for which compaction waits for more dirty records.</summary>
    public long SegmentMs { get; }

    /// <summary><c>min.insync.replicas</c>: a quorum partition with fewer replicas in sync refuses acks=all. Its factor caps the number.</summary>
    public int MinInSyncReplicas { get; }

    /// <summary><c>max.message.bytes</c>: largest accepted record batch, including its header.</summary>
    public int MaxMessageBytes { get; }

    /// <summary><c>max.decompressed.message.bytes</c>: largest accepted size of a batch's records after decompression.</summary>
    public int MaxDecompressedMessageBytes { get; }

    /// <summary><c>message.timestamp.type</c>.</summary>
    public TimestampType TimestampType { get; }

    /// <summary><c>message.timestamp.before.max.ms</c>: how far a producer's timestamp may be behind the clock, in milliseconds.</summary>
    public long TimestampBeforeMaxMs { get; }

    /// <summary><c>message.timestamp.after.max.ms</c>: how far a producer's timestamp may be ahead of the clock, in milliseconds.</summary>
    public long TimestampAfterMaxMs { get; }

    /// <summary><c>compression.type</c>: the codec of stored batches; null keeps the producer's.</summary>
    public CompressionCodec? Compression { get; }

    /// <summary>The level for <see cref="Compression"/>, in the codec's own scale. 0 for codecs without levels, -1 for gzip's default.</summary>
    public int CompressionLevel { get; }

    /// <summary>A setting's value: the explicit one, or the default.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/> for an unknown setting.</exception>
    public string this[string name] => Overrides.TryGetValue(name, out string? value) ? value : DefaultOf(name);

    /// <summary>A setting's default in this topic. Dead letters have no retention limit, because each can be the last copy of a record.</summary>
    public string DefaultOf(string name) =>
        name == "retention.ms" && this["errors.deadletterqueue.group.enable"] == "true" ? "-1" : TopicSettings.Require(name).Default;

    /// <summary>All settings with their effective values, ordered by name.</summary>
    public IEnumerable<KeyValuePair<string, string>> Effective() => TopicSettings.All.Select(s => KeyValuePair.Create(s.Name, this[s.Name]));

    /// <summary>Validates and parses settings. Settings that are not named keep their defaults.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/>, naming the setting and the accepted values.</exception>
    public static TopicConfig Parse(IEnumerable<KeyValuePair<string, string>> settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        return Default.Apply(settings.Select(s => new TopicConfigChange(s.Key, TopicConfigOperation.Set, s.Value)));
    }

    /// <summary>The defaults, for a topic of an agent group.</summary>
    internal static TopicConfig OfAgentGroup(string group) => group.Length == 0 ? Default : Default.With(AgentGroupName, group);

    /// <summary>A copy with one setting changed.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/>, naming the setting and the accepted values.</exception>
    public TopicConfig With(string name, string value) => Apply([new TopicConfigChange(name, TopicConfigOperation.Set, value)]);

    /// <summary>A copy with one setting reset to its default.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/> for an unknown setting.</exception>
    public TopicConfig Without(string name) => Apply([new TopicConfigChange(name, TopicConfigOperation.Reset)]);

    /// <summary>A copy with changes applied in order.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/>, naming the setting and what is wrong.</exception>
    public TopicConfig Apply(IEnumerable<TopicConfigChange> changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        ImmutableSortedDictionary<string, string>.Builder overrides = Overrides.ToBuilder();
        foreach (TopicConfigChange change in changes)
        {
            TopicSetting setting = TopicSettings.Require(change.Name);
            if (change.Operation == TopicConfigOperation.Reset)
            {
                overrides.Remove(setting.Name);
            }
            else
            {
                overrides[setting.Name] = setting.Parse(ValueOf(change, setting, overrides.GetValueOrDefault(setting.Name, setting.Default)));
            }
        }
        TopicConfig changed = overrides.Count == 0 ? Default : new TopicConfig(overrides.ToImmutable());
        changed.ThrowIfContradictory();
        return changed;
    }

    /// <summary>Whether both have the same explicit settings.</summary>
    public bool Equals(TopicConfig? other) => other is not null && (ReferenceEquals(this, other) || Overrides.SequenceEqual(other.Overrides));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as TopicConfig);

    /// <inheritdoc/>
    public override int GetHashCode() => Overrides.Aggregate(0, HashCode.Combine);

    private static string ValueOf(in TopicConfigChange change, TopicSetting setting, string present)
    {
        if (change.Operation == TopicConfigOperation.Set)
        {
            return change.Value;
        }
        if (setting.Kind is not (TopicSettingKind.List or TopicSettingKind.Replicas))
        {
            throw Invalid($"Setting '{setting.Name}' is not a list, so values cannot be added or removed. Set it instead.");
        }
        string[] items = TopicSetting.Items(present);
        string[] named = TopicSetting.Items(change.Value);
        return string.Join(',', change.Operation switch
        {
            TopicConfigOperation.Append => items.Union(named),
            TopicConfigOperation.Subtract => items.Except(named),
            _ => throw Invalid($"There is no operation {(int)change.Operation} on setting '{setting.Name}'."),
        });
    }

    private static CleanupPolicy PolicyOf(string list)
    {
        CleanupPolicy policy = CleanupPolicy.None;
        foreach (string item in TopicSetting.Items(list))
        {
            policy |= item == "compact" ? CleanupPolicy.Compact : CleanupPolicy.Delete;
        }
        return policy;
    }

    private static BrokerException Invalid(string message) => new(BrokerErrorCode.InvalidConfig, message);

    private long Number(string name) => long.Parse(this[name], CultureInfo.InvariantCulture);

    private void ThrowIfContradictory()
    {
        if (MinCompactionLagMs > MaxCompactionLagMs)
        {
            throw Invalid(
                $"Setting 'min.compaction.lag.ms' is {this["min.compaction.lag.ms"]}. It must not be larger than 'max.compaction.lag.ms', which is "
                + $"{this["max.compaction.lag.ms"]}.");
        }
    }
}
