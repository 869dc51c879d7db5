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
    internal const int Bytes = 16 + (3 * sizeof(long));

    /// <summary>Most batches in one slice.</summary>
    internal const int BatchesMax = 4096;
}
