using System.Buffers.Binary;
using StreamHouse.Kafka;
using StreamHouse.Records;

namespace StreamHouse.FrontEnds.Kafka.Producing;

/// <summary>Finds the one record batch of a partition in a produce request, by Kafka's rules. The engine checks its contents later.</summary>
internal static class ProducedBatch
{
    private const short ZstdVersionMin = 7;

    // The smallest batch of any format: offset, size and checksum of an empty one.
    private const int BytesMin = 14;

    /// <summary>Finds the batch.</summary>
    /// <param name="records">The partition's records; empty for null.</param>
    /// <param name="version">Version of the request.</param>
    /// <param name="bytes">Size of the batch, from the first byte. An incomplete batch after it is ignored, as in Kafka.</param>
    /// <returns>The reason for a refusal, or null.</returns>
    public static (KafkaErrorCode Code, string Message)? Find(ReadOnlySpan<byte> records, short version, out int bytes)
    {
        if (TryMeasure(records, out bytes) is { } damage)
        {
            return damage;
        }
        if (bytes == 0)
        {
            return (KafkaErrorCode.InvalidRecord, "The partition has no complete record batch.");
        }
        if (records[RecordBatchLayout.Magic] < RecordBatchLayout.MagicV2)
        {
            return (KafkaErrorCode.InvalidRecord, "Only record batches of magic 2 are allowed.");
        }
        if (version < ZstdVersionMin && CodecOf(records[..bytes]) == CompressionCodec.Zstd)
        {
            return (KafkaErrorCode.UnsupportedCompressionType, $"zstd needs Produce version {ZstdVersionMin} or later.");
        }
        return TryMeasure(records[bytes..], out int next) ?? (next == 0 ? null : Second);
    }

    /// <summary>The most bytes that the records can have without compression. <see cref="int.MaxValue"/> if there is no useful bound.</summary>
    public static long ExpandedBytesMax(ReadOnlySpan<byte> records) =>
        records.Length >= RecordBatchLayout.Records && SizeOf(records) != records.Length ? int.MaxValue : CodecOf(records) switch
        {
            CompressionCodec.None => records.Length,
            CompressionCodec.Snappy => 22L * records.Length,
            CompressionCodec.Lz4 => 255L * records.Length,
            CompressionCodec.Zstd => ZstdBound.Of(records[RecordBatchLayout.Records..]),
            _ => int.MaxValue,
        };

    /// <summary>Whether the first batch belongs to a transaction.</summary>
    public static bool IsTransactional(ReadOnlySpan<byte> records) =>
        records.Length >= RecordBatchLayout.Records && (AttributesOf(records) & RecordBatchLayout.TransactionalFlag) != 0;

    /// <summary>Whether the first batch comes from an idempotent producer.</summary>
    public static bool HasProducer(ReadOnlySpan<byte> records) =>
        records.Length >= RecordBatchLayout.Records && BinaryPrimitives.ReadInt64BigEndian(records[RecordBatchLayout.ProducerId..]) >= 0;

    private static (KafkaErrorCode Code, string Message) Second =>
        (KafkaErrorCode.InvalidRecord, "Each partition of a request may have only one record batch.");

    // Gives 0 for an incomplete batch.
    private static (KafkaErrorCode Code, string Message)? TryMeasure(ReadOnlySpan<byte> records, out int bytes)
    {
        bytes = 0;
        if (records.Length <= RecordBatchLayout.Magic)
        {
            return null;
        }
        long size = SizeOf(records);
        if (size < BytesMin)
        {
            return (KafkaErrorCode.CorruptMessage, $"The record batch has the invalid size {size}.");
        }
        if (records[RecordBatchLayout.Magic] > RecordBatchLayout.MagicV2)
        {
            return (KafkaErrorCode.CorruptMessage, $"The record batch has the unknown magic {records[RecordBatchLayout.Magic]}.");
        }
        bytes = size <= records.Length ? (int)size : 0;
        return null;
    }

    private static long SizeOf(ReadOnlySpan<byte> records) =>
        RecordBatchLayout.LengthPrefixBytes + (long)BinaryPrimitives.ReadInt32BigEndian(records[RecordBatchLayout.BatchLength..]);

    private static int AttributesOf(ReadOnlySpan<byte> records) => BinaryPrimitives.ReadInt16BigEndian(records[RecordBatchLayout.Attributes..]);

    private static CompressionCodec CodecOf(ReadOnlySpan<byte> batch) => batch.Length < RecordBatchLayout.Records
        ? CompressionCodec.None
        : (CompressionCodec)(AttributesOf(batch) & RecordBatchLayout.CodecMask);
}
