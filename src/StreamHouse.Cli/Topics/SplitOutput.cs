using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;

namespace StreamHouse.Cli.Topics;

/// <summary>Writes the parts of a topic's description that concern splits.</summary>
internal static class SplitOutput
{
    public static bool IsSplitting(TopicInfo topic) => SplitProgress.Of(topic) is { IsRunning: true };

    public static string StateOf(TopicInfo topic) => SplitProgress.Of(topic) is { IsRunning: true } split ? $"splitting, {split}" : "active";

    /// <summary>Returns the line with the state. A topic that was never split has none.</summary>
    public static string FieldsOf(TopicInfo topic) => topic.Children.Count > 0 ? $"state       {StateOf(topic)}\n" : "";

    public static void WriteChildren(Terminal terminal, TopicInfo topic)
    {
        if (topic.Children.Count > 0)
        {
            Output.Text(terminal, "\n");
            Output.Table(terminal, [">CHILD", ">PARENT", ">SPLIT OFFSET", "STATE"], topic.Children.Select(child => new[]
            {
                $"{child.Partition}", $"{child.Parent}", $"{child.SplitOffset}", child.SplitOffset is null ? "closed" : "open",
            }));
        }
    }

    public static void WriteFields(Utf8JsonWriter json, TopicInfo topic)
    {
        json.WriteString("state", IsSplitting(topic) ? "splitting" : "active");
        if (SplitProgress.Of(topic) is { } split)
        {
            json.WriteStartObject("split");
            json.WriteNumber("children", split.Children);
            json.WriteNumber("openChildren", split.OpenChildren);
            json.WriteEndObject();
        }
    }

    public static void WriteChildren(Utf8JsonWriter json, TopicInfo topic)
    {
        json.WriteStartArray("children");
        foreach (ChildPartitionInfo child in topic.Children)
        {
            json.WriteStartObject();
            json.WriteNumber("partition", child.Partition);
            json.WriteNumber("parent", child.Parent);
            json.WriteBoolean("open", child.SplitOffset is not null);
            if (child.SplitOffset is { } offset)
            {
                json.WriteNumber("splitOffset", offset);
            }
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
