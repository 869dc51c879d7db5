using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using GroupOffset = StreamHouse.Rpc.V1.GroupOffset;

namespace StreamHouse.FrontEnds.Grpc.Groups;

/// <summary>Reads the offsets that a request commits.</summary>
internal static class OffsetCommits
{
    /// <summary>Converts an offset.</summary>
    /// <exception cref="BrokerException">A number is out of range.</exception>
    public static OffsetCommit Read(GroupOffset offset, TopicId topic)
    {
        if (TopicLookup.IdOf(offset.TopicId) is var read && read != Guid.Empty && read != topic.Value)
        {
            throw TopicLookup.Unknown(offset.Topic, read);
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
}
