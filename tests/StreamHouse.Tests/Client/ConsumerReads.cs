using StreamHouse.Client;

namespace StreamHouse.Tests.Client;

internal static class ConsumerReads
{
    /// <summary>Reads the next records. It stays on the caller's thread, as <see cref="VirtualTime"/> requires.</summary>
    public static async Task<List<ConsumedRecord>> ReadAsync(Consumer consumer, int count, CancellationToken ct = default)
    {
        List<ConsumedRecord> read = [];
        await foreach (ConsumedRecord record in consumer.WithCancellation(ct))
        {
            read.Add(record);
            if (read.Count == count)
            {
                break;
            }
        }
        return read;
    }
}
