using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Logins;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.FrontEnds.Kafka.Security;

/// <summary>Serves SaslAuthenticate. <see cref="KafkaLogin"/> has the rules.</summary>
internal sealed class SaslAuthenticateApi : KafkaApi
{
    public override PendingReply Begin(in RequestFrame frame)
    {
        KafkaReader reader = new(frame.Body);
        byte[] message = SaslAuthenticateRequest.Read(ref reader, frame.Header.ApiVersion).AuthBytes;
        return new LoginReply(frame.Client.Login.Authenticate(message, frame.Client.Closed), frame.Header) { RequestBytes = frame.Bytes.Length };
    }

    public override PendingReply Refuse(in RequestFrame frame, KafkaErrorCode error, string message) =>
        new LoginReply(Task.FromResult<SaslAuthenticateResponse?>(new() { ErrorCode = error, ErrorMessage = message }), frame.Header)
        {
            RequestBytes = frame.Bytes.Length,
        };
}
