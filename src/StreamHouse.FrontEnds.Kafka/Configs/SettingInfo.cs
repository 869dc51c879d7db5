using StreamHouse.Contracts.Topics;

namespace StreamHouse.FrontEnds.Kafka.Configs;

/// <summary>The protocol's types of settings.</summary>
internal enum SettingType : sbyte
{
    Boolean = 1,
    String = 2,
    Int = 3,
    Short = 4,
    Long = 5,
    Double = 6,
    List = 7,
}

/// <summary>The protocol's sources of a setting's value.</summary>
internal enum SettingSource : sbyte
{
    Topic = 1,
    Broker = 2,
    Cluster = 3,
    BrokerFile = 4,
    Default = 5,
    Group = 8,
}

/// <summary>A place where a setting's value can be defined.</summary>
/// <param name="Name">The setting's name in that place.</param>
/// <param name="Value">Its value in that place.</param>
/// <param name="Source">The kind of place.</param>
internal readonly record struct SettingSynonym(string Name, string Value, SettingSource Source);

/// <summary>A setting with its value, as returned to clients.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Value">Its current value.</param>
/// <param name="Type">Its type.</param>
/// <param name="Source">Where the value comes from.</param>
/// <param name="ReadOnly">Whether it cannot be changed.</param>
/// <param name="Documentation">Its description.</param>
/// <param name="Synonyms">All places that define a value, in order of precedence. The first one wins.</param>
internal sealed record SettingInfo(
    string Name, string Value, SettingType Type, SettingSource Source, bool ReadOnly, string Documentation, IReadOnlyList<SettingSynonym> Synonyms)
{
    /// <summary>The protocol's type for a topic setting.</summary>
    public static SettingType TypeOf(TopicSettingKind kind) => kind switch
    {
        TopicSettingKind.Flag => SettingType.Boolean,
        TopicSettingKind.Text => SettingType.String,
        TopicSettingKind.Int => SettingType.Int,
        TopicSettingKind.Long => SettingType.Long,
        TopicSettingKind.Ratio => SettingType.Double,
        TopicSettingKind.List or TopicSettingKind.Replicas => SettingType.List,
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "Not a kind of setting."),
    };

    /// <summary>The description of a topic setting. Says so if the setting has no effect.</summary>
    public static string DocumentationOf(TopicSetting setting) => setting.HasEffect ? setting.Description : $"No effect here. {setting.Description}";
}
