using StreamHouse.Records;

namespace StreamHouse.Client.Consumers;

/// <summary>Verifies the framing and the checksums of received batches.</summary>
internal static class BatchCheck
{
    /// <summary>Returns the first damage, or null. The error names <paramref name="near"/> if the batch has no readable offset.</summary>
    public static StreamHouseException? FindDamage(TopicPartition partition, ReadOnlySpan<byte> encoded, long near)
    {
        RecordBatchWalker batches = new(encoded);
        while (batches.Read())
        {
            if (batches.Current.ComputeCrc() != batches.Current.Crc)
            {
                return Damaged(partition, batches.Current.BaseOffset, RecordBatchError.CorruptCrc);
            }
        }
        return batches.Error == RecordBatchError.None ? null : Damaged(partition, near, batches.Error);
    }

    private static StreamHouseException Damaged(TopicPartition partition, long offset, RecordBatchError error) => new(
        partition, StreamHouseErrorCode.CorruptBatch, $"{partition} near offset {offset}: {RecordFormatException.Describe(error)}");
}
