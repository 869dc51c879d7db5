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

    public static object JsonOf(TopicInfo topic) => JsonOutput.Join(
        new { State = IsSplitting(topic) ? "splitting" : "active" },
        SplitProgress.Of(topic) is { } split ? new { Split = new { split.Children, split.OpenChildren } } : null);

    public static object JsonOf(ChildPartitionInfo child) => child.SplitOffset is null
        ? new { child.Partition, child.Parent, Open = false }
        : new { child.Partition, child.Parent, Open = true, child.SplitOffset };
}
