using StreamHouse.Client.Administration;
using StreamHouse.Client.Async;
using StreamHouse.Client.Consumers;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>The result of one read.</summary>
/// <param name="Records">The committed records from the requested offset on.</param>
/// <param name="LastStableOffset">The end of the readable records. Read again from <see cref="ConsumedBatch.NextOffset"/> to reach it.</param>
/// <param name="Consistency">The level that the read has reached.</param>
public sealed record PartitionRead(ConsumedBatch Records, long LastStableOffset, ReadConsistency Consistency);

/// <summary>Reads a partition once, with a chosen consistency. A <see cref="Consumer"/> is faster for streams of records.</summary>
public sealed class PartitionReader
{
    private readonly RetryingCaller _caller;

    internal PartitionReader(RetryingCaller caller) => _caller = caller;

    /// <summary>Reads the records of one response, and does not wait for new ones. It retries like the calls of <see cref="Admin"/>.</summary>
    /// <exception cref="StreamHouseException">The offset is out of range, a batch is damaged, or no server reached the level in time.</exception>
    public async Task<PartitionRead> ReadAsync(
        TopicPartition partition, long offset, ReadConsistency consistency = ReadConsistency.Strong, CancellationToken ct = default)
    {
        FetchRequest request = new()
        {
            Topic = partition.Topic, Partition = partition.Partition, Offset = offset, Consistency = Conversions.ToConsistency(consistency),
        };
        FetchResponse response = await _caller.CallAsync(ConsumerService.Fetch, request, isRepeatable: true, ct).OffContext();
        if (BatchCheck.FindDamage(partition, response.Batches.Span, offset) is { } damage)
        {
            throw damage;
        }
        return new PartitionRead(
            new ConsumedBatch(partition, response.Batches.Memory, offset, response.HighWatermark), response.LastStableOffset,
            Conversions.ToReached(response.Consistency));
    }
}
