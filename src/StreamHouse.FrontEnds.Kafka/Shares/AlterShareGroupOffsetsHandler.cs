using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using Request = StreamHouse.Kafka.Messages.AlterShareGroupOffsetsRequest;
using Response = StreamHouse.Kafka.Messages.AlterShareGroupOffsetsResponse;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>Resets the queues of an empty share group, and creates missing ones.</summary>
internal sealed class AlterShareGroupOffsetsHandler(IBroker broker) : IKafkaHandler<Request, Response>
{
    public async ValueTask<Response> HandleAsync(Request request, KafkaCall call)
    {
        call.Caller.Demand(RightTo.UseQueue, request.GroupId);
        ShareChecks.RequireFew(request.Topics.Sum(topic => 1L + topic.Partitions.Length));
        await ShareChecks.RequireEmptyAsync(broker, request.GroupId, mayBeNew: true, call.Client.Closed);
        await broker.ReadTopicsAsync();
        List<Response.Topic> results = [];
        foreach (Request.Topic asked in request.Topics)
        {
            results.Add(await ResetAsync(request.GroupId, asked, call));
        }
        return new Response { Responses = [.. results] };
    }

    public Response Refuse(Request request, KafkaErrorCode error, string message) => new() { ErrorCode = error, ErrorMessage = message };

    private async Task<Response.Topic> ResetAsync(string group, Request.Topic asked, KafkaCall call)
    {
        (TopicDescription? topic, KafkaErrorCode error) = broker.Find(asked.TopicName, call.Caller, RightTo.UseQueueOfTopic);
        Dictionary<int, long> offsets = [];
        foreach (Request.Partition partition in asked.Partitions.Where(p => p.PartitionIndex >= 0 && p.PartitionIndex < topic?.Partitions))
        {
            offsets[partition.PartitionIndex] = partition.StartOffset;
        }
        CheckedQueues queues = new(broker, call.Caller);
        PartFailure failure = offsets.Count == 0 ? default
            : await PartFailure.OfAsync(() => queues.ResetAsync(group, topic!, offsets, mayCreate: true, call.Client.Closed));
        return new Response.Topic
        {
            TopicName = asked.TopicName,

            // Kafka also names the id of a denied topic.
            TopicId = broker.Topics.Find(asked.TopicName)?.Id.Value ?? default,
            Partitions = Array.ConvertAll(asked.Partitions, p => offsets.ContainsKey(p.PartitionIndex)
                ? new Response.Partition { PartitionIndex = p.PartitionIndex, ErrorCode = failure.Code, ErrorMessage = failure.Message }
                : new() { PartitionIndex = p.PartitionIndex, ErrorCode = topic is null ? error : KafkaErrorCode.UnknownTopicOrPartition }),
        };
    }
}
