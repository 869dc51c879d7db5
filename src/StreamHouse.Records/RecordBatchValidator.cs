using System.Buffers.Binary;

namespace StreamHouse.Records;

/// <summary>
/// Checks that bytes are exactly one valid batch. <see cref="Validate(ReadOnlySpan{byte}, RecordBatchOrigin)"/> checks the header and the
/// CRC and allocates nothing. <see cref="ValidateRecords"/> also reads every record and decompresses at most the reader's limit.
/// </summary>
public static class RecordBatchValidator
{
    private const long NoTimestamp = -1;

    /// <summary>Checks length, magic, CRC and every header field of a producer's batch.</summary>
    public static RecordBatchError Validate(ReadOnlySpan<byte> batch) => Validate(batch, RecordBatchOrigin.Producer);

    /// <summary>Checks length, magic, CRC and every header field of a batch from <paramref name="origin"/>.</summary>
    public static RecordBatchError Validate(ReadOnlySpan<byte> batch, RecordBatchOrigin origin)
    {
        RecordBatchError framing = CheckFraming(batch, out int sizeBytes);
        if (framing != RecordBatchError.None)
        {
            return framing;
        }

        if (batch.Length != sizeBytes)
        {
            return RecordBatchError.OverLong;
        }

        var view = new RecordBatchView(batch);
        if (view.Crc != view.ComputeCrc())
        {
            return RecordBatchError.CorruptCrc;
        }

        return CheckHeader(view, origin);
    }

    /// <summary>
    /// Does the checks of <see cref="Validate(ReadOnlySpan{byte}, RecordBatchOrigin)"/>, then reads every record and compares it with the header.
    /// This finds a wrong record count, a malformed record or a decompression bomb before the batch is accepted.
    /// </summary>
    /// <param name="batch">Exactly one batch.</param>
    /// <param name="origin">The source of the batch.</param>
    /// <param name="reader">Decompresses the records and limits their size.</param>
    /// <param name="content">Facts about the records. Valid only when the result is <see cref="RecordBatchError.None"/>.</param>
    public static RecordBatchError ValidateRecords(
        ReadOnlySpan<byte> batch, RecordBatchOrigin origin, RecordBatchReader reader, out RecordBatchContent content)
    {
        content = default;
        RecordBatchError error = Validate(batch, origin);
        return error != RecordBatchError.None ? error : CheckRecords(batch, origin, reader, out content);
    }

    /// <summary>Checks only the records of a batch whose header and CRC have been validated.</summary>
    public static RecordBatchError CheckRecords(
        ReadOnlySpan<byte> batch, RecordBatchOrigin origin, RecordBatchReader reader, out RecordBatchContent content)
    {
        ArgumentNullException.ThrowIfNull(reader);
        content = default;
        RecordBatchError error = reader.TryOpen(batch, out RecordReader records);
        return error != RecordBatchError.None ? error : CheckRecords(batch, origin, records, out content);
    }

    /// <summary>Checks the opened records of a batch whose header and CRC have been validated.</summary>
    public static RecordBatchError CheckRecords(
        ReadOnlySpan<byte> batch, RecordBatchOrigin origin, RecordReader records, out RecordBatchContent content)
    {
        if (PlainRecords.TryCheck(new RecordBatchView(batch), records.Unread, out content))
        {
            return RecordBatchError.None;
        }
        NoWatch none = default;
        return CheckRecords(batch, origin, records, ref none, out content);
    }

