using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Services.Budgets;

namespace StreamHouse.Services.Reading;

/// <summary>Receives records one at a time.</summary>
internal interface IRecordSink
{
    /// <summary>Receives a record, which is valid only during the call.</summary>
    /// <returns>False to stop.</returns>
    bool Take(in Record record);
}

/// <summary>Reads the records in fetched batches, decompressing them if needed.</summary>
internal static class FetchedRecords
{
    /// <summary>Passes the committed records from <paramref name="offset"/> on to the sink.</summary>
    /// <returns>The next offset to read. It also skips markers and aborted transactions.</returns>
    /// <remarks>The read ends before a decompressed record that <paramref name="room"/> does not admit.</remarks>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.DataDamaged"/> or <see cref="BrokerErrorCode.UnsupportedCompression"/>. The message names the batch.
    /// </exception>
    public static long ReadInto(PartitionFetch fetch, long offset, RecordBatchReader reader, IRecordSink sink, UnpackedRoom? room = null)
    {
        using var bytes = new FetchedBytes(fetch);
        return ReadInto(bytes.Memory.Span, fetch.Partition, new AbortedFilter(fetch.Aborted), offset, reader, sink, room);
    }

    /// <summary>Does the same for batches that are in memory.</summary>
    public static long ReadInto(
        ReadOnlySpan<byte> bytes, TopicPartition partition, AbortedFilter filter, long offset, RecordBatchReader reader, IRecordSink sink,
        UnpackedRoom? room)
    {
        long next = offset;
        var batches = new RecordBatchWalker(bytes);
        try
        {
            while (batches.Read())
            {
                RecordBatchView batch = batches.Current;
                if (!filter.Hides(batch) && !ReadBatch(batch, partition.ToString(), reader, sink, room, ref next))
                {
                    return next;
                }
                next = Math.Max(next, batch.NextOffset);
            }
        }
        finally
        {
            reader.Clear();
        }
        return batches.Error == RecordBatchError.None ? next : throw Damaged(partition.ToString(), next, batches.Error);
    }

    private static bool ReadBatch(
        RecordBatchView batch, string partition, RecordBatchReader reader, IRecordSink sink, UnpackedRoom? room, ref long next)
    {
        RecordBatchError error = reader.TryOpen(batch.Bytes, out RecordReader records);
        if (error != RecordBatchError.None)
        {
            throw Damaged(partition, batch.BaseOffset, error);
        }
        while (records.Read())
        {
            ref readonly Record record = ref records.Current;
            if (record.Offset < next)
            {
                continue;
            }
            if (batch.Codec != CompressionCodec.None && room?.Admits(record.BodyBytes) == false)
            {
                return false;
            }
            next = record.Offset + 1;
            if (!sink.Take(record))
            {
                return false;
            }
        }
        return records.Error == RecordBatchError.None ? true : throw Damaged(partition, batch.BaseOffset, records.Error);
    }

    private static BrokerException Damaged(string partition, long offset, RecordBatchError error) => new(
        error == RecordBatchError.UnknownCodec ? BrokerErrorCode.UnsupportedCompression : BrokerErrorCode.DataDamaged,
        $"The batch at offset {offset} of partition {partition} cannot be read: {RecordFormatException.Describe(error)}");
}
