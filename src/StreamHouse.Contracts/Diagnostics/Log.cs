using Microsoft.Extensions.Logging;

namespace StreamHouse.Contracts.Diagnostics;

internal static partial class Log
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "Background work failed and will be retried ({Loop}): {Reason}")]
    public static partial void LoopRetries(ILogger logger, BackgroundLoop loop, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Background work failed unexpectedly and starts again ({Loop}). Please report this")]
    public static partial void LoopRestarts(ILogger logger, BackgroundLoop loop, Exception cause);

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "Background work failed unexpectedly and cannot continue ({Loop}). Shutting down. The next start continues from what is stored. "
            + "Please report this")]
    public static partial void LoopEnded(ILogger logger, BackgroundLoop loop, Exception cause);

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "An invariant is broken. The server acknowledges nothing more and shuts down. The next start continues from what is stored. "
            + "Please report this, with the place: {Place}")]
    public static partial void InvariantBroken(ILogger logger, string place, Exception cause);
}
