using System.Buffers.Binary;

namespace StreamHouse.Records;

/// <summary>
/// The header fields of one batch, read in place. It checks only that there is a complete header;
/// <see cref="RecordBatchValidator"/> checks the fields.
/// </summary>
public readonly ref struct RecordBatchView
{
    private readonly ReadOnlySpan<byte> _bytes;

    /// <summary>Creates a view of <paramref name="batch"/>, which holds exactly one batch.</summary>
    /// <exception cref="RecordFormatException">There are fewer than <see cref="RecordBatchLayout.Records"/> bytes.</exception>
    public RecordBatchView(ReadOnlySpan<byte> batch)
    {
        if (batch.Length < RecordBatchLayout.Records)
        {
            throw new RecordFormatException(RecordBatchError.Truncated);
        }

        _bytes = batch;
    }

    /// <summary>The whole batch.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes;

    /// <summary>The bytes after the header: records, or one compressed block of them.</summary>
    public ReadOnlySpan<byte> Payload => _bytes[RecordBatchLayout.Records..];

    /// <summary>Offset of the first record.</summary>
    public long BaseOffset => BinaryPrimitives.ReadInt64BigEndian(_bytes[RecordBatchLayout.BaseOffset..]);

    /// <summary>The batch length field: the number of bytes that follow it.</summary>
    public int BatchLength => BinaryPrimitives.ReadInt32BigEndian(_bytes[RecordBatchLayout.BatchLength..]);

    /// <summary>Size of the whole batch according to its length field. A <see langword="long"/>, because the field may hold any value.</summary>
    public long SizeBytes => RecordBatchLayout.LengthPrefixBytes + (long)BatchLength;

    /// <summary>Epoch of the leader that appended the batch; -1 before the append.</summary>
    public int PartitionLeaderEpoch => BinaryPrimitives.ReadInt32BigEndian(_bytes[RecordBatchLayout.PartitionLeaderEpoch..]);

    /// <summary>The format version.</summary>
    public byte Magic => _bytes[RecordBatchLayout.Magic];

    /// <summary>The stored CRC-32C.</summary>
    public uint Crc => BinaryPrimitives.ReadUInt32BigEndian(_bytes[RecordBatchLayout.Crc..]);

    /// <summary>The attribute bits; see <see cref="RecordBatchLayout"/>.</summary>
    public short Attributes => BinaryPrimitives.ReadInt16BigEndian(_bytes[RecordBatchLayout.Attributes..]);

    /// <summary>Last offset minus base offset.</summary>
    public int LastOffsetDelta => BinaryPrimitives.ReadInt32BigEndian(_bytes[RecordBatchLayout.LastOffsetDelta..]);

    /// <summary>Offset of the last record.</summary>
    public long LastOffset => BaseOffset + LastOffsetDelta;

    /// <summary>The offset after the last record.</summary>
    public long NextOffset => BaseOffset + LastOffsetDelta + 1;

    /// <summary>The timestamp to which record timestamps are relative, in Unix milliseconds.</summary>
    public long BaseTimestamp => BinaryPrimitives.ReadInt64BigEndian(_bytes[RecordBatchLayout.BaseTimestamp..]);

    /// <summary>The largest timestamp, in Unix milliseconds. With append time, the timestamp of every record.</summary>
    public long MaxTimestamp => BinaryPrimitives.ReadInt64BigEndian(_bytes[RecordBatchLayout.MaxTimestamp..]);

    /// <summary>Producer id, or -1.</summary>
    public long ProducerId => BinaryPrimitives.ReadInt64BigEndian(_bytes[RecordBatchLayout.ProducerId..]);

    /// <summary>Producer epoch, or -1. Some clients send 0 without a producer id, so check <see cref="HasProducerId"/> first.</summary>
    public short ProducerEpoch => BinaryPrimitives.ReadInt16BigEndian(_bytes[RecordBatchLayout.ProducerEpoch..]);

    /// <summary>Sequence of the first record, or -1. Some clients send 0 without a producer id.</summary>
    public int BaseSequence => BinaryPrimitives.ReadInt32BigEndian(_bytes[RecordBatchLayout.BaseSequence..]);

    /// <summary>Sequence of the last record. Sequences wrap from 2³¹−1 to 0.</summary>
    public int LastSequence => BaseSequence < 0 ? BaseSequence : (int)(((long)BaseSequence + LastOffsetDelta) & int.MaxValue);

    /// <summary>Number of records.</summary>
    public int RecordCount => BinaryPrimitives.ReadInt32BigEndian(_bytes[RecordBatchLayout.RecordCount..]);

    /// <summary>The codec bits. An invalid batch may have values above <see cref="CompressionCodec.Zstd"/>.</summary>
    public CompressionCodec Codec => (CompressionCodec)(Attributes & RecordBatchLayout.CodecMask);

    /// <summary>Number of offsets that the batch covers. Compaction and mirrors leave batches with fewer records than that.</summary>
    public int OffsetCount => LastOffsetDelta + 1;

    /// <summary>Whether the producer is idempotent or transactional.</summary>
    public bool HasProducerId => ProducerId >= 0;

    /// <summary>Whether the timestamps are the broker's append time.</summary>
    public bool IsLogAppendTime => (Attributes & RecordBatchLayout.LogAppendTimeFlag) != 0;

    /// <summary>Whether the batch belongs to a transaction.</summary>
    public bool IsTransactional => (Attributes & RecordBatchLayout.TransactionalFlag) != 0;

    /// <summary>Whether the batch holds control records (see <see cref="ControlRecord"/>).</summary>
    public bool IsControl => (Attributes & RecordBatchLayout.ControlFlag) != 0;

    /// <summary>Whether <see cref="BaseTimestamp"/> holds a delete horizon.</summary>
    public bool HasDeleteHorizon => (Attributes & RecordBatchLayout.DeleteHorizonFlag) != 0;

    /// <summary>Computes the CRC-32C of the batch's current bytes.</summary>
    public uint ComputeCrc() => Crc32C.Compute(_bytes[RecordBatchLayout.Attributes..]);
}
