using Microsoft.Extensions.Logging;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Quorum.Replication;

internal static partial class Log
{
    [LoggerMessage(LogLevel.Debug, "Leading {Topic}/{Partition} in epoch {Epoch} and term {Term}")]
    public static partial void Opened(ILogger logger, string topic, int partition, long epoch, long term);

    [LoggerMessage(LogLevel.Debug, "The replica of {Partition} retries: {Reason}")]
    public static partial void StepFailed(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(
        LogLevel.Error,
        "{Topic}/{Partition} stays closed: its objects end at offset {TieredEnd}, but its replicas begin at {TailStart}. The metadata is an old "
        + "copy. Restore a newer one, or give up the later records with 'streamctl partition recover'")]
    public static partial void OldMetadata(ILogger logger, string topic, int partition, long tieredEnd, long tailStart);

    [LoggerMessage(LogLevel.Warning, "An operator has recovered {Topic}/{Partition}. Records from offset {End} on are lost, if there were any")]
    public static partial void Recovered(ILogger logger, string topic, int partition, long end);

    [LoggerMessage(LogLevel.Information, "{Topic}/{Partition} gets new replicas, because most of its first ones were lost before it opened")]
    public static partial void Refounded(ILogger logger, string topic, int partition);

    [LoggerMessage(LogLevel.Warning, "{Partition} is closed until a majority of its replicas stores batches again. Check their disks")]
    public static partial void Stalled(ILogger logger, string partition);
}
