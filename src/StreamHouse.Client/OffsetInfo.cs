namespace StreamHouse.Client;

/// <summary>The result of an offset lookup in one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset; -1 if no record matches.</param>
/// <param name="TimestampMs">The record's timestamp in ms since 1970, or -1.</param>
/// <param name="LeaderEpoch">The leader epoch of the offset, or -1.</param>
public readonly record struct OffsetInfo(int Partition, long Offset, long TimestampMs, long LeaderEpoch)
{
    /// <summary>The level that the lookup has reached.</summary>
    public ReadConsistency Consistency { get; init; }
}

/// <summary>The committed offset of a consumer group in a partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The next offset to read.</param>
public sealed record GroupOffset(string Topic, int Partition, long Offset)
{
    /// <summary>Leader epoch of the last record read, or -1.</summary>
    public long LeaderEpoch { get; init; } = -1;

    /// <summary>Free text stored with the offset.</summary>
    public string Metadata { get; init; } = "";

    /// <summary>When the offset was committed, in ms since 1970; set by the server.</summary>
    public long CommittedMs { get; init; }
}

/// <summary>A slice of a partition in an object.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="BaseOffset">First offset.</param>
/// <param name="EndOffset">End offset, exclusive.</param>
/// <param name="Epoch">The lease epoch of the commit.</param>
/// <param name="ObjectKey">The key of the object.</param>
/// <param name="Position">The slice's position in the object, in bytes.</param>
/// <param name="Length">The slice's length in bytes.</param>
/// <param name="Records">Number of records.</param>
/// <param name="MaxTimestampMs">Largest timestamp, in ms since 1970.</param>
public sealed record SegmentInfo(
    int Partition, long BaseOffset, long EndOffset, long Epoch, string ObjectKey, long Position, long Length, long Records, long MaxTimestampMs)
{
    /// <summary>The length that the slice has without compression, in bytes; null if unknown, for slices of older servers.</summary>
    public long? UncompressedLength { get; init; }

    /// <summary>The codecs of the batches: <c>none</c>, <c>gzip</c>, <c>snappy</c>, <c>lz4</c>, <c>zstd</c>.</summary>
    public IReadOnlyList<string> Codecs { get; init; } = [];
}
