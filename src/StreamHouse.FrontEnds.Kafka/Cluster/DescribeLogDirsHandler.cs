using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Cluster;

/// <summary>
/// Reports the size of partitions: objects plus the local tail. There is one log directory, named after the location of the objects.
/// </summary>
internal sealed class DescribeLogDirsHandler(IBroker broker) : IKafkaHandler<DescribeLogDirsRequest, DescribeLogDirsResponse>
{
    public async ValueTask<DescribeLogDirsResponse> HandleAsync(DescribeLogDirsRequest request, KafkaCall call)
    {
        call.Caller.Demand(Right.DescribeCluster);
        IReadOnlyDictionary<TopicPartition, long> tiered = await broker.Partitions.ReadTieredBytesAsync(call.Client.Closed);
        List<DescribeLogDirsResponse.Topic> topics = [];
        foreach ((TopicDescription topic, HashSet<int>? partitions) in TopicsOf(request))
        {
            topics.Add(new DescribeLogDirsResponse.Topic { Name = topic.Name, Partitions = Describe(topic, partitions, tiered) });
        }
        return new DescribeLogDirsResponse { Results = [new DescribeLogDirsResponse.Result { LogDir = broker.Server.Status.ObjectStore, Topics = [.. topics] }] };
    }

    public DescribeLogDirsResponse Refuse(DescribeLogDirsRequest request, KafkaErrorCode error, string message) => new() { ErrorCode = error };

    // Null partitions mean all. Unknown topics and topics without partitions are omitted; repeated ones are merged.
    private IEnumerable<(TopicDescription Topic, HashSet<int>? Partitions)> TopicsOf(DescribeLogDirsRequest request)
    {
        if (request.Topics is not { } asked)
        {
            return broker.Topics.List().Select(t => (t, (HashSet<int>?)null));
        }
        return asked.GroupBy(t => t.Name)
            .Select(g => (Topic: broker.Topics.Find(g.Key), Partitions: (HashSet<int>?)[.. g.SelectMany(t => t.Partitions)]))
            .Where(t => t.Topic is not null && t.Partitions!.Count > 0)
            .Select(t => (t.Topic!, t.Partitions));
    }

    private DescribeLogDirsResponse.Partition[] Describe(
        TopicDescription topic, HashSet<int>? partitions, IReadOnlyDictionary<TopicPartition, long> tiered)
    {
        try
        {
            return [.. broker.Partitions.Describe(topic.Id)
                .Where(p => (partitions?.Contains(p.Partition.Partition) ?? true) && (p.Online || broker.Cluster.View is null))
                .Select(p => new DescribeLogDirsResponse.Partition
                {
                    PartitionIndex = p.Partition.Partition,
                    PartitionSize = p.TailBytes + tiered.GetValueOrDefault(p.Partition),
                })];
        }
        catch (BrokerException)
        {
            // The topic has just been deleted.
            return [];
        }
    }
}
