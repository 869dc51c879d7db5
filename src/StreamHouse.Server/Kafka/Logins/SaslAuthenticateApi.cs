using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Server.Kafka.Connections;
using StreamHouse.Server.Kafka.Dispatch;

namespace StreamHouse.Server.Kafka.Logins;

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
