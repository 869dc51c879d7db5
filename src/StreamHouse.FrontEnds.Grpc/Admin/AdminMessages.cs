using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Messages;

namespace StreamHouse.FrontEnds.Grpc.Admin;

/// <summary>Converts the broker's descriptions to messages.</summary>
internal static class AdminMessages
{
    public static Topic Of(TopicDescription topic, int? factor)
    {
        Topic message = new()
        {
            Id = TopicLookup.BytesOf(topic.Id),
            Name = topic.Name,
            Partitions = topic.Partitions,
            Durability = topic.Durability switch
            {
                Durability.Local => TopicDurability.Local,
                Durability.Quorum => TopicDurability.Quorum,
                Durability.Object => TopicDurability.Object,
                _ => throw new InvalidOperationException($"{topic.Durability} is not a durability."),
            },
            CreatedMs = topic.CreatedAt.ToUnixTimeMilliseconds(),
        };
        message.Children.AddRange((topic.Splits?.Children ?? []).Select(AnswerMessages.ToMessage));
        if (factor is not null)
        {
            message.ReplicationFactor = factor.Value;
        }
        foreach ((string name, string value) in topic.Config.Overrides)
        {
            message.Configs.Add(name, value);
        }
        return message;
    }

    public static PartitionState Of(PartitionStatus partition, string leader, string address, string zone = "") => new()
    {
        Partition = partition.Partition.Partition,
        LeaderEpoch = partition.LeaderEpoch,
        LogStartOffset = partition.LogStartOffset,
        TieredEndOffset = partition.TieredEndOffset,
        HighWatermark = partition.HighWatermark,
        LogEndOffset = partition.LogEndOffset,
        Leader = partition.Online ? leader : "",
        LeaderAddress = partition.Online ? address : "",
        LeaderZone = partition.Online ? zone : "",
    };

    public static PartitionState OfLoneServer(PartitionStatus partition, string incarnation, string name)
    {
        PartitionState state = Of(partition, incarnation, "");
        state.LeaderName = partition.Online ? name : "";
        return state;
    }

    public static Segment Of(SegmentRow row) => new()
    {
        Partition = row.Partition.Partition,
        BaseOffset = row.BaseOffset,
        EndOffset = row.EndOffset,
        Epoch = row.Epoch,
        ObjectKey = row.Key,
        Position = row.Position,
        Length = row.Length,
        Records = row.Records,
        MaxTimestampMs = row.MaxTimestamp,
        UncompressedLength = row.Compression?.UncompressedLength ?? 0,
        Codecs = { row.Compression?.Names ?? [] },
    };

    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>: this server does not support the durability.</exception>
    public static Durability? DurabilityOf(TopicDurability durability) => durability switch
    {
        TopicDurability.Default => null,
        TopicDurability.Local => Durability.Local,
        TopicDurability.Quorum => Durability.Quorum,
        TopicDurability.Object => Durability.Object,
        _ => throw new BrokerException(BrokerErrorCode.InvalidRequest, $"Durability {durability} is not supported; use local, quorum or object."),
    };
}
