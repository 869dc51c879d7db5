namespace StreamHouse.FrontEnds.Grpc.Errors;

internal static partial class Log
{
    [LoggerMessage(Level = LogLevel.Error, Message = "The gRPC call {Path} failed because of an unexpected error")]
    public static partial void HandlerFailed(ILogger logger, string path, Exception exception);
}
