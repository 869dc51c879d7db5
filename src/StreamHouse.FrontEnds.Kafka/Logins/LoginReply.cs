using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.FrontEnds.Kafka.Logins;

/// <summary>The server's answer to one SASL message.</summary>
/// <param name="answer">The answer. Null closes the connection without one.</param>
/// <param name="header">The request's header. Null after SaslHandshake version 0, whose messages have none.</param>
internal sealed class LoginReply(Task<SaslAuthenticateResponse?> answer, RequestHeader? header) : PendingReply
{
    public override ApiKey Api => ApiKey.SaslAuthenticate;

    public override bool IsCompleted => answer.IsCompleted;

    public override void OnCompleted(Action continuation) => answer.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);

    public override ReplyKind Write(ReplyBuffer output)
    {
        SaslAuthenticateResponse? response = answer.GetAwaiter().GetResult();
        HasFailed = response?.ErrorCode != KafkaErrorCode.None;
        if (response is null || (header is null && HasFailed))
        {
            return ReplyKind.Close;
        }
        if (header is { } request)
        {
            KafkaFrame.WriteResponse(output.Fields, request.ApiVersion, request.CorrelationId, response);
        }
        else
        {
            new KafkaWriter(output.Fields).WriteBytes(response.AuthBytes, flexible: false);
        }
        return ReplyKind.Answer;
    }

    public override void Release()
    {
        // It holds no buffers.
    }
}
