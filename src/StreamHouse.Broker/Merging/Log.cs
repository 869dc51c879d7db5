using Microsoft.Extensions.Logging;

namespace StreamHouse.Broker.Merging;

internal static partial class Log
{
    [LoggerMessage(Level = LogLevel.Debug, Message = "Merged {Slices} slices into {Key} ({Bytes} bytes).")]
    public static partial void Merged(ILogger logger, int slices, string key, long bytes);

    [LoggerMessage(Level = LogLevel.Debug, Message = "The manifest changed while {Key} was merged. The collector will delete the object.")]
    public static partial void Outdated(ILogger logger, string key);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Added {Slices} slices to the old metadata. They were merged after the copy was made.")]
    public static partial void Adopted(ILogger logger, int slices);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot add the merged object {Key} to the old metadata: {Reason}")]
    public static partial void NotAdopted(ILogger logger, string key, string reason);
}
