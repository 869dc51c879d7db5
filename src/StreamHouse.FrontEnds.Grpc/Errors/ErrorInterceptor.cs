using Grpc.Core;
using Grpc.Core.Interceptors;
using StreamHouse.Contracts;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.FrontEnds.Grpc.Errors;

/// <summary>Converts the exceptions of all handlers to the status of the call. Logs unexpected ones.</summary>
internal sealed class ErrorInterceptor(IBroker broker, ILoggerFactory logs) : Interceptor
{
    // Operators filter the log by this category.
    private readonly ILogger _log = logs.CreateLogger("StreamHouse.Server.Grpc.Errors.ErrorInterceptor");

    /// <inheritdoc/>
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        try
        {
            return await continuation(request, context);
        }
        catch (Exception e)
        {
            throw Map(e, context);
        }
    }

    /// <inheritdoc/>
    public override async Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        try
        {
            await continuation(request, responseStream, context);
        }
        catch (Exception e)
        {
            throw Map(e, context);
        }
    }

    /// <inheritdoc/>
    public override async Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        try
        {
            await continuation(requestStream, responseStream, context);
        }
        catch (IOException)
        {
            // Kestrel reports a reset stream to its reader as an I/O error. Only these handlers read requests themselves.
            throw Cancelled();
        }
        catch (Exception e)
        {
            throw Map(e, context);
        }
    }

    private static RpcException Cancelled() => new(new Status(StatusCode.Cancelled, "The call was cancelled."));

    private RpcException Map(Exception exception, ServerCallContext context)
    {
        switch (exception)
        {
            case RpcException known:
                return known;
            case BrokerException failure:
                return BrokerErrors.Map(broker, failure);
            case MalformedMessageException:
                return new RpcException(new Status(StatusCode.InvalidArgument, exception.Message));
        }
        if (exception is OperationCanceledException || context.CancellationToken.IsCancellationRequested)
        {
            // The client is gone and gets no status.
            return Cancelled();
        }
        Log.HandlerFailed(_log, context.Method, exception);
        return new RpcException(new Status(StatusCode.Internal, "The server failed to handle the call. Its log contains the cause."));
    }
}
