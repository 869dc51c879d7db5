using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Cluster;

/// <summary>Elects leaders. No partition needs this: each has a leader, or gets one as soon as a server can lead it.</summary>
internal sealed class ElectLeadersHandler(IBroker broker) : IKafkaHandler<ElectLeadersRequest, ElectLeadersResponse>
{
    private const sbyte AnyLiveReplica = 1;

    public async ValueTask<ElectLeadersResponse> HandleAsync(ElectLeadersRequest request, KafkaCall call)
    {
        call.Caller.Demand(Right.AlterCluster);
        await broker.LearnAsync((request.TopicPartitions ?? []).Select(t => t.Name));
        // Like Kafka, omit the partitions that need no election if the client asks for all.
        ElectLeadersResponse.Topic[] topics = request.TopicPartitions is { } asked
            ? [.. asked.GroupBy(t => t.Name).Select(t => Elect(t.Key, t.SelectMany(p => p.Partitions).Distinct(), request.ElectionType))]
            : [.. broker.Topics.List().Select(t => Elect(t.Name, Enumerable.Range(0, t.Partitions), request.ElectionType, omitsLed: true))
                .Where(t => t.Partitions.Length > 0)];
        return new ElectLeadersResponse { ReplicaElectionResults = topics };
    }

    public ElectLeadersResponse Refuse(ElectLeadersRequest request, KafkaErrorCode error, string message) => new()
    {
        ErrorCode = error,
        ReplicaElectionResults = [.. (request.TopicPartitions ?? []).Select(t => new ElectLeadersResponse.Topic
        {
            Name = t.Name,
            Partitions = [.. t.Partitions.Select(p => new ElectLeadersResponse.Partition { PartitionIndex = p, ErrorCode = error, ErrorMessage = message })],
        })],
    };

    private ElectLeadersResponse.Topic Elect(string topic, IEnumerable<int> partitions, sbyte electionType, bool omitsLed = false) => new()
    {
        Name = topic,
        Partitions = [.. partitions.Select(p => Elect(topic, p, electionType)).Where(p => !omitsLed || p.ErrorCode != KafkaErrorCode.ElectionNotNeeded)],
    };

    private ElectLeadersResponse.Partition Elect(string topic, int partition, sbyte electionType)
    {
        PartFailure result = PartFailure.Of(() =>
        {
            TopicPartition asked = new(broker.RequireTopic(topic).Id, partition);
            bool isLed = broker.Partitions.Describe(asked).Online || broker.Cluster.View?.LeaderOf(asked).Node is not null;
            throw isLed
                ? new PartRefusedException(KafkaErrorCode.ElectionNotNeeded, "The preferred replica already leads the partition.")
                : new PartRefusedException(
                    electionType == AnyLiveReplica ? KafkaErrorCode.EligibleLeadersNotAvailable : KafkaErrorCode.PreferredLeaderNotAvailable,
                    "The partition is offline and has no other replica. The server's log says why.");
        });
        return new ElectLeadersResponse.Partition { PartitionIndex = partition, ErrorCode = result.Code, ErrorMessage = result.Message };
    }
}
