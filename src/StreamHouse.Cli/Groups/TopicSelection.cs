using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Groups;

/// <summary>Reads the partitions that a command line selects.</summary>
internal static class TopicSelection
{
    /// <summary>Reads <c>TOPIC</c> or <c>TOPIC:0,1</c>.</summary>
    /// <exception cref="CommandException">A text has another form.</exception>
    public static List<ResetSelection> Parse(string[] texts)
    {
        List<ResetSelection> selected = [];
        foreach (string text in texts)
        {
            int at = text.IndexOf(':', StringComparison.Ordinal);
            if (at < 0)
            {
                selected.Add(new ResetSelection(text));
                continue;
            }
            List<int> partitions = [];
            foreach (string number in text[(at + 1)..].Split(','))
            {
                partitions.Add(int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                    ? partition
                    : throw new CommandException(ExitCode.Usage, $"--topic: '{text}' does not have the form TOPIC or TOPIC:0,1."));
            }
            selected.Add(new ResetSelection(text[..at], [.. partitions.Distinct()]));
        }
        return selected;
    }
}
