using StreamHouse.Contracts;

namespace StreamHouse.FrontEnds.Http;

internal static partial class Log
{
    [LoggerMessage(LogLevel.Warning, "{Method} {Path} failed with {Code}.")]
    public static partial void RequestFailed(this ILogger logger, string method, string path, BrokerErrorCode code, Exception exception);
}
