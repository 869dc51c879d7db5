using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using Request = StreamHouse.Kafka.Messages.DescribeShareGroupOffsetsRequest;
using Response = StreamHouse.Kafka.Messages.DescribeShareGroupOffsetsResponse;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>Returns the start offsets and the lag of share groups. Any server can, because both come from the metadata.</summary>
internal sealed class DescribeShareGroupOffsetsHandler(IBroker broker) : IKafkaHandler<Request, Response>
{
    public async ValueTask<Response> HandleAsync(Request request, KafkaCall call)
    {
        ShareChecks.RequireFew(request.Groups.Sum(group => 1 + (group.Topics?.Sum(topic => 1L + topic.Partitions.Length) ?? 0)));
        List<Response.Group> groups = [];

        // A whole group is described once. Otherwise a small request could demand an unbounded response.
        foreach (Request.Group group in request.Groups.DistinctBy(group => (group.GroupId, group.Topics)))
        {
            try
            {
                groups.Add(new() { GroupId = group.GroupId, Topics = await DescribeAsync(group, call) });
            }
            catch (BrokerException e)
            {
                groups.Add(new() { GroupId = group.GroupId, ErrorCode = KafkaErrors.OfGroup(e.Code), ErrorMessage = e.Message });
            }
        }
        return new Response { Groups = [.. groups] };
    }

    public Response Refuse(Request request, KafkaErrorCode error, string message) =>
        new() { Groups = [.. request.Groups.Select(group => new Response.Group { GroupId = group.GroupId, ErrorCode = error })] };

    private static Response.Partition Of(QueuePartitionStatus known) =>
        new() { PartitionIndex = known.Partition, StartOffset = known.StartOffset, LeaderEpoch = (int)known.LeaderEpoch, Lag = known.Counts.Lag() };

    private async Task<Response.Topic[]> DescribeAsync(Request.Group group, KafkaCall call)
    {
        call.Caller.Demand(RightTo.DescribeQueue, group.GroupId);
        await broker.LearnAsync(group.Topics?.Select(topic => topic.TopicName) ?? []);
        IReadOnlyList<QueueStatus> queues =
            GroupName.IsValid(group.GroupId) ? await new CheckedQueues(broker, call.Caller).ListAsync(group.GroupId, null, call.Client.Closed) : [];
        Dictionary<TopicId, QueueStatus> byTopic = queues.ToDictionary(queue => queue.Topic.Id);
        return group.Topics is { } asked ? Array.ConvertAll(asked, topic => Describe(topic, byTopic, call.Caller)) :
        [
            .. queues.Select(
                q => new Response.Topic { TopicName = q.Topic.Name, TopicId = q.Topic.Id.Value, Partitions = [.. q.Partitions.Select(Of)] }),
        ];
    }

    // As in Kafka, an unknown topic or partition has no offset, and no error.
    private Response.Topic Describe(Request.Topic asked, Dictionary<TopicId, QueueStatus> queues, Caller caller)
    {
        (TopicDescription? topic, KafkaErrorCode error) = broker.Find(asked.TopicName, caller, RightTo.DescribeQueueOfTopic);
        QueueStatus? queue = topic is null ? null : queues.GetValueOrDefault(topic.Id);
        return new Response.Topic
        {
            TopicName = asked.TopicName,
            TopicId = topic?.Id.Value ?? default,
            Partitions = Array.ConvertAll(asked.Partitions, number => queue?.Partitions.ElementAtOrDefault(number) is { } known ? Of(known)
                : new() { PartitionIndex = number, ErrorCode = error == KafkaErrorCode.TopicAuthorizationFailed ? error : KafkaErrorCode.None }),
        };
    }
}
