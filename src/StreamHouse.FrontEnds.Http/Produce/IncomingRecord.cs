using StreamHouse.Records;

namespace StreamHouse.FrontEnds.Http.Produce;

/// <summary>A record of a produce request. Its memory may be part of the request body.</summary>
/// <param name="Partition">The requested partition, or null.</param>
/// <param name="Key">The key, or null.</param>
/// <param name="Value">The value, or null.</param>
/// <param name="TimestampMs">The requested timestamp in milliseconds since 1970, or null.</param>
/// <param name="Headers">The headers, in order.</param>
internal readonly record struct IncomingRecord(
    int? Partition, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value, long? TimestampMs, RecordHeader[] Headers);
