using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Replicas;

/// <summary>Selects all quorum partitions, those of one topic, or one of them.</summary>
internal readonly record struct ReplicaScope(TopicDescription? Topic, int? Partition)
{
    /// <summary>Lists the partitions by topic name and number.</summary>
    /// <exception cref="BrokerException">The topic has no replicas, or no such partition.</exception>
    public IEnumerable<(TopicDescription Topic, TopicPartition Id)> Expand(IBroker broker)
    {
        if (Topic is not null)
        {
            TopicPartition first = Require(Topic, Partition ?? 0);
            return Partition is null ? AllOf(Topic) : [(Topic, first)];
        }
        return Partition is null
            ? broker.Topics.List().Where(t => t.Durability == Durability.Quorum).OrderBy(t => t.Name, StringComparer.Ordinal).SelectMany(AllOf)
            : throw new BrokerException(BrokerErrorCode.InvalidRequest, "The request names a partition, but no topic.");
    }

    /// <exception cref="BrokerException">The topic has no replicas, or no such partition.</exception>
    public static TopicPartition Require(TopicDescription topic, int partition) =>
        topic.Durability != Durability.Quorum ? throw new BrokerException(BrokerErrorCode.InvalidRequest, HasNoReplicas(topic))
        : partition >= 0 && partition < topic.Partitions ? new TopicPartition(topic.Id, partition)
        : throw new BrokerException(
            BrokerErrorCode.UnknownPartition, $"Topic '{topic.Name}' has no partition {partition}. Its partitions are 0 to {topic.Partitions - 1}.");

    public static string HasNoReplicas(TopicDescription topic) =>
        $"Topic '{topic.Name}' has the durability {topic.Durability.ToString().ToLowerInvariant()}. Only quorum topics have replicas.";

    private static IEnumerable<(TopicDescription, TopicPartition)> AllOf(TopicDescription topic) =>
        Enumerable.Range(0, topic.Partitions).Select(number => (topic, new TopicPartition(topic.Id, number)));
}
