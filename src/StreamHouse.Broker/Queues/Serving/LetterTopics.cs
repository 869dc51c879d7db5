using System.Globalization;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>
/// Finds the topics that take dead letters. It creates a group's own one for the first letter, so that a worker needs no right for that. A topic with
/// any other name must exist, because the right to name one is no right to create it.
/// </summary>
internal sealed class LetterTopics(QueueServices services, ITopicAdmin admin)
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

    /// <summary>Returns a topic that takes a group's letters. A new one is as durable as the source.</summary>
    /// <exception cref="BrokerException">There is none yet.</exception>
    public async Task<TopicDescription> RequireAsync(string group, string name, TopicDescription source, CancellationToken ct)
    {
        TopicDescription? target = services.Topics.Find(name);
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
