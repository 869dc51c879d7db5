using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.FrontEnds.Kafka.Configs;

/// <summary>
/// Topic settings as the Kafka protocol presents them. Adds the durability, which the engine does not treat as a setting because it never changes.
/// </summary>
internal static class KafkaTopicConfig
{
    /// <summary>The setting that chooses a new topic's durability.</summary>
    public const string DurabilityName = "streamhouse.durability";

    private const string DurabilityDescription =
        "What acks=all guarantees: local (synced on the server's disk), object (stored in the object store) "
        + "or quorum (synced by a majority of the replicas). Chosen when the topic is created.";

    /// <summary>Reads the settings of a topic to be created.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/>, naming the setting and the accepted values.</exception>
    public static (TopicConfig Config, Durability? Durability) ForNewTopic(IEnumerable<KeyValuePair<string, string?>> settings)
    {
        Durability? durability = null;
        List<KeyValuePair<string, string>> others = [];
        foreach ((string name, string? given) in settings)
        {
            string value = Required(name, given);
            if (name == DurabilityName)
            {
                durability = DurabilityOf(value);
            }
            else
            {
                others.Add(KeyValuePair.Create(name, value));
            }
        }
        return (TopicConfig.Parse(others), durability);
    }

    /// <summary>Reads a complete new set of settings for an existing topic.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/>, naming the setting and the accepted values.</exception>
    public static TopicConfig Replacing(TopicDescription topic, IEnumerable<KeyValuePair<string, string?>> settings)
    {
        (TopicConfig config, Durability? durability) = ForNewTopic(settings);
        ThrowIfOther(topic, durability);
        return config;
    }

    /// <summary>Reads a change of one setting.</summary>
    /// <returns>The change; null if there is nothing to change.</returns>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/>, naming the setting and what is wrong.</exception>
    public static TopicConfigChange? ChangeOf(TopicDescription topic, string name, TopicConfigOperation operation, string? given)
    {
        if (operation == TopicConfigOperation.Reset)
        {
            // Like Kafka: a setting that does not exist is not set, so there is nothing to reset. MirrorMaker relies on this.
            return TopicSettings.Find(name) is null ? null : new TopicConfigChange(name, operation);
        }
        string value = Required(name, given);
        if (name != DurabilityName)
        {
            return new TopicConfigChange(name, operation, value);
        }
        ThrowIfOther(topic, operation == TopicConfigOperation.Set ? DurabilityOf(value) : throw Invalid($"Setting '{name}' is not a list."));
        return null;
    }

    /// <summary>Whether the engine must check a change. It does not know the durability, and a reset is always valid.</summary>
    public static bool IsOfEngine(TopicConfigChange change) => change.Name != DurabilityName && change.Operation != TopicConfigOperation.Reset;

    /// <summary>All settings of a topic with their values and sources, ordered by name.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="durabilityDefault">
    /// The server's default. A topic with this durability has no setting of its own, so tools that compare topics with files find no difference.
    /// </param>
    public static IEnumerable<SettingInfo> Describe(TopicDescription topic, Durability durabilityDefault)
    {
        SettingSource source = topic.Durability == durabilityDefault ? SettingSource.Default : SettingSource.Topic;
        return TopicSettings.All.Select(s => Describe(s, topic.Config))
            .Append(new SettingInfo(
                DurabilityName, NameOf(topic.Durability), SettingType.String, source, ReadOnly: true, DurabilityDescription,
                [new SettingSynonym(DurabilityName, NameOf(topic.Durability), source)]))
            .OrderBy(s => s.Name, StringComparer.Ordinal);
    }

    private static SettingInfo Describe(TopicSetting setting, TopicConfig config)
    {
        string value = config[setting.Name];
        bool isSet = config.Overrides.ContainsKey(setting.Name);
        List<SettingSynonym> synonyms = [];
        if (isSet)
        {
            synonyms.Add(new SettingSynonym(setting.Name, value, SettingSource.Topic));
        }
        if (setting.BrokerName is { } brokerName)
        {
            synonyms.Add(new SettingSynonym(brokerName, setting.Default, SettingSource.Default));
        }
        return new SettingInfo(
            setting.Name, value, SettingInfo.TypeOf(setting.Kind), isSet ? SettingSource.Topic : SettingSource.Default, ReadOnly: false,
            SettingInfo.DocumentationOf(setting), synonyms);
    }

    private static string Required(string name, string? value) => value ?? throw Invalid($"Setting '{name}' has no value.");

    private static Durability DurabilityOf(string value) => value.Trim() switch
    {
        "local" => Durability.Local,
        "object" => Durability.Object,
        "quorum" => Durability.Quorum,
        _ => throw Invalid($"Setting '{DurabilityName}' is '{value}'. It must be quorum, local or object."),
    };

    private static string NameOf(Durability durability) => durability switch
    {
        Durability.Local => "local",
        Durability.Object => "object",
        Durability.Quorum => "quorum",
        _ => throw new ArgumentOutOfRangeException(nameof(durability), durability, "Not a durability."),
    };

    private static void ThrowIfOther(TopicDescription topic, Durability? durability)
    {
        if (durability is { } wanted && wanted != topic.Durability)
        {
            throw Invalid($"Setting '{DurabilityName}' of topic '{topic.Name}' is '{NameOf(topic.Durability)}' and cannot be changed.");
        }
    }

    private static BrokerException Invalid(string message) => new(BrokerErrorCode.InvalidConfig, message);
}
