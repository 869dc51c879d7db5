namespace StreamHouse.Services.Health;

internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Warning, "This node may not stop yet. {obstacles} This message appears at most once a minute")]
    public static partial void MayNotStop(this ILogger logger, string obstacles);
}
