using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>
/// Finds the topics that take dead letters. It creates a group's own one for the first letter, so that a worker needs no right for that. A topic with
/// any other name must exist, because the right to name one is no right to create it. Somebody may have created the own topic early, as a
/// Kafka client does when it subscribes. The server then takes it over, unless it has had records or has opted out.
/// </summary>
internal sealed class LetterTopics(QueueServices services, ITopicAdmin admin, IPartitions partitions)
{
    /// <summary>The largest batch of letters.</summary>
    public const int BatchBytesMax = 16 << 20;

    // A letter has the time of its queue's leader, and must not wait because that clock is ahead.
    private static readonly TopicConfig Config = TopicConfig.Default
        .With(QueueRules.TakesDeadLettersName, "true")
        .With("retention.ms", "-1")
        .With("message.timestamp.after.max.ms", long.MaxValue.ToString(CultureInfo.InvariantCulture))
        .With("max.message.bytes", BatchBytesMax.ToString(CultureInfo.InvariantCulture));

    public static bool TakesLetters(TopicDescription? topic) => topic?.Config[QueueRules.TakesDeadLettersName] == "true";

    /// <summary>Says why a topic cannot take the letters of a group. Null if it can, or if the server will create it.</summary>
    public static string? FindObstacle(string group, string name, TopicDescription? target) => target switch
    {
        null when name == QueueDefaults.DeadLettersOf(group) => null,
        null => $"Topic '{name}' does not exist. Create it with {QueueRules.TakesDeadLettersName}=true.",
        _ => TakesLetters(target) ? null : $"Topic '{name}' needs {QueueRules.TakesDeadLettersName}=true.",
    };

    /// <summary>Whether the first letter will take over a topic, if that has had no records by then.</summary>
    public static bool MayTakeOver(string group, [NotNullWhen(true)] TopicDescription? target) =>
        target?.Name == QueueDefaults.DeadLettersOf(group) && !target.Config.Overrides.ContainsKey(QueueRules.TakesDeadLettersName);

    /// <summary>Returns a topic that takes a group's letters. A new one is as durable as the source.</summary>
    /// <exception cref="BrokerException">There is none yet.</exception>
    public async Task<TopicDescription> RequireAsync(string group, string name, TopicDescription source, CancellationToken ct)
    {
        TopicDescription? target = services.Topics.Find(name);
        if (MayTakeOver(group, target) && (await partitions.ReadAsync(target.Id, ct)).All(static log => log.HighWatermark == 0))
        {
            IEnumerable<string> missing = Config.Overrides.Keys.Except(target.Config.Overrides.Keys);
            TopicConfigChange[] changes = [.. missing.Select(key => new TopicConfigChange(key, TopicConfigOperation.Set, Config[key]))];
            target = await admin.ChangeConfigAsync(target.Id, changes, ct);
        }
        if (FindObstacle(group, name, target) is { } obstacle)
        {
            throw new BrokerException(BrokerErrorCode.InvalidConfig, obstacle);
        }
        try
        {
            return target ?? await admin.CreateAsync(name, 1, source.Durability, Config, ct);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.TopicAlreadyExists)
        {
            // Another partition of the queue was faster.
            await services.Cluster.ReadAsync(isFresh: true);
            target = services.Topics.Find(name);
            if (target is null || !TakesLetters(target))
            {
                throw;
            }
            return target;
        }
    }
}
