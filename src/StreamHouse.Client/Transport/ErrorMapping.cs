using System.Security.Authentication;
using Grpc.Core;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Transport;

/// <summary>Converts errors of servers and connections to <see cref="StreamHouseException"/>s.</summary>
internal static class ErrorMapping
{
    private const long Http11Required = 0xd;
    private const string NoGrpc = "Bad gRPC response";
    private const string PortHint =
        "Use the gRPC port, which is 50051 by default, and https:// if the server has TLS. Mutual TLS also needs TlsCertificatePath.";

    /// <summary>Whether a gRPC call failed with this exception. <see cref="ObjectDisposedException"/> means that the client was closed.</summary>
    public static bool IsOfCall(Exception e) => e is RpcException or ObjectDisposedException;

    /// <summary>Converts the failure of a call.</summary>
    public static StreamHouseException ToException(Exception e)
    {
        if (e is not RpcException failure)
        {
            return new StreamHouseException(StreamHouseErrorCode.Unavailable, "The client was closed.", isRetriable: false, inner: e);
        }
        if (failure.Detail() is { } detail)
        {
            return ToException(detail, failure);
        }

        // Without a detail, the connection failed, or a proxy between client and server answered.
        (StreamHouseErrorCode code, bool isRetriable) = failure.StatusCode switch
        {
            StatusCode.Unavailable or StatusCode.Cancelled or StatusCode.Aborted => (StreamHouseErrorCode.Unavailable, true),
            StatusCode.DeadlineExceeded => (StreamHouseErrorCode.TimedOut, true),
            StatusCode.Internal or StatusCode.Unknown => (StreamHouseErrorCode.Unavailable, true),
            StatusCode.ResourceExhausted => (StreamHouseErrorCode.BatchTooLarge, false),
            StatusCode.InvalidArgument or StatusCode.OutOfRange => (StreamHouseErrorCode.InvalidRequest, false),
            StatusCode.DataLoss => (StreamHouseErrorCode.DataDamaged, false),
            StatusCode.OK or StatusCode.NotFound or StatusCode.AlreadyExists or StatusCode.FailedPrecondition
                or StatusCode.PermissionDenied or StatusCode.Unauthenticated or StatusCode.Unimplemented
                => (StreamHouseErrorCode.Protocol, false),
            _ => (StreamHouseErrorCode.Protocol, false),
        };
        return new StreamHouseException(code, MessageOf(failure), isRetriable, isRetriable && !NeverConnected(failure), failure);
    }

    /// <summary>Converts an error that the server reported.</summary>
    public static StreamHouseException ToException(ErrorDetail detail, Exception? inner = null)
    {
        StreamHouseErrorCode code = CodeOf(detail.Code);
        string message = detail.Message.Length > 0 ? detail.Message : $"The server responded with {detail.Name}.";
        return new StreamHouseException(code, message, detail.Retriable, IsOutcomeUnknown(code), inner)
        {
            Topic = detail.Topic.Length > 0 ? detail.Topic : null,
            Partition = detail.HasPartition ? detail.Partition : null,
            LogStartOffset = detail.HasLogStartOffset ? detail.LogStartOffset : null,
            HighWatermark = detail.HasHighWatermark ? detail.HighWatermark : null,
            IsResponse = true,
            Server = detail.Server.Length > 0 ? detail.Server : null,
        };
    }

    /// <summary>Converts an error code. Codes that are newer than this client become <see cref="StreamHouseErrorCode.Internal"/>.</summary>
    public static StreamHouseErrorCode CodeOf(ErrorCode code) =>
        Enum.IsDefined(code) ? (StreamHouseErrorCode)(int)code : StreamHouseErrorCode.Internal;

    // If the connect timeout passes during the handshake, a cancellation wraps the error.
    private static bool IsHandshakeFailure(Exception e) =>
        e is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } || e.GetBaseException() is AuthenticationException;

    // The error depends on when the refusal arrives. If it arrives before the request has a stream, .NET reports no cause at all.
    private static bool IsRefusalOfHttp2(Exception e) =>
        e is HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse }
            or HttpRequestException { HttpRequestError: HttpRequestError.Unknown, InnerException: null }
        || e.GetBaseException() is HttpProtocolException { ErrorCode: Http11Required };

    private static string MessageOf(RpcException failure) => failure.Status.DebugException switch
    {
        { } e when IsHandshakeFailure(e) =>
            $"The TLS handshake failed: {e.GetBaseException().Message} For a server without TLS, use an address with http://.",
        { } e when IsRefusalOfHttp2(e) => $"The server does not speak gRPC at this port. {PortHint}",
        HttpRequestException e => $"The connection failed: {e.Message}",
        { } e when failure.Status.Detail.Length == 0 => $"The call failed: {e.GetBaseException().Message}",
        _ when failure.StatusCode == StatusCode.Unavailable && failure.Status.Detail.StartsWith(NoGrpc, StringComparison.Ordinal) =>
            $"The proxy in front of the servers reached none of them. {failure.Status.Detail}",
        _ when failure.Status.Detail.StartsWith(NoGrpc, StringComparison.Ordinal) => $"{failure.Status.Detail} {PortHint}",
        _ when failure.Status is { StatusCode: StatusCode.DeadlineExceeded, Detail: "" } => "The server did not respond in time.",
        _ when failure.StatusCode == StatusCode.Unimplemented =>
            $"{failure.Status.Detail} If this server is older than the client, ask an upgraded one.".TrimStart(),
        _ => failure.Status.Detail,
    };

    private static bool NeverConnected(RpcException failure) => failure.Status.DebugException is HttpRequestException
    {
        HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError,
    };

    // The server returns the other codes before it writes anything, but these perhaps after.
    private static bool IsOutcomeUnknown(StreamHouseErrorCode code) => code is StreamHouseErrorCode.Fenced or StreamHouseErrorCode.TimedOut
        or StreamHouseErrorCode.StorageFailed or StreamHouseErrorCode.ShuttingDown or StreamHouseErrorCode.Internal;
}
