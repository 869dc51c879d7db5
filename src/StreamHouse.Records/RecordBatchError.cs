namespace StreamHouse.Records;

/// <summary>The fault found in a record batch.</summary>
public enum RecordBatchError
{
    /// <summary>No fault.</summary>
    None = 0,

    /// <summary>There are fewer bytes than the header needs or the batch length announces.</summary>
    Truncated,

    /// <summary>More bytes follow where exactly one batch is allowed.</summary>
    OverLong,

    /// <summary>The batch length is negative or smaller than a header.</summary>
    BadLength,

    /// <summary>The format version is not 2.</summary>
    WrongMagic,

    /// <summary>The CRC-32C does not match the bytes.</summary>
    CorruptCrc,

    /// <summary>The codec bits have an unknown value.</summary>
    UnknownCodec,

    /// <summary>The record count is not positive, impossible for the batch's size, or differs from the number of records.</summary>
    BadRecordCount,

    /// <summary>The offsets of a compressed batch do not count from 0, or the last offset delta does not match the record count.</summary>
    BadOffsetDelta,

    /// <summary>The batch has a producer id but no sequence.</summary>
    BadProducer,

    /// <summary>A producer sent a control batch, which only the broker may write.</summary>
    ControlBatchNotAllowed,

    /// <summary>A record is malformed: a varint, a length or a header is invalid.</summary>
    MalformedRecord,

    /// <summary>The compressed bytes cannot be decompressed.</summary>
    CorruptCompression,

    /// <summary>The records decompress to more bytes than the reader allows.</summary>
    DecompressionTooLarge,
}
