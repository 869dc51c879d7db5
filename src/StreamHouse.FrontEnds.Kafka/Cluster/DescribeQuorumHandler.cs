using StreamHouse.Contracts.Cluster;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Cluster;

/// <summary>
/// Describes the metadata quorum: this broker is its only voter. The metadata is in a database instead of a log, so offsets and epochs are unknown.
/// </summary>
internal sealed class DescribeQuorumHandler(ICluster cluster, KafkaOptions options, TimeProvider clock)
    : IKafkaHandler<DescribeQuorumRequest, DescribeQuorumResponse>
{
    private const string MetadataTopic = "__cluster_metadata";

    public ValueTask<DescribeQuorumResponse> HandleAsync(DescribeQuorumRequest request, KafkaCall call)
    {
        call.Caller.Demand(Right.DescribeCluster);
        int id = options.BrokerIdFor(call.Client, cluster);
        return ValueTask.FromResult(new DescribeQuorumResponse
        {
            Topics = [.. request.Topics.Select(topic => new DescribeQuorumResponse.Topic
            {
                TopicName = topic.TopicName,
                Partitions = [.. topic.Partitions.Select(p => Describe(topic.TopicName, p.PartitionIndex, id))],
            })],
            Nodes =
            [
                new DescribeQuorumResponse.Node
                {
                    NodeId = id,
                    Listeners =
                    [
                        new DescribeQuorumResponse.Listener
                        {
                            // Java refuses the whole response if a name is not in upper case.
                            Name = call.Client.Listener.ToUpperInvariant(),
                            Host = call.Client.AdvertisedHost,
                            Port = (ushort)call.Client.AdvertisedPort,
                        },
                    ],
                },
            ],
        });
    }

    public DescribeQuorumResponse Refuse(DescribeQuorumRequest request, KafkaErrorCode error, string message) =>
        new() { ErrorCode = error, ErrorMessage = message };

    private DescribeQuorumResponse.Partition Describe(string topic, int partition, int id) => (topic, partition) == (MetadataTopic, 0)
        ? new DescribeQuorumResponse.Partition
        {
            LeaderId = id,
            LeaderEpoch = -1,
            HighWatermark = -1,
            CurrentVoters =
            [
                new DescribeQuorumResponse.Voter
                {
                    ReplicaId = id, LogEndOffset = -1, LastCaughtUpTimestamp = clock.GetUtcNow().ToUnixTimeMilliseconds(),
                },
            ],
        }
        : new DescribeQuorumResponse.Partition
        {
            PartitionIndex = partition,
            ErrorCode = KafkaErrorCode.UnknownTopicOrPartition,
            ErrorMessage = $"Only partition 0 of {MetadataTopic} has a quorum.",
            LeaderId = -1,
            LeaderEpoch = -1,
            HighWatermark = -1,
        };
}
