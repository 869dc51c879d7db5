namespace StreamHouse.Records.Json;

/// <summary>A record of a produce request. Its memory may be part of the request body.</summary>
/// <param name="Partition">The requested partition, or null.</param>
/// <param name="Key">The key, or null.</param>
/// <param name="Value">The value, or null.</param>
/// <param name="TimestampMs">The requested timestamp in milliseconds since 1970, or null.</param>
/// <param name="Headers">The headers, in order.</param>
internal readonly record struct IncomingRecord(
    int? Partition, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value, long? TimestampMs, RecordHeader[] Headers)
{
    /// <summary>Where an exported record came from, or null. That is no request for a partition.</summary>
    public (int Partition, long Offset)? Source { get; init; }

    /// <summary>The number of its line, from 1. It is 0 in a document.</summary>
    public long Line { get; init; }

    /// <summary>
    /// Returns the partition, or null if the producer chooses. An exported key goes where new records of that key go. Exported records without a key
    /// stay together, so they keep their order.
    /// </summary>
    public int? PartitionAmong(int? partitions, bool keepsSource) =>
        Partition ?? (keepsSource ? Source?.Partition : Key is null ? Source?.Partition % partitions : null);
}
