using Microsoft.Extensions.Logging;

namespace StreamHouse.Broker.Queues.Leading;

internal static partial class Log
{
    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The queue of group {Group} has too many open records in {Partition}, so it reaches no new ones. None is lost. "
            + "Finish the open ones, or raise Queues:StateBytesMax.")]
    public static partial void QueueFull(ILogger logger, string group, string partition);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rejected records of group {Group} in {Partition} wait for their dead letters. {Cause}")]
    public static partial void LettersWait(ILogger logger, string group, string partition, string cause);
}
