using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using Request = StreamHouse.Kafka.Messages.DeleteShareGroupOffsetsRequest;
using Response = StreamHouse.Kafka.Messages.DeleteShareGroupOffsetsResponse;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>Deletes queues of an empty share group. The group stays.</summary>
internal sealed class DeleteShareGroupOffsetsHandler(IBroker broker) : IKafkaHandler<Request, Response>
{
    public async ValueTask<Response> HandleAsync(Request request, KafkaCall call)
    {
        call.Caller.Demand(RightTo.DeleteQueue, request.GroupId);
        ShareChecks.RequireFew(request.Topics.Length);
        await ShareChecks.RequireEmptyAsync(broker, request.GroupId, mayBeNew: false, call.Client.Closed);
        await broker.ReadTopicsAsync();
        List<Response.Topic> results = [];
        foreach (string name in request.Topics.Select(topic => topic.TopicName).Distinct())
        {
            (TopicDescription? topic, KafkaErrorCode error) = broker.Find(name, call.Caller, RightTo.DeleteQueueOfTopic);
            PartFailure failure = topic is null ? new(error, null)
                : await PartFailure.OfAsync(() => new CheckedQueues(broker, call.Caller).DeleteAsync(request.GroupId, topic, call.Client.Closed));
            Guid id = failure.Code == KafkaErrorCode.None ? topic!.Id.Value : default;
            results.Add(new() { TopicName = name, TopicId = id, ErrorCode = failure.Code, ErrorMessage = failure.Message });
        }
        return new Response { Responses = [.. results] };
    }

    public Response Refuse(Request request, KafkaErrorCode error, string message) => new() { ErrorCode = error, ErrorMessage = message };
}
