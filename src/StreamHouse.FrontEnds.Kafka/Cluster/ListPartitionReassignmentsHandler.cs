using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Cluster;

/// <summary>Lists the partitions that are moving between brokers. The list is always empty, because a request to move partitions waits for the move.</summary>
internal sealed class ListPartitionReassignmentsHandler : IKafkaHandler<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>
{
    public ValueTask<ListPartitionReassignmentsResponse> HandleAsync(ListPartitionReassignmentsRequest request, KafkaCall call)
    {
        call.Caller.Demand(Right.DescribeCluster);
        return ValueTask.FromResult(new ListPartitionReassignmentsResponse());
    }

    public ListPartitionReassignmentsResponse Refuse(ListPartitionReassignmentsRequest request, KafkaErrorCode error, string message) => new()
    {
        ErrorCode = error,
        ErrorMessage = message,
        Topics = [.. (request.Topics ?? []).Select(t => new ListPartitionReassignmentsResponse.Topic
        {
            Name = t.Name, Partitions = [.. t.PartitionIndexes.Select(p => new ListPartitionReassignmentsResponse.Partition { PartitionIndex = p })],
        })],
    };
}
