using StreamHouse.Records;

namespace StreamHouse.Client.Groups;

/// <summary>Converts the client's types to <see cref="ConsumerProtocol"/> and back, so that different clients can share a group.</summary>
internal static class MemberBytes
{
    public static string NameOf(AssignmentStrategy strategy) => strategy switch
    {
        AssignmentStrategy.CooperativeSticky => "cooperative-sticky",
        AssignmentStrategy.Range => "range",
        AssignmentStrategy.RoundRobin => "roundrobin",
        _ => throw new ArgumentOutOfRangeException(nameof(strategy), strategy, null),
    };

    public static byte[] Write(Subscription subscription, AssignmentStrategy strategy) => ConsumerProtocol.WriteSubscription(
        subscription.Topics, ByTopic(subscription.Owned), subscription.Generation, strategy == AssignmentStrategy.CooperativeSticky);

    public static byte[] Write(IEnumerable<TopicPartition> assignment) => ConsumerProtocol.WriteAssignment(ByTopic(assignment));

    public static Subscription? ReadSubscription(ReadOnlySpan<byte> bytes) =>
        ConsumerProtocol.ReadWholeSubscription(bytes) is { } read ? new(read.Topics, Flatten(read.Owned), read.Generation) : null;

    /// <summary>Zero bytes mean an empty assignment.</summary>
    public static List<TopicPartition>? ReadAssignment(ReadOnlySpan<byte> bytes) =>
        bytes.IsEmpty ? [] : ConsumerProtocol.ReadAssignment(bytes) is { } read ? Flatten(read) : null;

    private static IEnumerable<(string, List<int>)> ByTopic(IEnumerable<TopicPartition> partitions) =>
        partitions.Order().GroupBy(static p => p.Topic, static p => p.Partition, static (topic, numbers) => (topic, numbers.ToList()));

    private static List<TopicPartition> Flatten(List<(string Topic, List<int> Partitions)> topics) =>
        [.. topics.SelectMany(static t => t.Partitions, static (t, partition) => new TopicPartition(t.Topic, partition))];
}
