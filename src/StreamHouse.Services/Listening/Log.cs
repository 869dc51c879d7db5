namespace StreamHouse.Services.Listening;

internal static partial class Log
{
    [LoggerMessage(
        15, LogLevel.Warning, "Refusing {listener} connections: {connectionsMax} are open (ConnectionsMax). This message appears at most once a minute")]
    public static partial void ConnectionsRefused(this ILogger logger, string listener, int connectionsMax);

    [LoggerMessage(74, LogLevel.Error, "The {listener} port cannot serve its connections")]
    public static partial void PortNotServed(this ILogger logger, Exception cause, string listener);
}
