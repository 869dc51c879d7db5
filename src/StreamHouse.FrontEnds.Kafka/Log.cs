using System.Net;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka;

internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Debug, "Closed the connection from {remote}. {reason}")]
    public static partial void Rejected(this ILogger logger, IPEndPoint remote, string reason);

    [LoggerMessage(2, LogLevel.Error, "The connection from {remote} failed unexpectedly. Please report this")]
    public static partial void Failed(this ILogger logger, Exception cause, IPEndPoint remote);

    [LoggerMessage(3, LogLevel.Error, "{api} version {version} from {remote} failed unexpectedly. Please report this")]
    public static partial void HandlerFailed(this ILogger logger, Exception cause, ApiKey api, short version, IPEndPoint remote);

    [LoggerMessage(4, LogLevel.Warning, "Refusing connections: {reason}. This message appears at most once a minute")]
    public static partial void Refused(this ILogger logger, string reason);

    [LoggerMessage(5, LogLevel.Warning, "Accepting a connection failed. Retrying")]
    public static partial void AcceptFailed(this ILogger logger, Exception cause);

    [LoggerMessage(6, LogLevel.Debug, "The TLS handshake with {remote} failed")]
    public static partial void HandshakeFailed(this ILogger logger, Exception cause, IPEndPoint remote);

    [LoggerMessage(7, LogLevel.Warning, "Closed the connection from {client}. {reason} This message appears at most once a minute for each client")]
    public static partial void ClosedForFault(this ILogger logger, KafkaClient client, string reason);
}
