using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Routing;

namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>Finds the topic and partition that a request names.</summary>
internal static class TopicLookup
{
    /// <summary>Learns of the topic in a request's path or query, if another server has just created it.</summary>
    public static async ValueTask<object?> LearnTopicAsync(EndpointFilterInvocationContext invocation, EndpointFilterDelegate next)
    {
        HttpContext context = invocation.HttpContext;
        string? topic = (string?)context.Request.RouteValues["topic"] ?? context.Request.Query["topic"];
        if (topic is not null)
        {
            await context.RequestServices.GetRequiredService<IBroker>().LearnAsync(topic);
        }
        return await next(invocation);
    }

    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.UnknownTopic"/>.</exception>
    public static TopicDescription RequireTopic(this IBroker broker, string name) =>
        broker.Topics.Find(name) ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"Topic '{name}' does not exist.");

    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.UnknownTopic"/> or <see cref="BrokerErrorCode.UnknownPartition"/>.</exception>
    public static TopicPartition RequirePartition(this IBroker broker, string topic, int partition) =>
        broker.RequireTopic(topic).RequirePartition(partition);

    /// <summary>Returns a topic, and checks that it has the partition.</summary>
    public static TopicDescription RequireTopicWith(this IBroker broker, string name, int partition)
    {
        TopicDescription topic = broker.RequireTopic(name);
        topic.RequirePartition(partition);
        return topic;
    }

    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.UnknownPartition"/>.</exception>
    public static TopicPartition RequirePartition(this TopicDescription topic, int partition) =>
        partition >= 0 && partition < topic.Partitions
            ? new TopicPartition(topic.Id, partition)
            : throw new BrokerException(
                BrokerErrorCode.UnknownPartition,
                $"Topic '{topic.Name}' has no partition {partition}. Its partitions are 0 to {topic.Partitions - 1}.");

    /// <summary>Finds the partition of an offset, which may name the id of its topic.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.UnknownTopic"/>, also if another topic has the name now.</exception>
    public static TopicPartition RequirePartition(this IBroker broker, string name, int partition, Guid? topicId)
    {
        TopicDescription topic = broker.RequireTopic(name);
        return topicId is null || topicId == topic.Id.Value ? topic.RequirePartition(partition) : throw new BrokerException(
            BrokerErrorCode.UnknownTopic, $"The offset belongs to an earlier topic '{name}', which was deleted. Read the new one from its start.");
    }
}
