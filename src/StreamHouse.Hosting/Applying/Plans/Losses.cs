using System.Globalization;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Engines;
using StreamHouse.PlainText;
using StreamHouse.Services.Inspection;

namespace StreamHouse.Hosting.Applying.Plans;

/// <summary>Says what a change can lose. Null stands for nothing.</summary>
internal static class Losses
{
    public static async Task<string?> OfDeletionAsync(Plan plan, TopicDescription topic)
    {
        bool hasQueues = (await plan.ReadOtherQueuesAsync()).Any(queue => queue.Topic.Id == topic.Id);
        return await CountAsync(plan, topic) is { } records ? $"This deletes {topic.Name}, which has {records}."
            : hasQueues ? $"This deletes {topic.Name} with its queues." : null;
    }

    public static async Task<string?> OfSettingsAsync(Plan plan, TopicDescription topic, TopicConfig after) =>
        CauseOf(topic.Config, after) is { } cause && await CountAsync(plan, topic) is { } records
            ? $"{cause} can delete records of {topic.Name}, which has {records}." : null;

    public static async Task<string?> OfPartitionsAsync(Plan plan, TopicDescription topic) => await CountAsync(plan, topic) is { } records
        ? $"More partitions move the keys of {topic.Name}, which has {records}. A key's new records can then be read before its old ones."
        : null;

    /// <summary>Retention spares unfinished records for their group's longest delay. That setting applies to all queues of the group.</summary>
    public static async Task<string?> OfDelayAsync(
        Plan plan, string group, IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string?> changes)
    {
        if (changes.GetValueOrDefault(QueueRules.DelayMaxName) is not { } after
            || long.Parse(after, CultureInfo.InvariantCulture) >= new QueueRules(present).DelayMaxMs)
        {
            return null;
        }
        long open = (await plan.Broker.Queues.ListAsync(group, null, plan.Cancellation)).Sum(queue => queue.Counts.Lag());
        return open == 0 ? null : $"A shorter longest delay can delete or deliver early what {group} has scheduled. It has {Records(open)} unfinished.";
    }

    /// <summary>The file of one agent group seldom lists what the others need. So its deletions of shared things count as losses.</summary>
    public static async Task AddOfOtherGroupsAsync(Plan plan, OtherAgentGroups groups)
    {
        if (!plan.Changes.Exists(change => change.DeletesShared) || await groups.ListAsync(plan.Cancellation) is not [_, ..] others)
        {
            return;
        }
        string names = string.Join(" and ", others.Select(name => name.Length > 0 ? $"the agent group '{name}'" : "the default agent group"));
        foreach ((int index, Change change) in plan.Changes.Index().Where(pair => pair.Item.DeletesShared).ToList())
        {
            plan.Changes[index] = change with { Loss = $"'{change.Description}' also affects {names}." };
        }
    }

    public static string Records(long count) => string.Create(CultureInfo.InvariantCulture, $"{count:N0} record{(count == 1 ? "" : "s")}");

    private static string? CauseOf(TopicConfig before, TopicConfig after) => after switch
    {
        // A pause only delays the loss.
        { IsCleanupPaused: true } => CauseOf(Resumed(before), Resumed(after)),
        _ when Limit(after, after.RetentionMs) < Limit(before, before.RetentionMs) => $"A retention of {Durations.Format(after.RetentionMs)}",
        _ when Limit(after, after.RetentionBytes) < Limit(before, before.RetentionBytes) => $"A limit of {Sizes.Format(after.RetentionBytes)}",
        _ when !Runs(after, CleanupPolicy.Compact) => null,
        _ when !Runs(before, CleanupPolicy.Compact) => "Compaction",
        _ when after.MinCompactionLagMs < before.MinCompactionLagMs || after.DeleteRetentionMs < before.DeleteRetentionMs => "Earlier compaction",
        _ => null,
    };

    private static TopicConfig Resumed(TopicConfig config) => config.With(TopicConfig.CleanupPausedName, "false");

    private static bool Runs(TopicConfig config, CleanupPolicy policy) => config.CleanupPolicy.HasFlag(policy) && !config.IsCleanupPaused;

    private static long Limit(TopicConfig config, long value) => value >= 0 && Runs(config, CleanupPolicy.Delete) ? value : long.MaxValue;

    private static async Task<string?> CountAsync(Plan plan, TopicDescription topic)
    {
        Dictionary<TopicId, long> counts = await new RecordCounts(plan.Broker, plan.Caller.Access.Clock).ReadAsync([topic], plan.Cancellation);
        return !counts.TryGetValue(topic.Id, out long count) ? "an unknown number of records" : count > 0 ? Records(count) : null;
    }
}
