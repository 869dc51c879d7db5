using Microsoft.Extensions.Logging;
using StreamHouse.Client;

namespace StreamHouse.Broker.Mirroring.Following;

internal static partial class Log
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "{Topic} does not follow the link {Link} ({State}): {Problem}")]
    public static partial void Stalled(ILogger logger, string topic, string link, MirroringState state, string? problem);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Topic} lacks records that it once had, so this region has come back from a copy. It reads the other regions again.")]
    public static partial void CopyNoticed(ILogger logger, string topic);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Topic} follows the link {Link} again.")]
    public static partial void Resumed(ILogger logger, string topic, string link);
}
