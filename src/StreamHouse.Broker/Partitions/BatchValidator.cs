using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>Checks producers' batches by Kafka's rules, and corrects their headers. Thread-safe.</summary>
internal sealed class BatchValidator(TimeProvider clock, int decompressedBytesMax)
{
    /// <summary>Checks a batch. Corrects timestamp type and maximum timestamp if they do not match the records.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="config">The topic's settings.</param>
    /// <param name="reader">Decompresses the records.</param>
    /// <param name="records">The batch's records, none of them read. Valid as long as the reader's.</param>
    /// <param name="content">Facts about the records.</param>
    /// <returns>The refusal, or null if the batch is acceptable.</returns>
    public AppendResult? Check(
        Span<byte> batch, TopicConfig config, RecordBatchReader reader, out RecordReader records, out RecordBatchContent content)
    {
        records = default;
        RecordBatchError error = RecordBatchValidator.Validate(batch);
        if (error == RecordBatchError.None)
        {
            error = reader.TryOpen(batch, out records);
        }
        content = default;
        if (error == RecordBatchError.None)
        {
            error = config.DemandsSchemas
                ? CheckWithIds(batch, config, records, out content)
                : RecordBatchValidator.CheckRecords(batch, RecordBatchOrigin.Producer, records, out content);
        }
        if (error != RecordBatchError.None)
        {
            return AppendResult.Refused(CodeOf(error), MessageFor(error));
        }
        RecordBatchView view = new(batch);
        if (view.Codec != CompressionCodec.None && records.PayloadBytes > config.MaxDecompressedMessageBytes)
        {
            return AppendResult.Refused(
                BrokerErrorCode.BatchTooLarge,
                $"The batch's records have {records.PayloadBytes} bytes when decompressed, but the topic's max.decompressed.message.bytes is "
                + $"{config.MaxDecompressedMessageBytes}. Send smaller batches or raise the setting.");
        }
        if (CheckRules(view, content, config, records) is { } refusal)
        {
            return refusal;
        }
        if (config.TimestampType == TimestampType.CreateTime && (view.MaxTimestamp != content.MaxTimestamp || view.IsLogAppendTime))
        {
            RecordBatchStamp.SetMaxTimestamp(batch, content.MaxTimestamp);
        }
        return null;
    }

    // A header can name another schema than the first bytes do.
    private static RecordBatchError CheckWithIds(ReadOnlySpan<byte> batch, TopicConfig config, RecordReader records, out RecordBatchContent content)
    {
        SchemaIdWatch ids = new(config.KeySchemas.NeedsId, config.ValueSchemas.NeedsId);
        RecordBatchError error = RecordBatchValidator.CheckRecords(batch, RecordBatchOrigin.Producer, records, ref ids, out content);
        content = content with { HasOneSchema = ids.AreAlike && !content.HasHeaders };
        return error;
    }

    private AppendResult? CheckRules(RecordBatchView batch, in RecordBatchContent content, TopicConfig config, RecordReader records)
    {
        if (batch.BaseOffset != 0)
        {
            return AppendResult.Refused(
                BrokerErrorCode.InvalidRecord, $"The batch's base offset is {batch.BaseOffset}. It must be 0, because the server assigns offsets.");
        }
        if (batch.IsTransactional && !batch.HasProducerId)
        {
            return AppendResult.Refused(BrokerErrorCode.InvalidRecord, "The batch belongs to a transaction, but has no producer id.");
        }
        if (content.KeylessRecords > 0 && config.CleanupPolicy.HasFlag(CleanupPolicy.Compact))
        {
            return InvalidRecords.WithoutKey(records, content.KeylessRecords, config);
        }
        TimestampRange range = TimestampRange.Of(config, clock);
        return range.Allows(batch, content) ? null : InvalidRecords.OutsideOf(range, batch, records);
    }

    private string MessageFor(RecordBatchError error) => error == RecordBatchError.DecompressionTooLarge
        ? $"The batch's records decompress to more than {decompressedBytesMax} bytes. Send smaller batches or raise Broker:DecompressedBatchBytesMax."
        : RecordFormatException.Describe(error);

    private static BrokerErrorCode CodeOf(RecordBatchError error) => error switch
    {
        RecordBatchError.Truncated or RecordBatchError.OverLong or RecordBatchError.BadLength or RecordBatchError.WrongMagic
            or RecordBatchError.CorruptCrc => BrokerErrorCode.CorruptBatch,

        // The checksum shows that the batch arrived as it was sent, so a retry cannot help. Clients retry a corrupt batch, but not an invalid one.
        RecordBatchError.MalformedRecord or RecordBatchError.CorruptCompression or RecordBatchError.BadRecordCount
            or RecordBatchError.BadOffsetDelta or RecordBatchError.BadProducer
            or RecordBatchError.ControlBatchNotAllowed => BrokerErrorCode.InvalidRecord,
        RecordBatchError.DecompressionTooLarge => BrokerErrorCode.BatchTooLarge,
        RecordBatchError.UnknownCodec => BrokerErrorCode.UnsupportedCompression,
        RecordBatchError.None => throw new ArgumentOutOfRangeException(nameof(error), error, "Not an error."),
        _ => throw new ArgumentOutOfRangeException(nameof(error), error, "Not a record batch error."),
    };
}
