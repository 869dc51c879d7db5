using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using Request = StreamHouse.Kafka.Messages.ShareAcknowledgeRequest;
using Response = StreamHouse.Kafka.Messages.ShareAcknowledgeResponse;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>Settles records of a share session without taking further ones. Any server forwards that to the leaders.</summary>
internal sealed class ShareAcknowledgeHandler(IBroker broker, ShareSessions sessions) : IKafkaHandler<Request, Response>
{
    public async ValueTask<Response> HandleAsync(Request request, KafkaCall call)
    {
        await call.Client.WaitForTurn();
        ShareChecks.AdmitMember(call.Caller, request.GroupId, request.MemberId);
        ShareChecks.RequireFew(
            request.Topics.Sum(t => 1L + t.Partitions.Length),
            request.Topics.SelectMany(t => t.Partitions).SelectMany(p => p.AcknowledgementBatches).Sum(b => (long)b.AcknowledgeTypes.Length));
        if (request.ShareSessionEpoch == ShareSession.OpenEpoch)
        {
            return Refuse(request, KafkaErrorCode.InvalidShareSessionEpoch, "Only ShareFetch opens a share session.");
        }
        ShareSession session = sessions.Begin(request.GroupId, request.MemberId, request.ShareSessionEpoch, call.Client, [], []);
        try
        {
            ShareAcknowledgements acks = new(broker, call.Caller, session, request.IsRenewAck, [.. request.Topics.SelectMany(NamedIn)]);
            acks.Complete(await broker.Queues.SettleAsync(session.Group, acks.Settlements, call.Client.Closed));
            return new Response
            {
                AcquisitionLockTimeoutMs = acks.LockMs,
                Responses = [.. acks.Outcomes.GroupBy(p => p.Key.Topic.Value, p => Of(p.Key.Partition, p.Value))
                    .Select(t => new Response.Topic { TopicId = t.Key, Partitions = [.. t] })],
            };
        }
        finally
        {
            await sessions.EndAsync(session);
        }
    }

    public Response Refuse(Request request, KafkaErrorCode error, string message) => new() { ErrorCode = error, ErrorMessage = message };

    // Kafka omits a partition without ranges from the response.
    private static IEnumerable<NamedPartition> NamedIn(Request.Topic topic) =>
        topic.Partitions.Where(p => p.AcknowledgementBatches.Length > 0).Select(p => new NamedPartition(
            new TopicPartition(new(topic.TopicId), p.PartitionIndex),
            Array.ConvertAll(p.AcknowledgementBatches, b => new AcknowledgedRange(b.FirstOffset, b.LastOffset, b.AcknowledgeTypes))));

    // Error 6 means that the forwarding has found no leader.
    private static Response.Partition Of(int partition, PartFailure outcome) => new()
    {
        PartitionIndex = partition,
        ErrorCode = outcome.Code,
        ErrorMessage = outcome.Message,
        CurrentLeader = outcome.Code == KafkaErrorCode.NotLeaderOrFollower ? new() { LeaderId = -1, LeaderEpoch = -1 } : new(),
    };
}
