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
    /// <remarks>
    /// The read ends before a decompressed record that <paramref name="room"/> does not admit. If it ends within a compressed batch,
    /// <paramref name="unfinished"/> may keep that batch for the next read.
    /// </remarks>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.DataDamaged"/> or <see cref="BrokerErrorCode.UnsupportedCompression"/>. The message names the batch.
    /// </exception>
    public static long ReadInto(
        PartitionFetch fetch, long offset, RecordBatchReader reader, IRecordSink sink, UnpackedRoom? room = null,
        UnfinishedBatches? unfinished = null)
    {
        using var bytes = new FetchedBytes(fetch);
        return ReadInto(bytes.Memory.Span, fetch.Partition, new AbortedFilter(fetch.Aborted), offset, reader, sink, room, unfinished);
    }

    /// <summary>Does the same for batches that are in memory.</summary>
    public static long ReadInto(
        ReadOnlySpan<byte> bytes, TopicPartition partition, AbortedFilter filter, long offset, RecordBatchReader reader, IRecordSink sink,
        UnpackedRoom? room, UnfinishedBatches? unfinished = null)
    {
        long next = offset;
        var batches = new RecordBatchWalker(bytes);
        try
        {
            while (batches.Read())
            {
                RecordBatchView batch = batches.Current;
                UnfinishedBatches? keeper = batch.Codec == CompressionCodec.None ? null : unfinished;
                if (!filter.Hides(batch) && !ReadBatch(batch, partition, reader, sink, room, keeper, ref next))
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
        return batches.Error == RecordBatchError.None ? next : throw Damaged(partition, next, batches.Error);
    }

    private static bool ReadBatch(
        RecordBatchView batch, TopicPartition partition, RecordBatchReader reader, IRecordSink sink, UnpackedRoom? room,
        UnfinishedBatches? unfinished, ref long next)
    {
        RecordReader records = unfinished?.Find(partition, batch) is { } kept ? new(batch, kept) : Open(batch, partition, reader);
        ReadOnlySpan<byte> payload = records.Unread;
        bool goesOn = ReadRecords(records, batch, partition, sink, room, ref next);
        if (goesOn || next >= batch.NextOffset)
        {
            unfinished?.Drop(partition, batch);
        }
        else
        {
            unfinished?.Keep(partition, batch, payload);
        }
        return goesOn;
    }

    private static RecordReader Open(RecordBatchView batch, TopicPartition partition, RecordBatchReader reader) =>
        reader.TryOpen(batch.Bytes, out RecordReader records) is not RecordBatchError.None and var error
            ? throw Damaged(partition, batch.BaseOffset, error)
            : records;

    private static bool ReadRecords(
        RecordReader records, RecordBatchView batch, TopicPartition partition, IRecordSink sink, UnpackedRoom? room, ref long next)
    {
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

    private static BrokerException Damaged(TopicPartition partition, long offset, RecordBatchError error) => new(
        error == RecordBatchError.UnknownCodec ? BrokerErrorCode.UnsupportedCompression : BrokerErrorCode.DataDamaged,
        $"The batch at offset {offset} of partition {partition} cannot be read: {RecordFormatException.Describe(error)}");
}
