using System.Buffers.Binary;
using StreamHouse.Records.Compression;

namespace StreamHouse.Records;

/// <summary>
/// Copies a batch with some of its records. They keep their offsets, timestamps and headers. The batch keeps its offset range, producer and codec.
/// It allocates nothing per record. Not thread-safe.
/// </summary>
/// <param name="decompressedBytesMax">Readers refuse a compressed batch whose records are larger.</param>
public sealed class RecordBatchRewriter(int decompressedBytesMax) : IDisposable
{
    private const int None = -1;

    private readonly PooledBytes _plain = new(Array.MaxLength);
    private readonly PooledBytes _compressed = new(Array.MaxLength);
    private readonly Compressor _compressor = new();

    /// <summary>Size of the last result without compression, in bytes.</summary>
    public int UncompressedBytes => _plain.Length;

    /// <summary>Writes a batch without records, which stands for a range of removed offsets.</summary>
    /// <param name="batch">Receives the batch: <see cref="RecordBatchLayout.Records"/> bytes.</param>
    /// <param name="baseOffset">The first offset.</param>
    /// <param name="offsets">The number of offsets, at least 1.</param>
    /// <param name="leaderEpoch">The epoch of the last removed batch.</param>
    public static void WriteEmpty(Span<byte> batch, long baseOffset, int offsets, int leaderEpoch)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(offsets);
        batch = batch[..RecordBatchLayout.Records];
        batch.Clear();
        RecordBatchStamp.SetOffset(batch, baseOffset, leaderEpoch);
        batch[RecordBatchLayout.Magic] = RecordBatchLayout.MagicV2;
        BinaryPrimitives.WriteInt32BigEndian(batch[RecordBatchLayout.BatchLength..], RecordBatchLayout.BatchLengthMin);
        BinaryPrimitives.WriteInt32BigEndian(batch[RecordBatchLayout.LastOffsetDelta..], offsets - 1);
        BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchLayout.BaseTimestamp..], None);
        BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchLayout.MaxTimestamp..], None);
        RecordBatchStamp.SetProducer(batch, None, None, None);
    }

    /// <summary>Writes the copy. The result is valid until the next call.</summary>
    /// <param name="batch">The original.</param>
    /// <param name="records">Its records, before the first one.</param>
    /// <param name="keep">For each record, whether the copy has it. At least one is true.</param>
    /// <param name="horizon">
    /// The time to store with <see cref="RecordBatchLayout.DeleteHorizonFlag"/>, in Unix milliseconds. Null for none. The copy has none either if
    /// it would get too large for readers.
    /// </param>
    /// <param name="level">The codec's level. Null for a fast one.</param>
    /// <exception cref="RecordFormatException">A record is malformed.</exception>
    public ReadOnlySpan<byte> Rewrite(RecordBatchView batch, RecordReader records, ReadOnlySpan<bool> keep, long? horizon, int? level)
    {
        (long baseTimestamp, long maxTimestamp, int count) = Copy(batch, records, keep, horizon);
        ArgumentOutOfRangeException.ThrowIfZero(count, nameof(keep));
        if (batch.Codec != CompressionCodec.None && _plain.Length - RecordBatchLayout.Records > decompressedBytesMax)
        {
            // Another base timestamp can make each record longer. The original one cannot.
            horizon = null;
            (baseTimestamp, _, _) = Copy(batch, records, keep, batch.IsLogAppendTime ? batch.MaxTimestamp : batch.BaseTimestamp);
        }

        Span<byte> copy = _plain.Span;
        if (batch.Codec != CompressionCodec.None)
        {
            Begin(_compressed, batch);
            _compressor.Compress(batch.Codec, level, copy[RecordBatchLayout.Records..], _compressed);
            copy = _compressed.Span;
        }

        int attributes = (batch.Attributes & ~RecordBatchLayout.DeleteHorizonFlag) | (horizon is null ? 0 : RecordBatchLayout.DeleteHorizonFlag);
        BinaryPrimitives.WriteInt32BigEndian(copy[RecordBatchLayout.BatchLength..], copy.Length - RecordBatchLayout.LengthPrefixBytes);
        BinaryPrimitives.WriteInt16BigEndian(copy[RecordBatchLayout.Attributes..], (short)attributes);
        BinaryPrimitives.WriteInt64BigEndian(copy[RecordBatchLayout.BaseTimestamp..], baseTimestamp);
        BinaryPrimitives.WriteInt64BigEndian(copy[RecordBatchLayout.MaxTimestamp..], maxTimestamp);
        BinaryPrimitives.WriteInt32BigEndian(copy[RecordBatchLayout.RecordCount..], count);
        RecordBatchStamp.UpdateCrc(copy);
        return copy;
    }

    /// <summary>Ends the use of the last result. Frees the buffers if they are large.</summary>
    internal void Clear()
    {
        _plain.Clear();
        _compressed.Clear();
    }

    /// <summary>Frees the buffers and the codec state.</summary>
    public void Dispose()
    {
        _plain.Dispose();
        _compressed.Dispose();
        _compressor.Dispose();
    }

    private static void Begin(PooledBytes output, RecordBatchView batch)
    {
        output.Clear();
        batch.Bytes[..RecordBatchLayout.Records].CopyTo(output.Room(RecordBatchLayout.Records));
        output.Advance(RecordBatchLayout.Records);
    }

    // Fills _plain. Without a base timestamp, it takes that of the first record that stays.
    private (long BaseTimestamp, long MaxTimestamp, int Count) Copy(
        RecordBatchView batch, RecordReader records, ReadOnlySpan<bool> keep, long? baseTimestamp)
    {
        Begin(_plain, batch);
        long baseOffset = batch.BaseOffset;
        long maxTimestamp = long.MinValue;
        int count = 0;
        for (int i = 0; records.MoveNext(); i++)
        {
            if (keep[i])
            {
                ref readonly Record record = ref records.Current;
                baseTimestamp ??= record.Timestamp;
                maxTimestamp = Math.Max(maxTimestamp, record.Timestamp);
                Add(record, (int)(record.Offset - baseOffset), unchecked(record.Timestamp - baseTimestamp.GetValueOrDefault()));
                count++;
            }
        }

        return (baseTimestamp.GetValueOrDefault(), maxTimestamp, count);
    }

    private void Add(in Record record, int offsetDelta, long timestampDelta)
    {
        ReadOnlySpan<byte> rest = record.BytesFromKey;
        int keyLength = record.Key.LengthOrMinusOne;
        int body = 1 + Varint.Size(timestampDelta) + Varint.Size(offsetDelta) + Varint.Size(keyLength) + rest.Length;
        Span<byte> output = _plain.Room(Varint.Size(body) + body);
        int at = 0;
        Varint.Write(output, ref at, body);
        output[at++] = 0;
        Varint.Write(output, ref at, timestampDelta);
        Varint.Write(output, ref at, offsetDelta);
        Varint.Write(output, ref at, keyLength);
        rest.CopyTo(output[at..]);
        _plain.Advance(output.Length);
    }
}
