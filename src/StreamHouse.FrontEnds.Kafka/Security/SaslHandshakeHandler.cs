using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Logins;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.FrontEnds.Kafka.Security;

/// <summary>Begins a SASL login. <see cref="KafkaLogin"/> has the rules.</summary>
internal sealed class SaslHandshakeHandler : IKafkaHandler<SaslHandshakeRequest, SaslHandshakeResponse>
{
    public ValueTask<SaslHandshakeResponse> HandleAsync(SaslHandshakeRequest request, KafkaCall call) =>
        ValueTask.FromResult(call.Client.Login.ShakeHands(request.Mechanism, hasHeaders: call.Version > 0));

    public SaslHandshakeResponse Refuse(SaslHandshakeRequest request, KafkaErrorCode error, string message) => new() { ErrorCode = error };
}
