using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Partitions;

/// <summary>A manifest row with the data of its object.</summary>
/// <param name="ObjectBytes">Size of the whole object. Readers find its footer and table from the end.</param>
/// <param name="CommittedAt">When the slice's newest records were committed, by the metadata store's clock.</param>
public sealed record SegmentRow(
    TopicPartition Partition, long BaseOffset, long EndOffset, long Epoch, Guid ObjectId, string Key, long ObjectBytes, long Position, long Length,
    long MaxTimestamp, long Records, DateTimeOffset CommittedAt)
{
    /// <summary>How the records are compressed; null if unknown, as for slices of older versions.</summary>
    public SliceCompression? Compression { get; init; }

    /// <summary>
    /// Whether an API server stored the slice before it had offsets. Its batches then count from 0, and readers fill in offsets and epoch from this
    /// row. The producer state is in the metadata instead of the object.
    /// </summary>
    public bool ByReference { get; init; }
}
