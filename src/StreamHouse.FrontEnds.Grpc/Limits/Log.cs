using System.Net;

namespace StreamHouse.FrontEnds.Grpc.Limits;

internal static partial class Log
{
    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Closing the gRPC connection of {Client}, which holds {Bytes} bytes. All connections together exceed Grpc:BuffersBytesMax "
            + "({BytesMax}). Add servers, or raise MemoryBytesMax.")]
    public static partial void ConnectionClosed(ILogger logger, EndPoint? client, long bytes, long bytesMax);
}
