using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Routing;
using GroupOffset = StreamHouse.Rpc.V1.GroupOffset;

namespace StreamHouse.FrontEnds.Grpc.Groups;

/// <summary>Reads the offsets that a request commits.</summary>
internal static class OffsetCommits
{
    /// <summary>Reads the cluster's topics again if an offset has an unknown name or id. Another server may just have created the topic.</summary>
    public static async ValueTask LearnTopicsAsync(IBroker broker, IReadOnlyList<GroupOffset> offsets)
    {
        if (offsets.Any(offset => broker.Topics.Find(FindTopic(broker, offset)) is not { } topic || offset.Partition >= topic.Partitions))
        {
            await broker.ReadTopicsAsync();
        }
    }

    /// <summary>Returns the topic that was read. The id is empty if that topic does not exist, also if another one has its name.</summary>
    public static TopicId FindTopic(IBroker broker, GroupOffset offset) =>
        broker.Topics.Find(offset.Topic) is { } topic && IsOf(offset, topic.Id) ? topic.Id : default;

    /// <summary>Converts an offset.</summary>
    /// <exception cref="BrokerException">A number is out of range, or the offset is of another topic.</exception>
    public static OffsetCommit Read(GroupOffset offset, TopicId topic)
    {
        if (topic != default && !IsOf(offset, topic))
        {
            throw new BrokerException(BrokerErrorCode.UnknownTopic, $"The offset belongs to an earlier topic '{offset.Topic}', which was deleted.");
        }
        if (offset.Offset < OffsetCommit.OffsetMin)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                $"The offset of '{offset.Topic}' partition {offset.Partition} is {offset.Offset}. It must be {OffsetCommit.OffsetMin} or more.");
        }
        if (offset.LeaderEpoch is < -1 or > int.MaxValue)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                $"The leader_epoch of '{offset.Topic}' partition {offset.Partition} is {offset.LeaderEpoch}. It must be -1 or more.");
        }
        return new OffsetCommit(
            new TopicPartition(topic, offset.Partition), offset.Offset, (int)offset.LeaderEpoch, offset.Metadata.Length == 0 ? null : offset.Metadata);
    }

    private static bool IsOf(GroupOffset offset, TopicId topic) =>
        TopicLookup.IdOf(offset.TopicId) is var read && (read == Guid.Empty || read == topic.Value);
}
