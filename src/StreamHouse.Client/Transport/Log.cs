using Microsoft.Extensions.Logging;

namespace StreamHouse.Client.Transport;

internal static partial class Log
{
    [LoggerMessage(
        1,
        LogLevel.Warning,
        "The server at {Addresses} does not respond. The client retries until it is back. Check that it runs at this address: {Reason}")]
    public static partial void ServerIsLost(ILogger logger, string addresses, string reason);

    [LoggerMessage(2, LogLevel.Information, "The server at {Addresses} responds again after {Seconds} s")]
    public static partial void ServerIsBack(ILogger logger, string addresses, double seconds);

    [LoggerMessage(
        3,
        LogLevel.Warning,
        "The server at {Addresses} responds again after {Seconds} s. Records that failed after DeliveryTimeout: {Records}")]
    public static partial void ServerIsBackAfterLosses(ILogger logger, string addresses, double seconds, long records);

    [LoggerMessage(4, LogLevel.Warning, "The client closes while the server at {Addresses} does not respond. Records that failed: {Records}")]
    public static partial void ClosedAfterLosses(ILogger logger, string addresses, long records);

    [LoggerMessage(5, LogLevel.Warning, "The renewed TLS files cannot be used, so the old ones stay in use. {Reason}")]
    public static partial void TlsFilesUnusable(ILogger logger, string reason);
}
