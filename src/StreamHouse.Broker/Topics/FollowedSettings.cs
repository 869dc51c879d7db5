using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Topics;

/// <summary>Decides which settings of a source a mirror takes. Those about the source's own servers and registry stay local.</summary>
internal static class FollowedSettings
{
    private const string NoLimit = "9223372036854775807";
    private const string TakesLetters = QueueRules.TakesDeadLettersName;

    /// <summary>Returns the changes that give a topic the source's values. It leaves out values that this server does not accept.</summary>
    public static List<TopicConfigChange> Compare(TopicConfig local, IReadOnlyDictionary<string, string>? source)
    {
        List<TopicConfigChange> changes = [];
        foreach (TopicSetting setting in TopicSettings.All.Where(Follows))
        {
            if (source is null || Translate(source, setting.Name) is not { } text || TryParse(setting, text) is not { } value)
            {
                continue;
            }

            // A topic of letters has another default retention, so its mirror never relies on a default.
            bool isExplicit = setting.Name == "retention.ms" && (local[TakesLetters] == "true" || source.GetValueOrDefault(TakesLetters) == "true");
            if (value != (isExplicit ? local.Overrides.GetValueOrDefault(setting.Name) : local[setting.Name]))
            {
                bool resets = value == setting.Default && !isExplicit;
                changes.Add(new(setting.Name, resets ? TopicConfigOperation.Reset : TopicConfigOperation.Set, value));
            }
        }
        return changes;
    }

    /// <summary>Refuses a user's change of a setting that the source decides. It could outlive a promotion, and delete records then.</summary>
    /// <remarks>A user may pause the cleanup or end the pause, because Kafka has no such setting.</remarks>
    public static TopicConfig RequireSame(string mirror, TopicConfig present, TopicConfig changed) =>
        TopicSettings.All.FirstOrDefault(s => Follows(s) && s.Name != TopicConfig.CleanupPausedName && present[s.Name] != changed[s.Name])
            is { } setting
            ? throw new BrokerException(
                BrokerErrorCode.InvalidConfig,
                $"'{mirror}' is a mirror, and takes {setting.Name} from its source. Change it there, or here after a promotion.")
            : changed;

    // Before 3.6, Kafka has one limit for both directions. Until 4.0, that limit holds where the newer setting has its default.
    private static string? Translate(IReadOnlyDictionary<string, string> source, string name) =>
        name is "message.timestamp.after.max.ms" or "message.timestamp.before.max.ms" && source.GetValueOrDefault(name, NoLimit) == NoLimit
            ? source.GetValueOrDefault("message.timestamp.difference.max.ms") ?? source.GetValueOrDefault(name)
            : source.GetValueOrDefault(name);

    private static bool Follows(TopicSetting setting) => setting.Name is TopicConfig.PartitionerName or TopicConfig.CleanupPausedName
        || !(setting.Name.StartsWith("streamhouse.", StringComparison.Ordinal) || setting.Name == "min.insync.replicas"
            || setting.Name.StartsWith("confluent.", StringComparison.Ordinal) || setting.Kind == TopicSettingKind.Replicas);

    private static string? TryParse(TopicSetting setting, string text)
    {
        try
        {
            return text.Length > 100 ? null : setting.Parse(text);
        }
        catch (BrokerException)
        {
            return null;
        }
    }
}
