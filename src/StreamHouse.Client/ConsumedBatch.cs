using System.Diagnostics.CodeAnalysis;
using StreamHouse.Client.Consumers;
using StreamHouse.Client.Transport;
using StreamHouse.Records;

namespace StreamHouse.Client;

/// <summary>
/// Received records of one partition. Enumerating them allocates nothing. Their bytes are valid until the next batch is requested. Only one
/// enumeration may run at a time. A batch has no records if it only moves the position past markers or aborted transactions.
/// </summary>
public sealed class ConsumedBatch
{
    private readonly RecordBatchReader _reader;
    private readonly Delivery _delivery;

    /// <summary>Creates a batch, for tests with a fake <see cref="IConsumer"/>.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="encoded">Encoded batches, such as those of <see cref="RecordBatchBuilder"/>. Their first offset is that of this batch.</param>
    /// <exception cref="RecordFormatException">The bytes are not a sequence of whole batches.</exception>
    public ConsumedBatch(string topic, int partition, ReadOnlyMemory<byte> encoded)
    {
        long first = -1;
        long next = 0;
        RecordBatchWalker batches = new(encoded.Span);
        while (batches.Read())
        {
            first = first < 0 ? batches.Current.BaseOffset : first;
            next = batches.Current.NextOffset;
        }
        if (batches.Error != RecordBatchError.None)
        {
            throw new RecordFormatException(batches.Error);
        }
        Topic = topic;
        Partition = partition;
        FirstOffset = Math.Max(first, 0);
        NextOffset = next;
        HighWatermark = next;
        (_delivery, _reader) = Wrap(encoded);
    }

    internal ConsumedBatch(TopicPartition partition, ReadOnlyMemory<byte> encoded, long offset, long highWatermark)
        : this(partition.Topic, partition.Partition, encoded) =>
        (FirstOffset, NextOffset, HighWatermark) = (offset, Math.Max(offset, NextOffset), highWatermark);

    internal ConsumedBatch(string topic, Prefetched item, RecordBatchReader reader)
    {
        Topic = topic;
        Partition = item.Cursor!.Partition;
        Cursor = item.Cursor;
        FirstOffset = item.From;
        NextOffset = item.Delivery!.NextOffset;
        HighWatermark = item.Delivery.HighWatermark;
        _delivery = item.Delivery;
        _reader = reader;
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The partition.</summary>
    public int Partition { get; }

    /// <summary>The requested offset. Every record is at or above it.</summary>
    public long FirstOffset { get; }

    /// <summary>The next offset to read.</summary>
    public long NextOffset { get; }

    /// <summary>The partition's high watermark when the server sent the batch: the offset after the last acknowledged record.</summary>
    public long HighWatermark { get; }

    /// <summary>The received size in bytes, still compressed.</summary>
    public int SizeBytes => _delivery.Batches.Length;

    /// <summary>The encoded batches, back to back. The first may begin below <see cref="FirstOffset"/>.</summary>
    public ReadOnlyMemory<byte> Encoded => _delivery.Batches;

    /// <summary>The consumer's position in the partition. Null if no consumer has read the batch.</summary>
    internal PartitionCursor? Cursor { get; }

    /// <summary>Enumerates the records by offset.</summary>
    /// <exception cref="StreamHouseException">Thrown while enumerating: a batch is damaged or cannot be decompressed.</exception>
    public Enumerator GetEnumerator() => new(this);

    /// <summary>Returns the records, each with its own memory.</summary>
    internal List<ConsumedRecord> CopyRecords()
    {
        List<ConsumedRecord> records = [];
        foreach (ref readonly Record record in this)
        {
            records.Add(new ConsumedRecord(Topic, Partition, record));
        }
        return records;
    }

    // Neither is disposed of: the bytes belong to the caller, and a test does not need the pool of the reader.
    private static (Delivery Delivery, RecordBatchReader Reader) Wrap(ReadOnlyMemory<byte> encoded) =>
        (new Delivery(null) { Batches = encoded }, new RecordBatchReader());

    /// <summary>Enumerates the records of a batch.</summary>
    public ref struct Enumerator
    {
        private readonly ConsumedBatch _batch;
        private RecordBatchWalker _batches;
        private RecordReader _records;

        internal Enumerator(ConsumedBatch batch)
        {
            _batch = batch;
            _batches = new RecordBatchWalker(batch._delivery.Batches.Span);
        }

        /// <summary>The current record, valid until the next call of <see cref="MoveNext"/>.</summary>
        [UnscopedRef]
        public readonly ref readonly Record Current => ref _records.Current;

        /// <summary>Moves to the next record.</summary>
        public bool MoveNext()
        {
            while (true)
            {
                while (_records.Read())
                {
                    if (_records.Current.Offset >= _batch.FirstOffset)
                    {
                        return true;
                    }
                }
                if (_records.Error != RecordBatchError.None)
                {
                    throw Damaged(RecordFormatException.Describe(_records.Error), StreamHouseErrorCode.CorruptBatch);
                }
                if (!OpenNext())
                {
                    return false;
                }
            }
        }

        private bool OpenNext()
        {
            while (_batches.Read())
            {
                RecordBatchView view = _batches.Current;
                if (view.IsControl || view.LastOffset < _batch.FirstOffset)
                {
                    continue;
                }
                try
                {
                    _records = _batch._reader.Open(view.Bytes);
                    return true;
                }
                catch (RecordFormatException e)
                {
                    throw Damaged(
                        e.Message,
                        e.Error == RecordBatchError.UnknownCodec ? StreamHouseErrorCode.UnsupportedCompression : StreamHouseErrorCode.CorruptBatch);
                }
            }
            return _batches.Error == RecordBatchError.None
                ? false
                : throw Damaged(RecordFormatException.Describe(_batches.Error), StreamHouseErrorCode.CorruptBatch);
        }

        private readonly StreamHouseException Damaged(string message, StreamHouseErrorCode code) =>
            new(new TopicPartition(_batch.Topic, _batch.Partition), code,
                $"{_batch.Topic}/{_batch.Partition} after offset {_batch.FirstOffset}: {message}");
    }
}
