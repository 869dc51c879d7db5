using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Routing;

/// <summary>
/// Learns of topics that another server of the cluster has just created or deleted. Clients that ask for unknown topics cannot overload the metadata,
/// because their requests share its reads. See <see cref="ICluster.ReadAsync"/>.
/// </summary>
internal static class NewTopics
{
    /// <summary>Reads the cluster's topics again if this one is unknown. Completes at once otherwise.</summary>
    public static ValueTask LearnAsync(this IBroker broker, string topic) => broker.Topics.Find(topic) is null ? new(broker.ReadTopicsAsync()) : default;

    /// <summary>Reads the cluster's topics again if one of these is unknown. Completes at once otherwise.</summary>
    public static ValueTask LearnAsync(this IBroker broker, IEnumerable<string> topics) =>
        topics.Any(name => broker.Topics.Find(name) is null) ? new(broker.ReadTopicsAsync()) : default;

    /// <summary>Reads the cluster's topics again. Needed before a topic is created, because another one of its name may just have been deleted.</summary>
    public static Task ReadTopicsAsync(this IBroker broker) => broker.Cluster.ReadAsync(isFresh: true);

    /// <summary>Learns of the topics with these ids, with one read at most.</summary>
    public static ValueTask LearnAsync(this IBroker broker, IEnumerable<Guid> ids) =>
        ids.Any(id => broker.Topics.Find(new TopicId(id)) is null) ? new(broker.ReadTopicsAsync()) : default;
}
