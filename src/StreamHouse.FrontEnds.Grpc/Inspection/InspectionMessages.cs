using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc.Admin;
using StreamHouse.FrontEnds.Grpc.Groups;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Inspection;

namespace StreamHouse.FrontEnds.Grpc.Inspection;

/// <summary>Converts pages of topics and groups to gRPC messages.</summary>
internal static class InspectionMessages
{
    public static Rpc.V1.SizedTopic Of(TopicDescription topic, long? bytes, int? factor)
    {
        Rpc.V1.SizedTopic message = new() { Topic = AdminMessages.Of(topic with { Config = TopicConfig.Default }, factor) };
        if (bytes is { } known)
        {
            message.Bytes = known;
        }
        return message;
    }

    public static ListLogEndsResponse.Types.Entry Of((string Topic, PartitionStatus[] Logs) ends) => new()
    {
        Topic = ends.Topic,
        LogStartOffsets = { ends.Logs.Select(static log => log.LogStartOffset) },
        HighWatermarks = { ends.Logs.Select(static log => log.HighWatermark) },
    };

    public static TopicCleanup CleanupOf(TopicConfig config)
    {
        TopicCleanup message = new() { Compacts = config.CleanupPolicy.HasFlag(CleanupPolicy.Compact), IsPaused = config.IsCleanupPaused };
        bool deletes = config.CleanupPolicy.HasFlag(CleanupPolicy.Delete);
        if (deletes && config.RetentionMs >= 0)
        {
            message.RetentionMs = config.RetentionMs;
        }
        if (deletes && config.RetentionBytes >= 0)
        {
            message.RetentionBytes = config.RetentionBytes;
        }
        return message;
    }

    public static PartitionState Of(PartitionRow row) => new()
    {
        Partition = row.Partition,
        Leader = row.Leader ?? "",
        LeaderEpoch = row.LeaderEpoch,
        LogStartOffset = row.LogStartOffset,
        TieredEndOffset = row.TieredEndOffset,
        HighWatermark = row.HighWatermark,
        LogEndOffset = row.LogEndOffset,
    };

    public static ListTopicSettingsResponse.Types.Setting Of(SettingRow row) => new()
    {
        Name = row.Name, Value = row.Value, DefaultValue = row.Default, IsSet = row.IsSet, HasEffect = row.HasEffect, Help = row.Help,
        Accepted = row.Accepted, Choices = { row.Choices },
    };

    public static MapObjectsResponse Of(ObjectMap map) => new()
    {
        Total = map.Total,
        Partitions = { map.Partitions.Select(Of) },
        Objects =
        {
            map.Objects.Select(o => new MapObjectsResponse.Types.StoredObject
            {
                Key = o.Key, Bytes = o.Bytes, CommittedMs = o.CommittedAt.ToUnixTimeMilliseconds(),
            }),
        },
    };

    public static SearchGroupsResponse.Types.Entry Of(FoundGroup found) => new()
    {
        Group = found.Group.Group,
        State = GroupOffsetService.StateOf(found.Group.State),
        Members = found.Members,
        Lag = found.Lag,
        History = new() { TimesMs = { found.History.TimesMs }, Lags = { found.History.Total } },
    };

    public static ListMembersResponse.Types.Member Of(MemberRow row)
    {
        ListMembersResponse.Types.Member message = new()
        {
            MemberId = row.MemberId, ClientId = row.ClientId, ClientHost = row.ClientHost, PartitionCount = row.PartitionCount,
            Partitions = { row.Partitions.Select(Of) },
        };
        if (row.InstanceId is { } instance)
        {
            message.InstanceId = instance;
        }
        return message;
    }

    public static GetGroupLagResponse Of(LagReport report) => new()
    {
        Total = report.Total,
        PartitionCount = report.PartitionCount,
        Partitions = { report.Partitions.Select(Of) },
        Topics = { report.Topics },
        History = new() { TimesMs = { report.History?.TimesMs ?? [] }, Lags = { report.History?.Lags ?? [] } },
    };

    public static ResetMove Of(OffsetMove move) => new()
    {
        Topic = move.Topic, Partition = move.Partition, FromOffset = move.From, ToOffset = move.To, ReadAgain = move.ReadAgain,
        Skipped = move.Skipped, Lag = move.Lag, Note = move.Note ?? "",
    };

    public static PartitionName Of(NamedPartition named) => new() { Topic = named.Topic, Partition = named.Partition };

    private static MapObjectsResponse.Types.Lane Of(MappedPartition lane) => new()
    {
        Partition = lane.Partition,
        LogStartOffset = lane.LogStartOffset,
        TieredEndOffset = lane.TieredEndOffset,
        HighWatermark = lane.HighWatermark,
        Slices =
        {
            lane.Slices.Select(s => new MapObjectsResponse.Types.Slice
            {
                BaseOffset = s.BaseOffset, EndOffset = s.EndOffset, Bytes = s.Bytes, ObjectIndex = s.ObjectIndex,
            }),
        },
    };

    private static GetGroupLagResponse.Types.Row Of(PartitionLag row)
    {
        GetGroupLagResponse.Types.Row message = new()
        {
            Topic = row.Topic, Partition = row.Partition, EndOffset = row.EndOffset, History = { row.History ?? [] },
        };
        if (row is { CommittedOffset: { } committed, Lag: { } lag })
        {
            (message.CommittedOffset, message.Lag) = (committed, lag);
        }
        if (row.MemberId is { } owner)
        {
            message.MemberId = owner;
        }
        return message;
    }
}
