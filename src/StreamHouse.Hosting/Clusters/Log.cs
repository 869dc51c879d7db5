using System.Net;

namespace StreamHouse.Hosting.Clusters;

internal static partial class Log
{
    [LoggerMessage(LogLevel.Information, "The peer port listens on {address} with TLS")]
    public static partial void Listening(ILogger logger, IPEndPoint address);
}
