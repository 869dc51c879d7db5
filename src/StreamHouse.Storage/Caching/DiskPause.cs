using Microsoft.Extensions.Logging;

namespace StreamHouse.Storage.Caching;

/// <summary>Pauses the reads or the writes of a cache after a fault, and logs the fault. Thread-safe.</summary>
/// <param name="action">What is paused, for the log.</param>
/// <param name="folder">The cache's folder.</param>
/// <param name="clock">Measures the pause.</param>
/// <param name="logger">Gets a warning for each pause.</param>
internal sealed partial class DiskPause(string action, string folder, TimeProvider clock, ILogger logger)
{
    public static readonly TimeSpan Duration = TimeSpan.FromMinutes(1);

    private const long Never = long.MinValue;

    private long _beganAt = Never;

    public bool IsOn => IsRecent(Volatile.Read(ref _beganAt));

    public static bool IsDiskFault(Exception e) => e is IOException or UnauthorizedAccessException;

    public void Begin(string reason)
    {
        if (!IsRecent(Interlocked.Exchange(ref _beganAt, clock.GetTimestamp())))
        {
            Paused(logger, action, folder, reason);
        }
    }

    [LoggerMessage(
        LogLevel.Warning, "Disk cache: cannot {Action} {Folder}: {Reason} Records come from the object store instead. Trying again in a minute.")]
    private static partial void Paused(ILogger logger, string action, string folder, string reason);

    private bool IsRecent(long time) => time != Never && clock.GetElapsedTime(time) < Duration;
}
