using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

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
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.DataDamaged"/> or <see cref="BrokerErrorCode.UnsupportedCompression"/>. The message names the batch.
    /// </exception>
    public static long ReadInto(PartitionFetch fetch, long offset, RecordBatchReader reader, IRecordSink sink)
    {
        using var bytes = new FetchedBytes(fetch);
        return ReadInto(bytes.Memory.Span, fetch.Partition, new AbortedFilter(fetch.Aborted), offset, reader, sink);
    }

    /// <summary>Does the same for batches that are in memory.</summary>
    public static long ReadInto(
        ReadOnlySpan<byte> bytes, TopicPartition partition, AbortedFilter filter, long offset, RecordBatchReader reader, IRecordSink sink)
    {
        long next = offset;
        var batches = new RecordBatchWalker(bytes);
        while (batches.Read())
        {
            RecordBatchView batch = batches.Current;
            if (!filter.Hides(batch) && !ReadBatch(batch, partition.ToString(), reader, sink, ref next))
            {
                return next;
            }
            next = Math.Max(next, batch.NextOffset);
        }
        return batches.Error == RecordBatchError.None ? next : throw Damaged(partition.ToString(), next, batches.Error);
    }

    private static bool ReadBatch(RecordBatchView batch, string partition, RecordBatchReader reader, IRecordSink sink, ref long next)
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
