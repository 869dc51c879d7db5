namespace StreamHouse.Hosting.Applying;

/// <summary>The messages about the file of a start.</summary>
internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Information, "Applied: {change}")]
    public static partial void AppliedChange(this ILogger logger, string change);

    [LoggerMessage(2, LogLevel.Information, "Applied {path}. Skipped changes: {skipped}")]
    public static partial void AppliedFile(this ILogger logger, string path, int skipped);

    [LoggerMessage(3, LogLevel.Warning, "{problem}")]
    public static partial void ApplyWarns(this ILogger logger, string problem);

    [LoggerMessage(4, LogLevel.Warning, "{path} is not applied after {seconds} s. The server starts, and continues with it in the background")]
    public static partial void ApplyIsSlow(this ILogger logger, string path, double seconds);

    [LoggerMessage(5, LogLevel.Error, "Applying {path} has failed. Run 'streamctl apply' for the remaining changes")]
    public static partial void ApplyFailed(this ILogger logger, string path, Exception cause);
}