    /// <summary>Checks opened records, and shows each to a watch.</summary>
    internal static RecordBatchError CheckRecords<TWatch>(
        ReadOnlySpan<byte> batch, RecordBatchOrigin origin, RecordReader records, ref TWatch watch, out RecordBatchContent content)
        where TWatch : struct, IRecordWatch
    {
        content = default;
        var view = new RecordBatchView(batch);
        long next = view.BaseOffset;
        long last = view.LastOffset;
        long minTimestamp = long.MaxValue;
        long maxTimestamp = long.MinValue;
        long offsetOfMax = 0;
        int keyless = 0;
        int headers = 0;
        while (records.Read())
        {
            ref readonly Record record = ref records.Current;
            if (record.Offset < next || record.Offset > last)
            {
                return RecordBatchError.BadOffsetDelta;
            }

            next = record.Offset + 1;
            keyless += record.IsKeyNull ? 1 : 0;
            headers |= record.HeaderCount;
            watch.See(record);
            if (record.Timestamp < minTimestamp && record.Timestamp != NoTimestamp)
            {
                minTimestamp = record.Timestamp;
            }

            if (record.Timestamp > maxTimestamp)
            {
                maxTimestamp = record.Timestamp;
                offsetOfMax = record.Offset;
            }
        }

        minTimestamp = minTimestamp == long.MaxValue ? maxTimestamp : minTimestamp;
        content = new RecordBatchContent(minTimestamp, maxTimestamp, offsetOfMax, keyless, records.PayloadBytes) { HasHeaders = headers != 0 };

        // Kafka accepts wrong offsets only in uncompressed batches, and keeps them.
        bool isRefused = records.HasWrongOffsets && origin == RecordBatchOrigin.Producer && view.Codec != CompressionCodec.None;
        return isRefused ? RecordBatchError.BadOffsetDelta : records.Error;
    }

    /// <summary>Checks that <paramref name="bytes"/> begin with a complete batch of format version 2, and returns its size.</summary>
    internal static RecordBatchError CheckFraming(ReadOnlySpan<byte> bytes, out int sizeBytes)
    {
        sizeBytes = 0;

        // Check the magic first: older formats have other sizes, and their senders must get the error for a wrong format.
        if (bytes.Length > RecordBatchLayout.Magic && bytes[RecordBatchLayout.Magic] != RecordBatchLayout.MagicV2)
        {
            return RecordBatchError.WrongMagic;
        }

        if (bytes.Length < RecordBatchLayout.LengthPrefixBytes)
        {
            return RecordBatchError.Truncated;
        }

        int batchLength = BinaryPrimitives.ReadInt32BigEndian(bytes[RecordBatchLayout.BatchLength..]);
        if (batchLength < RecordBatchLayout.BatchLengthMin)
        {
            return RecordBatchError.BadLength;
        }

        if (batchLength > bytes.Length - RecordBatchLayout.LengthPrefixBytes)
        {
            return RecordBatchError.Truncated;
        }

        sizeBytes = batchLength + RecordBatchLayout.LengthPrefixBytes;
        return RecordBatchError.None;
    }

    private static RecordBatchError CheckHeader(in RecordBatchView view, RecordBatchOrigin origin)
    {
        int attributes = view.Attributes;
        if ((attributes & RecordBatchLayout.CodecMask) > (int)CompressionCodec.Zstd)
        {
            return RecordBatchError.UnknownCodec;
        }

        int count = view.RecordCount;
        int lastOffsetDelta = view.LastOffsetDelta;
        int payloadBytes = view.Bytes.Length - RecordBatchLayout.Records;
        bool compressed = (attributes & RecordBatchLayout.CodecMask) != 0;
        if (count < 0 || (compressed ? count > 0 && payloadBytes == 0 : (long)count * RecordBatchLayout.RecordBytesMin > payloadBytes))
        {
            return RecordBatchError.BadRecordCount;
        }

        if (origin == RecordBatchOrigin.Log)
        {
            // Compaction may remove any record, even all of them, but keeps the batch's offset range.
            return lastOffsetDelta < 0 || count - 1 > lastOffsetDelta ? RecordBatchError.BadOffsetDelta : RecordBatchError.None;
        }

        return CheckProducerHeader(view, attributes, count, lastOffsetDelta);
    }

    private static RecordBatchError CheckProducerHeader(in RecordBatchView view, int attributes, int count, int lastOffsetDelta)
    {
        if ((attributes & RecordBatchLayout.ControlFlag) != 0)
        {
            return RecordBatchError.ControlBatchNotAllowed;
        }

        if (count == 0)
        {
            return RecordBatchError.BadRecordCount;
        }

        if (lastOffsetDelta != count - 1)
        {
            return RecordBatchError.BadOffsetDelta;
        }

        // Without a producer id the other two fields have no meaning.
        return view.HasProducerId && view.BaseSequence < 0 ? RecordBatchError.BadProducer : RecordBatchError.None;
    }
}
