using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Json;
using StreamHouse.Records.Partitioning;
using StreamHouse.Services.Routing;

namespace StreamHouse.FrontEnds.Http.Produce;

/// <summary>
/// Chooses the partition of a record: the requested one, or by the hash of its key. Records with neither go to one partition for each
/// request, and requests rotate through the nearest partitions.
/// </summary>
internal sealed class RecordPlacement
{
    private int _requests;

    /// <summary>Returns the partition for the records of a request that have neither partition nor key.</summary>
    public int NextSticky(IBroker broker, TopicDescription topic, DateTimeOffset now) =>
        broker.ChooseKeyless(topic, (uint)Interlocked.Increment(ref _requests), now);

    /// <summary>Returns the hash of a request's keys.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>: the topic was split by another hash.</exception>
    public static KeyHash HashOf(TopicDescription topic, KeyHash? requested) =>
        topic.Splits is { } splits && requested is { } other && other != splits.Partitioner
            ? throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                $"'partitioner' is {other.Name()}, but topic '{topic.Name}' was split by {splits.Partitioner.Name()}. Leave the parameter out.")
            : requested ?? SplitPlacement.PartitionerOf(topic);

    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.UnknownPartition"/>. The message names the record.</exception>
    public static int Place(TopicDescription topic, in IncomingRecord record, int index, int sticky, KeyHash hash)
    {
        if (record.Partition is { } wanted)
        {
            return wanted < topic.Partitions
                ? wanted
                : throw new BrokerException(
                    BrokerErrorCode.UnknownPartition,
                    $"'{(record.Line > 0 ? $"line {record.Line}" : $"records[{index}]")}.partition' is {wanted}. "
                        + $"Topic '{topic.Name}' has the partitions 0 to {topic.Partitions - 1}.");
        }
        return record.Key is { } key ? KeyPartitioner.PartitionOf(key.Span, topic.Partitions, hash) : sticky;
    }
}
