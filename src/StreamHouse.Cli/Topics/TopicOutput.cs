using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Topics;

/// <summary>Writes topics as text or JSON.</summary>
internal static class TopicOutput
{
    public static void WriteOne(Terminal terminal, OutputFormat format, string done, TopicInfo topic)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, JsonOf(topic));
            return;
        }
        Output.Text(terminal, string.Create(
            CultureInfo.InvariantCulture,
            $"{done} topic {topic.Name} with {Plural.Of(topic.Partitions, "partition")}, durability {DurabilityOf(topic)}.\n"));
    }

    public static void WriteList(Terminal terminal, OutputFormat format, List<TopicInfo> topics)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, topics.Select(JsonOf));
            return;
        }
        if (topics.Count == 0)
        {
            terminal.Error.WriteLine("There are no topics. Create one with 'streamctl topic create NAME'.");
            return;
        }
        bool showsState = topics.Exists(SplitOutput.IsSplitting);
        string[] columns = ["TOPIC", ">PARTITIONS", .. showsState ? ["STATE"] : Array.Empty<string>(), "DURABILITY", "CREATED", "SETTINGS"];
        Output.Table(terminal, columns, topics.Select(string[] (topic) =>
        [
            topic.Name,
            topic.Partitions.ToString(CultureInfo.InvariantCulture),
            .. showsState ? [SplitOutput.StateOf(topic)] : Array.Empty<string>(),
            NameOf(topic.Durability),
            TimeText.Format(topic.CreatedAt.ToUnixTimeMilliseconds()),
            string.Join(' ', topic.Config.OrderBy(c => c.Key, StringComparer.Ordinal).Select(c => $"{c.Key}={c.Value}")),
        ]));
    }

    public static void WriteDetails(Terminal terminal, OutputFormat format, TopicDetails details, bool withDefaults)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, JsonOf(details));
            return;
        }
        TopicInfo topic = details.Topic;
        Output.Text(terminal, string.Create(
            CultureInfo.InvariantCulture,
            $"topic       {topic.Name}\nid          {topic.Id}\npartitions  {topic.Partitions}\ndurability  {DurabilityOf(topic)}\n"
            + $"created     {TimeText.Format(topic.CreatedAt.ToUnixTimeMilliseconds())}\n{SplitOutput.FieldsOf(topic)}\n"));
        Output.Table(
            terminal,
            [">PARTITION", ">LOG START", ">IN OBJECTS TO", ">HIGH WATERMARK", ">LOG END", ">EPOCH", "LEADER"],
            details.Partitions.Select(p => new[]
            {
                Text(p.Partition), Text(p.LogStartOffset), Text(p.TieredEndOffset), Text(p.HighWatermark), Text(p.LogEndOffset), Text(p.LeaderEpoch),
                p.Leader.Length > 0 ? p.LeaderName : "none",
            }));
        SplitOutput.WriteChildren(terminal, topic);
        Output.Text(terminal, "\n");
        WriteSettings(terminal, details, withDefaults);
    }

    /// <summary>Returns the name of a durability on the command line.</summary>
    public static string NameOf(RecordDurability durability) => durability switch
    {
        RecordDurability.Eventual => "eventual",
        RecordDurability.Local => "local",
        RecordDurability.Quorum => "quorum",
        RecordDurability.Object => "object",
        _ => throw new ArgumentOutOfRangeException(nameof(durability), durability, null),
    };

    private static void WriteSettings(Terminal terminal, TopicDetails details, bool withDefaults)
    {
        HashSet<string> unused = [.. details.UnusedConfig];
        IReadOnlyDictionary<string, string> own = details.Topic.Config;
        string[][] rows =
        [
            .. details.EffectiveConfig.Where(c => withDefaults || own.ContainsKey(c.Key))
                .OrderBy(c => unused.Contains(c.Key)).ThenBy(c => c.Key, StringComparer.Ordinal)
                .Select(c => new[] { c.Key, c.Value, own.ContainsKey(c.Key) ? "here" : "default", unused.Contains(c.Key) ? "none" : "yes" }),
        ];
        if (rows.Length > 0)
        {
            Output.Table(terminal, ["SETTING", "VALUE", "SET", "EFFECT"], rows);
        }
        if (!withDefaults)
        {
            Output.Line(terminal, $"All {(rows.Length > 0 ? "other " : "")}settings have their defaults. --all lists them.");
        }
    }

    private static OrderedDictionary<string, object?> JsonOf(TopicDetails details) => JsonOutput.Join(JsonOf(details.Topic), new
    {
        EffectiveConfig = Sorted(details.EffectiveConfig),
        details.UnusedConfig,
        Children = details.Topic.Children.Select(SplitOutput.JsonOf),
        PartitionStates = details.Partitions.Select(
            p => new { p.Partition, p.LogStartOffset, p.TieredEndOffset, p.HighWatermark, p.LogEndOffset, p.LeaderEpoch, p.Leader }),
    });

    private static OrderedDictionary<string, object?> JsonOf(TopicInfo topic) => JsonOutput.Join(
        new { topic.Name, topic.Id, topic.Partitions, topic.Durability },
        topic.ReplicationFactor is null ? null : new { topic.ReplicationFactor },
        new { Created = topic.CreatedAt, Config = Sorted(topic.Config) },
        SplitOutput.JsonOf(topic));

    private static SortedDictionary<string, string> Sorted(IReadOnlyDictionary<string, string> settings) =>
        new(settings.ToDictionary(), StringComparer.Ordinal);

    private static string DurabilityOf(TopicInfo topic) =>
        NameOf(topic.Durability) + (topic.ReplicationFactor is { } factor ? $", {Plural.Of(factor, "replica")}" : "");

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
