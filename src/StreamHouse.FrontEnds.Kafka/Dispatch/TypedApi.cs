using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Kafka.Frames;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka.Dispatch;

/// <summary>An API with generated codecs.</summary>
internal sealed class TypedApi<TRequest, TResponse>(IKafkaHandler<TRequest, TResponse> handler, KafkaMetrics metrics, ILogger log) : KafkaApi
    where TRequest : IKafkaMessage<TRequest>
    where TResponse : IKafkaMessage<TResponse>
{
    // Generated codecs create an object for every few bytes.
    private const int ShortBodyBytesMax = 1024;

    public override PendingReply Begin(in RequestFrame frame) => Begin(Read(frame), frame);

    public override PendingReply? TryBeginShort(in RequestFrame frame) =>
        handler.HasShortRequests && frame.Body.Length <= ShortBodyBytesMax && Read(frame) is var request && handler.IsShort(request)
            ? Begin(request, frame) : null;

    public override PendingReply Refuse(in RequestFrame frame, KafkaErrorCode error, string message) =>
        TypedReply.Of(handler.Refuse(Read(frame), error, message), frame, metrics);

    private static TRequest Read(in RequestFrame frame)
    {
        KafkaReader reader = frame.ReadBody();
        return TRequest.Read(ref reader, frame.Header.ApiVersion);
    }

    private TypedReply<TResponse> Begin(TRequest request, in RequestFrame frame) =>
        new(HandleAsync(request, frame.Call), frame.Header, frame.Arrived, metrics) { RequestBytes = frame.Bytes.Length };

    private ValueTask<TResponse> HandleAsync(TRequest request, KafkaCall call)
    {
        try
        {
            ValueTask<TResponse> response = handler.HandleAsync(request, call);
            return response.IsCompletedSuccessfully ? response : WaitAsync(response, request, call);
        }
        catch (Exception e) when (e is not FrameException)
        {
            return ValueTask.FromResult(Refuse(request, call, e));
        }
    }

    private async ValueTask<TResponse> WaitAsync(ValueTask<TResponse> response, TRequest request, KafkaCall call)
    {
        try
        {
            return await response;
        }
        catch (Exception e)
        {
            return Refuse(request, call, e);
        }
    }

    private TResponse Refuse(TRequest request, in KafkaCall call, Exception cause)
    {
        if (cause is BrokerException failure)
        {
            return handler.Refuse(request, KafkaErrors.Of(failure.Code), failure.Message);
        }
        if (cause is PartRefusedException refusal)
        {
            return handler.Refuse(request, refusal.Code, refusal.Message);
        }
        if (cause is not OperationCanceledException)
        {
            log.HandlerFailed(cause, TRequest.Api, call.Version, call.Client.Remote);
        }
        return handler.Refuse(request, KafkaErrorCode.UnknownServerError, "Unexpected error in the server. Its log has the details.");
    }
}
