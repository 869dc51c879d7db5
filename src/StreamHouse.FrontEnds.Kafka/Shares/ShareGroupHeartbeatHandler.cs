using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Groups;
using StreamHouse.Kafka;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using Request = StreamHouse.Kafka.Messages.ShareGroupHeartbeatRequest;
using Response = StreamHouse.Kafka.Messages.ShareGroupHeartbeatResponse;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>Serves the members of share groups (KIP-932).</summary>
internal sealed class ShareGroupHeartbeatHandler(IBroker broker) : IKafkaHandler<Request, Response>
{
    public async ValueTask<Response> HandleAsync(Request request, KafkaCall call)
    {
        Check(request, call.Caller);
        MemberHeartbeat heartbeat = new()
        {
            Group = request.GroupId,
            MemberId = request.MemberId,
            Epoch = request.MemberEpoch,
            RackId = request.RackId,
            ClientId = call.ClientId ?? "",
            ClientHost = JoinGroupHandler.HostOf(call.Client.Remote),
            Topics = request.SubscribedTopicNames,
        };
        MemberHeartbeatResult answer = await broker.Groups.ShareHeartbeatAsync(heartbeat, call.Client.Closed);
        if (answer.Error != BrokerErrorCode.None)
        {
            bool isFenced = answer.Error == BrokerErrorCode.IllegalGeneration;
            return Refuse(request, isFenced ? KafkaErrorCode.FencedMemberEpoch : KafkaErrors.OfGroup(answer.Error), answer.Message!);
        }
        foreach (string topic in answer.CreatedQueues ?? [])
        {
            await call.Caller.Access.Audit.RecordAsync(call.Caller.Describe(AuditAction.CreateQueue, request.GroupId, topic));
        }
        return new Response
        {
            MemberId = answer.MemberId,
            MemberEpoch = answer.Epoch,
            HeartbeatIntervalMs = (int)answer.Interval.TotalMilliseconds,
            Assignment = answer.Assignment?.GroupBy(p => p.Topic.Value, p => p.Partition) is not { } topics ? null
                : new() { TopicPartitions = [.. topics.Select(t => new Response.Topic { TopicId = t.Key, Partitions = [.. t] })] },
        };
    }

    public Response Refuse(Request request, KafkaErrorCode error, string message) => new() { ErrorCode = error, ErrorMessage = message };

    private static void Check(Request request, Caller caller)
    {
        ShareChecks.AdmitMember(caller, request.GroupId, request.MemberId);
        ShareChecks.RequireFew(request.SubscribedTopicNames?.Length ?? 0);
        foreach (string topic in request.SubscribedTopicNames ?? [])
        {
            caller.Demand(RightTo.SubscribeToTopic, topic);
        }
        ShareChecks.Require(
            !Array.Exists([request.GroupId, request.MemberId, request.RackId], ConsumerGroupHeartbeatHandler.IsBlank),
            "The ids of the group, the member and the rack cannot be blank.");
    }
}
