using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka.Dispatch;

/// <summary>A response with records, which count towards the fetch quota.</summary>
internal interface IFetchedResponse
{
    long FetchedBytes { get; }
}

/// <summary>Creates replies.</summary>
internal static class TypedReply
{
    /// <summary>Creates a reply whose response is ready.</summary>
    public static TypedReply<TResponse> Of<TResponse>(TResponse response, in RequestFrame frame, KafkaMetrics metrics)
        where TResponse : IKafkaMessage<TResponse> =>
        new(ValueTask.FromResult(response), frame.Header, frame.Arrived, metrics) { RequestBytes = frame.Bytes.Length };
}

/// <summary>A future response that a generated codec writes.</summary>
internal sealed class TypedReply<TResponse> : PendingReply
    where TResponse : IKafkaMessage<TResponse>
{
    private readonly RequestHeader _header;
    private readonly long _arrived;
    private readonly KafkaMetrics _metrics;
    private Task<TResponse>? _task;
    private TResponse? _response;

    public TypedReply(ValueTask<TResponse> response, RequestHeader header, long arrived, KafkaMetrics metrics)
    {
        _header = header;
        _arrived = arrived;
        _metrics = metrics;
        if (response.IsCompletedSuccessfully)
        {
            _response = response.Result;
        }
        else
        {
            _task = response.AsTask();
        }
    }

    public override ApiKey Api => _header.ApiKey;

    public override bool IsCompleted => _task is null or { IsCompleted: true };

    public override long FetchedBytes => (Response as IFetchedResponse)?.FetchedBytes ?? 0;

    private TResponse Response => _task is { } task ? task.GetAwaiter().GetResult() : _response!;

    public override void OnCompleted(Action continuation) => _task!.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);

    public override ReplyKind Write(ReplyBuffer output)
    {
        KafkaBuffer fields = output.Fields;
        int errors = fields.Errors;
        (Response as IThrottledResponse)?.ThrottleTimeMs = ThrottleTimeMs;
        fields.ErrorWritten = _metrics.FailuresOf(_header.ApiKey);
        try
        {
            KafkaFrame.WriteResponse(fields, _header.ApiVersion, _header.CorrelationId, Response);
        }
        finally
        {
            fields.ErrorWritten = null;
        }
        HasFailed = fields.Errors > errors && FetchedBytes == 0;
        _metrics.Answered(_header.ApiKey, _arrived);
        if (Response is not IDisposable)
        {
            // Its objects are several times as large as its bytes, which may wait for the client.
            (_task, _response) = (null, default);
        }
        return ReplyKind.Answer;
    }

    public override void Release()
    {
        if (_task is null or { IsCompletedSuccessfully: true })
        {
            (Response as IDisposable)?.Dispose();
        }
    }
}
