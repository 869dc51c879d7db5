namespace StreamHouse.Broker.Partitions;

/// <summary>
/// Where an API server has stored consecutive batches of one partition. The leader gets this and their headers. See docs/internals/decisions/0013.
/// </summary>
/// <param name="ObjectId">The shared object. See <see cref="Segments.SegmentKeys.Shared"/>.</param>
/// <param name="ObjectBytes">The size of the object.</param>
/// <param name="Position">The position of the first batch in the object.</param>
/// <param name="UncompressedBytes">The size that the batches have without compression.</param>
public sealed record SliceReference(Guid ObjectId, long ObjectBytes, long Position, long UncompressedBytes)
{
    /// <summary>The size of the fields.</summary>
    internal const int Bytes = 16 + (4 * sizeof(long));

    /// <summary>Most batches in one slice.</summary>
    internal const int BatchesMax = 4096;

    // Other leaders may have committed the object long ago. Its tombstone then goes an hour after its deletion, and no longer refuses a commit.
    private static readonly TimeSpan CommitAgeMax = TimeSpan.FromMinutes(30);

    private static readonly TimeSpan ArrivalAgeMax = TimeSpan.FromMinutes(10);

    /// <summary>When the upload began, by the API server's clock, in ms since 1970. 0 if that server has an older version.</summary>
    public long StoredAtMs { get; init; }

    /// <summary>Whether a leader may take the reference. Not after a long pause of the API server, and not if their clocks differ that much.</summary>
    internal bool IsFresh(DateTimeOffset now) => StoredAtMs == 0 || Math.Abs(AgeMs(now)) < ArrivalAgeMax.TotalMilliseconds;

    /// <summary>Whether the object is so old that it may be deleted without a tombstone. Then nobody may commit it.</summary>
    internal bool MayBeForgotten(DateTimeOffset now) => StoredAtMs != 0 && AgeMs(now) > CommitAgeMax.TotalMilliseconds;

    private double AgeMs(DateTimeOffset now) => (double)now.ToUnixTimeMilliseconds() - StoredAtMs;
}
