using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Server.Fleet;
using StreamHouse.Server.Kafka.Dispatch;
using StreamHouse.Server.Security;
using StreamHouse.Server.Security.Rights;

namespace StreamHouse.Server.Kafka.Topics;

/// <summary>Deletes topics by name or by id.</summary>
internal sealed class DeleteTopicsHandler(IBroker broker) : IKafkaHandler<DeleteTopicsRequest, DeleteTopicsResponse>
{
    // Clients of this version or later know the error for a used-up quota (KIP-599).
    private const short QuotaVersion = 5;

    public async ValueTask<DeleteTopicsResponse> HandleAsync(DeleteTopicsRequest request, KafkaCall call)
    {
        await broker.LearnAsync(TopicsOf(request).Select(t => t.Name).OfType<string>());
        List<DeleteTopicsResponse.Topic> answers = [];
        foreach (IGrouping<(string? Name, Guid Id), DeleteTopicsRequest.Topic> asked in TopicsOf(request).GroupBy(t => (t.Name, t.TopicId)))
        {
            DeleteTopicsResponse.Topic answer = new() { Name = asked.Key.Name, TopicId = asked.Key.Id };
            PartFailure failure = await PartFailure.OfAsync(async () =>
            {
                if (asked.Count() > 1)
                {
                    throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The request names the same topic {asked.Count()} times.");
                }
                TopicDescription topic = Find(asked.First(), call.Caller);
                if (call.Caller.May(Right.DescribeTopic, topic.Name) || call.Caller.May(Right.DeleteTopic, topic.Name))
                {
                    (answer.Name, answer.TopicId) = (topic.Name, topic.Id.Value);
                }
                call.Caller.DemandById(Right.DeleteTopic, topic);
                await new CheckedBroker(broker, call.Caller) { IsLenient = call.Version < QuotaVersion }.DeleteTopicAsync(
                    topic, CancellationToken.None);
            });
            (answer.ErrorCode, answer.ErrorMessage) = (failure.Code, failure.Message);
            answers.Add(answer);
        }
        return new DeleteTopicsResponse { Responses = [.. answers] };
    }

    public DeleteTopicsResponse Refuse(DeleteTopicsRequest request, KafkaErrorCode error, string message) => new()
    {
        Responses = [.. TopicsOf(request).Select(t => new DeleteTopicsResponse.Topic
        {
            Name = t.Name, TopicId = t.TopicId, ErrorCode = error, ErrorMessage = message,
        })],
    };

    private static IEnumerable<DeleteTopicsRequest.Topic> TopicsOf(DeleteTopicsRequest request) =>
        request.TopicNames.Select(name => new DeleteTopicsRequest.Topic { Name = name }).Concat(request.Topics);

    private TopicDescription Find(DeleteTopicsRequest.Topic asked, Caller caller)
    {
        if (asked.Name is null)
        {
            return broker.Topics.Find(new TopicId(asked.TopicId))
                ?? throw new PartRefusedException(KafkaErrorCode.UnknownTopicId, $"There is no topic with the id {asked.TopicId:D}.");
        }
        caller.Demand(Right.DeleteTopic, asked.Name);
        return asked.TopicId == Guid.Empty
            ? broker.RequireTopic(asked.Name)
            : throw new BrokerException(BrokerErrorCode.InvalidRequest, "Name a topic or give its id, not both.");
    }
}
