using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>Translates between the server's partitions and the bytes of classic consumers, which know topics by name.</summary>
internal static class ClassicFormat
{
    /// <summary>The assignor of Kafka Streams.</summary>
    public const string StreamsProtocol = "stream";

    /// <summary>Reads a member's subscription, if the server's assignor can replace the member's own assignor.</summary>
    /// <returns>Null if the bytes are not those of a consumer, or if a custom assignor exchanges data of its own (Kafka Streams).</returns>
    public static ConsumerSubscription? Read(GroupProtocol protocol, ReadOnlySpan<byte> assignment)
    {
        // The data of these assignors only repeats what the member owns.
        bool isStandard = protocol.Name is "range" or "roundrobin" or "sticky" or "cooperative-sticky";
        return ConsumerProtocol.ReadWholeSubscription(protocol.Metadata.Span) is { } subscription
            && (isStandard || !(subscription.HasUserData || ConsumerProtocol.HasUserData(assignment))) ? subscription : null;
    }

    /// <summary>The partitions that exist.</summary>
    public static IEnumerable<TopicPartition> Resolve(List<(string Topic, List<int> Partitions)> named, ITopicCatalog topics) => named.SelectMany(
        n => topics.Find(n.Topic) is { } topic
            ? n.Partitions.Where(p => p >= 0 && p < topic.Partitions).Select(p => new TopicPartition(topic.Id, p)) : []);

    /// <summary>Groups partitions by topic, sorted by name. Deleted topics are left out.</summary>
    public static List<TopicAssignment> ByTopic(IEnumerable<TopicPartition> partitions, ITopicCatalog topics) =>
    [
        .. partitions.GroupBy(p => p.Topic, p => p.Partition)
            .Select(g => topics.Find(g.Key) is { } topic ? new TopicAssignment(topic.Id, topic.Name, [.. g.Order()]) : null)
            .OfType<TopicAssignment>().OrderBy(t => t.Name, StringComparer.Ordinal),
    ];

    public static byte[] WriteAssignment(IEnumerable<TopicPartition> partitions, ITopicCatalog topics) => Write(ByTopic(partitions, topics));

    public static byte[] Write(IEnumerable<TopicAssignment> topics) =>
        ConsumerProtocol.WriteAssignment(topics.Select(static topic => (topic.Name, topic.Partitions.ToList())));
}
