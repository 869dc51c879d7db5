using System.Net;

namespace StreamHouse.Hosting.Peers;

internal static partial class Log
{
    [LoggerMessage(4, LogLevel.Warning, "No connection to the server at {address}: {reason}. This message appears at most once a minute")]
    public static partial void NoPeerConnection(this ILogger logger, string address, string reason);

    [LoggerMessage(5, LogLevel.Warning, "Refused {remote} as a server of this fleet: {reason}. This message appears at most once a minute")]
    public static partial void PeerRefused(this ILogger logger, IPEndPoint remote, string reason);
}
