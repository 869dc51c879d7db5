using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Segments;

/// <summary>Searches one batch for a record by timestamp, decompressing it if necessary.</summary>
internal static class BatchTimestampSearch
{
    /// <summary>
    /// Finds the first record at or above <paramref name="offsetMin"/> whose timestamp is not earlier than <paramref name="timestampMs"/>. If that is
    /// null, finds the first record with the largest timestamp.
    /// </summary>
    public static OffsetResult? Find(SegmentCursor cursor, BufferPool pool, int decompressedBytesMax, long? timestampMs, long offsetMin)
    {
        SharedBuffer? scratch = null;
        try
        {
            using RecordBatchReader reader = ServerReaders.OfLogs(decompressedBytesMax);
            RecordBatchError error = reader.TryOpen(cursor.Read(pool, ref scratch), out RecordReader records);
            OffsetResult? found = error == RecordBatchError.None ? Find(ref records, timestampMs, offsetMin, cursor) : null;
            error = error == RecordBatchError.None ? records.Error : error;
            return error == RecordBatchError.None
                ? found
                : throw cursor.Damaged(
                    cursor.Head.Size, $"the batch at offset {cursor.Offset} is unreadable. {RecordFormatException.Describe(error)}");
        }
        finally
        {
            scratch?.Release();
        }
    }

    private static OffsetResult? Find(ref RecordReader records, long? timestampMs, long offsetMin, SegmentCursor cursor)
    {
        OffsetResult? best = null;
        while (records.Read())
        {
            ref readonly Record record = ref records.Current;
            long offset = record.Offset + cursor.Shift;
            if (offset < offsetMin || record.Timestamp < timestampMs || (best is { } known && record.Timestamp <= known.TimestampMs))
            {
                continue;
            }
            best = new OffsetResult(offset, record.Timestamp, cursor.Head.LeaderEpoch);
            if (timestampMs is not null)
            {
                break;
            }
        }
        return best;
    }
}
