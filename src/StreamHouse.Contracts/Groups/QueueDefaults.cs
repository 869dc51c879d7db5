using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Groups;

/// <summary>
/// The server's defaults of queues, where Kafka or release 0.6.0 has others. They are not stored. A group only has a mark that says whose defaults it
/// has. Without one it has Kafka's, unless it has set both its start and its isolation, as release 0.6.0 did for the groups of its own APIs.
/// </summary>
public static class QueueDefaults
{
    /// <summary>The name of the mark among a group's rows. Users cannot set it.</summary>
    public const string MarkName = "streamhouse.queue.defaults";

    /// <summary>The mark of a group with the server's defaults.</summary>
    public const string ServerMark = "server";

    /// <summary>The mark of a group with Kafka's defaults that would otherwise look like one of release 0.6.0.</summary>
    public const string KafkaMark = "kafka";

    private const string DeadLettersSuffix = ".dead-letters";

    /// <summary>The rows that a group can have for its queues.</summary>
    public static IReadOnlyList<string> RowNames { get; } = [.. GroupSetting.OfQueues.Keys, MarkName];

    /// <summary>Returns the server's defaults for a group, by name.</summary>
    public static Dictionary<string, string> Of(string group) => new()
    {
        [QueueRules.StartName] = "earliest",
        [QueueRules.IsolationName] = "read_committed",
        [QueueRules.BackoffName] = "1000",
        [QueueRules.DelayMaxName] = GroupSetting.OfQueues[QueueRules.DelayMaxName].Default,
        [QueueRules.DeadLettersName] = DeadLettersOf(group),
        [QueueRules.CopiesRecordsName] = "true",
    };

    /// <summary>Names a group's own topic of dead letters, which the server creates for the first letter.</summary>
    public static string DeadLettersOf(string group)
    {
        IEnumerable<char> kept = group.Take(TopicName.LengthMax - DeadLettersSuffix.Length);
        return string.Concat(kept.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : '-')) + DeadLettersSuffix;
    }

    /// <summary>Whether the server's defaults apply to a group with these rows, which include its mark.</summary>
    public static bool ApplyTo(IReadOnlyDictionary<string, string> rows) => rows.TryGetValue(MarkName, out string? mark)
        ? mark == ServerMark
        : rows.ContainsKey(QueueRules.StartName) && rows.ContainsKey(QueueRules.IsolationName);

    /// <summary>
    /// Whether a group of release 0.6.0 has chosen a topic for letters without copies, which was the default then. It counts as having set that,
    /// because the topic's readers may not be meant to see the records.
    /// </summary>
    public static bool ImpliesNoCopies(string group, IReadOnlyDictionary<string, string> rows) =>
        !rows.ContainsKey(MarkName) && ApplyTo(rows) && !rows.ContainsKey(QueueRules.CopiesRecordsName)
        && rows.GetValueOrDefault(QueueRules.DeadLettersName) is { Length: > 0 } letters && letters != DeadLettersOf(group);

    /// <summary>Returns the value in force of each queue setting, for a group with these rows.</summary>
    public static Dictionary<string, string> Fill(string group, IReadOnlyDictionary<string, string> rows)
    {
        Dictionary<string, string> defaults = ApplyTo(rows) ? Of(group) : [];
        return GroupSetting.OfQueues.Values.ToDictionary(
            setting => setting.Name,
            setting => rows.GetValueOrDefault(setting.Name) ?? defaults.GetValueOrDefault(setting.Name, setting.Default));
    }

    /// <summary>Adds to the changes of a group what keeps its defaults as they are. Only a change of the mark switches them.</summary>
    /// <param name="group">The group.</param>
    /// <param name="rows">Its rows before the changes.</param>
    /// <param name="changes">A null value removes a row.</param>
    /// <param name="hasOlderServers">Whether a server reads no marks. It then needs the defaults as stored values.</param>
    internal static Dictionary<string, string?> Complete(
        string group, IReadOnlyDictionary<string, string> rows, IReadOnlyDictionary<string, string?> changes, bool hasOlderServers)
    {
        Dictionary<string, string?> all = new(changes);
        if (!RowNames.Any(changes.ContainsKey))
        {
            return all;
        }

        // The value may only be implied, which ends with the mark.
        if (!rows.ContainsKey(MarkName) && ApplyTo(rows) && rows.TryGetValue(QueueRules.CopiesRecordsName, out string? copies))
        {
            all.TryAdd(QueueRules.CopiesRecordsName, copies);
        }

        bool isServers = changes.TryGetValue(MarkName, out string? wanted) ? wanted == ServerMark : ApplyTo(rows);
        if (isServers && hasOlderServers)
        {
            Dictionary<string, string> needed = Of(group);
            foreach ((string name, string value) in needed.Where(setting => !WillHave(setting.Key)))
            {
                all[name] = value;
            }
        }

        bool looksOld = WillHave(QueueRules.StartName) && WillHave(QueueRules.IsolationName);
        string? mark = (isServers, looksOld) switch
        {
            (true, _) => ServerMark,
            (false, true) => KafkaMark,
            (false, false) => null,
        };
        if (changes.ContainsKey(MarkName) || mark != rows.GetValueOrDefault(MarkName))
        {
            all[MarkName] = mark;
        }
        return all;

        bool WillHave(string name) => all.TryGetValue(name, out string? value) ? value is not null : rows.ContainsKey(name);
    }
}
