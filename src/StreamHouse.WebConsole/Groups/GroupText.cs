using System.Text;
using StreamHouse.Client;

namespace StreamHouse.WebConsole.Groups;

/// <summary>Writes the ids and partitions of groups for people.</summary>
internal static class GroupText
{
    /// <summary>Kafka allows an empty id, and one of blanks. A link needs something to click on.</summary>
    public static string NameOf(string group) => string.IsNullOrWhiteSpace(group) ? $"“{group}”" : group;

    /// <summary>Writes ordered partitions like <c>orders 0–3, 7; audit 1</c>.</summary>
    public static string Summarize(IEnumerable<TopicPartition> partitions) =>
        string.Join("; ", partitions.GroupBy(p => p.Topic, p => p.Partition).Select(topic => $"{topic.Key} {Ranges([.. topic])}"));

    private static string Ranges(int[] numbers)
    {
        StringBuilder text = new();
        for (int i = 0; i < numbers.Length; i++)
        {
            bool continues = i > 0 && numbers[i - 1] == numbers[i] - 1;
            if (!continues || i == numbers.Length - 1 || numbers[i + 1] != numbers[i] + 1)
            {
                text.Append(continues ? "–" : i > 0 ? ", " : "").Append(numbers[i]);
            }
        }
        return text.ToString();
    }
}
