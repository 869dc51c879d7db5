using Microsoft.Extensions.Logging;

namespace StreamHouse.Broker.Leases;

internal static partial class Log
{
    [LoggerMessage(Level = LogLevel.Debug, Message = "Leading {Topic}/{Partition} from offset {Offset} in epoch {Epoch}")]
    public static partial void Taken(ILogger logger, string topic, int partition, long offset, long epoch);

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "This server has lost {Leases} leases, such as that of {Topic}/{Partition}, and no longer leads them")]
    public static partial void Lost(ILogger logger, int leases, string topic, int partition);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "{Moved} of {Partitions} partitions and shards of consumer groups have moved to agent {Agent} in {Milliseconds} ms")]
    public static partial void HandedOver(ILogger logger, int moved, int partitions, string agent, long milliseconds);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "{Partitions} partitions stay here for now, because their last records could not be stored in time. They move to agent {Agent} later")]
    public static partial void StaysForNow(ILogger logger, int partitions, string agent);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Agent {Agent} has not taken {Partitions} partitions in time, so they come back. Check whether that server responds")]
    public static partial void NotTaken(ILogger logger, int partitions, string agent);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The session of {Process} has expired and is ended. Other servers take over its partitions")]
    public static partial void ExpiredEnded(ILogger logger, string process);
}
