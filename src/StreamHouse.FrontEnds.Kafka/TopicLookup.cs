using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka;

/// <summary>Finds topics for requests.</summary>
internal static class TopicLookup
{
    /// <summary>Returns a live topic by name.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.UnknownTopic"/>.</exception>
    public static TopicDescription RequireTopic(this IBroker broker, string name) =>
        broker.Topics.Find(name) ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"There is no topic '{name}'.");

    /// <summary>Returns a topic, or the error for it. A caller without the right does not learn whether it exists.</summary>
    public static (TopicDescription? Topic, KafkaErrorCode Error) Find(this IBroker broker, string name, Caller caller, Right right) =>
        !caller.Check(right, name) ? (null, KafkaErrorCode.TopicAuthorizationFailed)
        : broker.Topics.Find(name) is { } topic ? (topic, KafkaErrorCode.None) : (null, KafkaErrorCode.UnknownTopicOrPartition);

    /// <summary>Like <see cref="Find(IBroker, string, Caller, Right)"/>, for a topic that the request names by its id.</summary>
    public static (TopicDescription? Topic, KafkaErrorCode Error) Find(this IBroker broker, Guid id, Caller caller, Right right) =>
        broker.Topics.Find(new TopicId(id)) is not { } topic ? (null, KafkaErrorCode.UnknownTopicId)
        : caller.Check(right, topic.Name) ? (topic, KafkaErrorCode.None) : (null, KafkaErrorCode.TopicAuthorizationFailed);
}
