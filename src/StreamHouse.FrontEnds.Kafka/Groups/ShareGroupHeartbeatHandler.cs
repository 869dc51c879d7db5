using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.FrontEnds.Kafka.Groups;

/// <summary>Refuses share groups. The API is advertised, because librdkafka would otherwise wait for ever without an error.</summary>
internal sealed class ShareGroupHeartbeatHandler : IKafkaHandler<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>
{
    public ValueTask<ShareGroupHeartbeatResponse> HandleAsync(ShareGroupHeartbeatRequest request, KafkaCall call) => ValueTask.FromResult(
        Refuse(request, KafkaErrorCode.UnsupportedVersion, "StreamHouse does not support share groups. Use a consumer group."));

    public ShareGroupHeartbeatResponse Refuse(ShareGroupHeartbeatRequest request, KafkaErrorCode error, string message) =>
        new() { ErrorCode = error, ErrorMessage = message };
}
