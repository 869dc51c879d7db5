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

    public static SearchGroupsResponse.Types.Entry Of(FoundGroup found) => new()
    {
        Group = found.Group.Group,
        State = GroupOffsetService.StateOf(found.Group.State),
        Members = found.Members,
        Lag = found.Lag,
        IsPartial = found.IsPartial,
        History = new() { TimesMs = { found.History.TimesMs }, Lags = { found.History.Total } },
    };
}
