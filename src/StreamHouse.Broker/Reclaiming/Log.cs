using Microsoft.Extensions.Logging;

namespace StreamHouse.Broker.Reclaiming;

internal static partial class Log
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot read {Key} to free its deleted records. A later pass tries again. Reason: {Reason}")]
    public static partial void Refused(ILogger logger, string key, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The store has {DeadBytes} bytes of deleted records, but no room to copy the records beside them. Delete more, or add some space.")]
    public static partial void NoRoom(ILogger logger, long deadBytes);
}
