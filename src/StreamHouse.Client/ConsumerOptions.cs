using Google.Protobuf;
using StreamHouse.Records;

namespace StreamHouse.Client;

/// <summary>Settings of a <see cref="Consumer"/>: its group, prefetching, and missing offsets.</summary>
public sealed record ConsumerOptions
{
    /// <summary>
    /// The consumer group for <see cref="Consumer.Subscribe"/>, <see cref="Consumer.CommitAsync"/> and <see cref="ConsumerStart.Committed"/>; null
    /// for none.
    /// </summary>
    public string? Group { get; init; }

    /// <summary>Settings of the consumer as a group member.</summary>
    public GroupMemberOptions Membership { get; init; } = new();

    /// <summary>
    /// Where to continue if no offset is committed, or if retention has deleted the committed one. Default earliest.
    /// </summary>
    public OffsetReset OffsetReset { get; init; } = OffsetReset.Earliest;

    /// <summary>
    /// How fresh the start offsets (earliest, latest, by time) must be. With <see cref="ReadConsistency.Linearizable"/>,
    /// <see cref="ConsumerStart.Latest"/> skips every record acknowledged before the request, and none appended after the response. Default strong.
    /// </summary>
    public ReadConsistency StartConsistency { get; init; }

    /// <summary>Bytes of batches per message. A larger batch still comes whole, alone in its message. Default 1 MiB.</summary>
    public int FetchBytesMax { get; init; } = 1024 * 1024;

    /// <summary>
    /// Bytes to prefetch, still compressed. The message that exceeds the limit is the last one until some are consumed. The connection buffers a few
    /// MiB more. Default 16 MiB.
    /// </summary>
    public long PrefetchBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>Whether to check the CRC of every batch. Default true.</summary>
    public bool CheckCrc { get; init; } = true;

    /// <summary>The largest size of a decompressed batch in bytes. Default 64 MiB.</summary>
    public int DecompressedBytesMax { get; init; } = RecordBatchReader.DefaultDecompressedBytesMax;

    /// <summary>
    /// How often an idle server sends a heartbeat. The consumer reconnects after three intervals of silence. Default 5 s.
    /// </summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How often a consumer of all partitions looks for new ones. Default 1 minute.</summary>
    public TimeSpan MetadataAgeMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The waits before the consumer reconnects.</summary>
    public RetryOptions Retry { get; init; } = new();

    /// <summary>Reads typed values. Null uses <see cref="StreamHouseClientOptions.Serializer"/>.</summary>
    public IRecordSerializer? Serializer { get; init; }

    /// <summary>Binds a consumer of one topic to its id, so that its offsets never apply to a later topic of the same name.</summary>
    internal ByteString TopicId { get; init; } = ByteString.Empty;

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(FetchBytesMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(PrefetchBytesMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(DecompressedBytesMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(HeartbeatInterval, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(MetadataAgeMax, TimeSpan.Zero);
        Membership.Validate();
        Retry.Validate();
    }
}

/// <summary>Where to continue when the wanted offset does not exist.</summary>
public enum OffsetReset
{
    /// <summary>Continue at the first record.</summary>
    Earliest,

    /// <summary>Continue after the last record.</summary>
    Latest,

    /// <summary>Fail with <see cref="StreamHouseErrorCode.OffsetOutOfRange"/>.</summary>
    Fail,
}
