using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Engine;

internal static class BrokerAppends
{
    /// <summary>Appends a batch from a buffer of the broker's pool, as a front end does.</summary>
    public static Task<AppendResult> AppendBatch(
        this IBroker broker, TopicPartition partition, byte[] batch, Acks acks, TransactionClaim? claim = null)
    {
        SharedBuffer buffer = broker.Buffers.Rent(batch.Length);
        batch.CopyTo(buffer.Span);
        AppendRequest request = new(partition, new BufferSlice(buffer, 0, batch.Length), acks) { Transaction = claim };
        Task<AppendResult> answer = broker.Partitions.Append(request);
        buffer.Release();
        return answer;
    }
}
