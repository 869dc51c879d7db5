using Microsoft.Extensions.Logging;

namespace StreamHouse.Broker.Groups;

internal static partial class Log
{
    [LoggerMessage(Level = LogLevel.Debug, Message = "Group {Group} rebalances after generation {Generation}: {Reason}.")]
    public static partial void RebalanceBegins(ILogger logger, string group, int generation, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Group {Group} starts generation {Generation} with {Members} members. Protocol: {Protocol}, leader: {Leader}.")]
    public static partial void GenerationBegins(ILogger logger, string group, int generation, int members, string protocol, string leader);

    [LoggerMessage(Level = LogLevel.Information, Message = "Removed member {Member} from group {Group}: it {Why}.")]
    public static partial void MemberRemoved(ILogger logger, string group, string member, string why);

    [LoggerMessage(Level = LogLevel.Information, Message = "Group {Group} starts epoch {Epoch} with {Members} members. The server assigns.")]
    public static partial void TargetsComputed(ILogger logger, string group, int epoch, int members);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The new partitions of group {Group} cannot be assigned. Raise Groups:MemoryBytesMax.")]
    public static partial void NoMemoryToAssign(ILogger logger, string group);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Group {Group} gets {Topic}/{Child} only when it has committed offset {Offset} of partition {Parent}, where it has no commit. "
            + "If it never commits, 'streamctl group allow-unordered' lets it read the keys out of order.")]
    public static partial void FirstCommitOverdue(ILogger logger, string group, string topic, int child, long? offset, int parent);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The Kafka Streams application {Group} may not join. {Why}")]
    public static partial void StreamsRefused(ILogger logger, string group, string why);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Member {Member} of group {Group} leaves: {Reason}.")]
    public static partial void MemberLeaves(ILogger logger, string group, string member, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Group {Group} is empty. Its generation is {Generation}.")]
    public static partial void GroupEmpty(ILogger logger, string group, int generation);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not store group {Group} with generation {Generation}. Retrying when the group changes")]
    public static partial void GroupNotStored(ILogger logger, string group, int generation, Exception error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The members of group {Group} need more than {Bytes} bytes and are not stored. After a restart they must join again.")]
    public static partial void MembershipTooLarge(ILogger logger, string group, int bytes);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not read the stored members of group {Group}. They must join again. {Why}")]
    public static partial void MembershipUnreadable(ILogger logger, string group, string why);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Deleted {Offsets} expired offsets of {Groups} groups, such as {Group}. Groups:OffsetsRetention sets their lifetime.")]
    public static partial void OffsetsExpired(ILogger logger, int offsets, int groups, string group);
}
