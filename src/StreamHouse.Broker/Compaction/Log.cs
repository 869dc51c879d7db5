using Microsoft.Extensions.Logging;

namespace StreamHouse.Broker.Compaction;

internal static partial class Log
{
    [LoggerMessage(Level = LogLevel.Debug, Message = "Compacted {Topic}/{Partition} up to offset {Offset}, with {Keys} dirty keys.")]
    public static partial void Compacted(ILogger logger, string topic, int partition, long offset, long keys);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Compaction cannot keep the keys of {Topic}/{Partition} in a scratch file, so it takes several slow passes. Reason: {Reason}")]
    public static partial void CannotSpill(ILogger logger, string topic, int partition, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot compact {Topic}/{Partition}. It grows until a later pass succeeds. Reason: {Reason}")]
    public static partial void Failed(ILogger logger, string topic, int partition, string reason);
}
