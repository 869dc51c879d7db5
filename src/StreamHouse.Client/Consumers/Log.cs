using Microsoft.Extensions.Logging;

namespace StreamHouse.Client.Consumers;

internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Debug, "The subscription to {Topic} broke. Reconnecting in {DelayMs} ms: {Reason}")]
    public static partial void Reconnecting(ILogger logger, string topic, double delayMs, string reason);

    [LoggerMessage(2, LogLevel.Warning, "{Topic}/{Partition} no longer has offset {Offset}. Continuing at {Reset}")]
    public static partial void Reset(ILogger logger, string topic, int partition, long offset, OffsetReset reset);

    [LoggerMessage(3, LogLevel.Warning, "{Topic} was deleted and created again. Reading the new topic from its beginning")]
    public static partial void Replaced(ILogger logger, string topic);

    [LoggerMessage(4, LogLevel.Warning, "{Topic}/{Partition} was restored since offset {Offset} was read. Reading it again from offset {Common} on")]
    public static partial void Restored(ILogger logger, string topic, int partition, long offset, long common);
}
