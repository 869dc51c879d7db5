using Google.Protobuf;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Routing;

namespace StreamHouse.FrontEnds.Grpc;

/// <summary>Finds the topic of a request.</summary>
internal static class TopicLookup
{
    private const int IdBytes = 16;

    /// <summary>Returns the topic with the id, or with the name if the id is empty.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.UnknownTopic"/>.</exception>
    public static TopicDescription Require(this IBroker broker, string name, Guid id) => broker.Find(name, id) ?? throw Unknown(name, id);

    /// <summary>The error for a topic that does not exist.</summary>
    public static BrokerException Unknown(string name, Guid id) => new(
        BrokerErrorCode.UnknownTopic,
        id != Guid.Empty ? $"There is no topic with the id {id:D}." : name.Length == 0 ? "The request names no topic." : $"There is no topic '{name}'.");

    /// <summary>Like <see cref="Require"/>, but also finds a topic that another server has just created.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.UnknownTopic"/>.</exception>
    public static async ValueTask<TopicDescription> RequireAsync(this IBroker broker, string name, Guid id = default)
    {
        await broker.LearnAsync(name, id);
        return broker.Require(name, id);
    }

    /// <summary>Returns the topic with the id (16 bytes, big-endian), or with the name if the id is empty.</summary>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.UnknownTopic"/>, or <see cref="BrokerErrorCode.InvalidRequest"/>: the id has a wrong length.
    /// </exception>
    public static ValueTask<TopicDescription> RequireAsync(this IBroker broker, string name, ByteString id) => broker.RequireAsync(name, IdOf(id));

    /// <summary>Returns the topic with the partitions that another server has just added, if a request names one of them.</summary>
    public static async ValueTask<TopicDescription> LearnPartitionsAsync(this IBroker broker, TopicDescription topic, IEnumerable<int> partitions)
    {
        if (partitions.Any(partition => partition >= topic.Partitions))
        {
            await broker.ReadTopicsAsync();
            return broker.Topics.Find(topic.Id) ?? topic;
        }
        return topic;
    }

    /// <summary>Reads the <c>topic_id</c> of a request: 16 bytes, big-endian, or nothing.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>: the id has a wrong length.</exception>
    public static Guid IdOf(ByteString id) => id.Length switch
    {
        0 => Guid.Empty,
        IdBytes => new Guid(id.Span, bigEndian: true),
        _ => throw new BrokerException(BrokerErrorCode.InvalidRequest, $"topic_id has {id.Length} bytes; it must have {IdBytes}."),
    };

    /// <summary>Writes the <c>topic_id</c> of a response.</summary>
    public static ByteString BytesOf(TopicId id) => ByteString.CopyFrom(id.Value.ToByteArray(bigEndian: true));

    /// <summary>Reads the cluster's topics again if this one is unknown. Completes at once otherwise.</summary>
    public static ValueTask LearnAsync(this IBroker broker, string name, Guid id) =>
        broker.Find(name, id) is null ? new(broker.ReadTopicsAsync()) : default;

    private static TopicDescription? Find(this IBroker broker, string name, Guid id) =>
        id == Guid.Empty ? broker.Topics.Find(name) : broker.Topics.Find(new TopicId(id));
}
