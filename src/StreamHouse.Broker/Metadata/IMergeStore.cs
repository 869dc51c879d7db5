using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>Replaces small slices of the manifest by larger ones with the same records.</summary>
public interface IMergeStore
{
    /// <summary>A partition's small slices that are below the last level and end above the log start, in offset order.</summary>
    /// <param name="fromOffset">Slices that begin below this offset are left out.</param>
    /// <param name="largeBytes">Slices of this length or more are left out.</param>
    Task<IReadOnlyList<SmallSlice>> ListSmallSlicesAsync(TopicPartition partition, long fromOffset, long largeBytes, int limit, CancellationToken ct);

    /// <summary>
    /// The first slices of several partitions that begin at or above an offset and end above the log start, of any size and level, in any order.
    /// </summary>
    /// <param name="limit">The most slices of each partition.</param>
    Task<IReadOnlyList<SmallSlice>> ListSlicesFromAsync(IReadOnlyList<PageStart> starts, int limit, CancellationToken ct);

    /// <summary>
    /// Replaces exactly the rows that a merge has read, or nothing. Marks objects that become unreferenced as pending_delete. It needs no lease,
    /// because no record changes. A caller that gets no response lists the slices again.
    /// </summary>
    /// <returns>False if one of the rows is gone, or the collector has claimed the new object.</returns>
    Task<bool> CommitMergeAsync(MergeCommit merge, CancellationToken ct);
}

/// <summary>How often the records of a slice were merged.</summary>
public enum MergeLevel
{
    /// <summary>The slice is as it was uploaded.</summary>
    Uploaded = 0,

    /// <summary>The slice replaces uploaded slices.</summary>
    First = 1,

    /// <summary>The slice replaces slices of the first level. Compacted slices have this level too. It is not merged again.</summary>
    Last = 2,
}

/// <summary>A candidate for merging.</summary>
/// <param name="Row">The slice.</param>
/// <param name="Level">Its level.</param>
/// <param name="HasProducerState">Whether a new leader would load producer state from it. Once false, it stays false.</param>
public readonly record struct SmallSlice(SegmentRow Row, MergeLevel Level, bool HasProducerState);

/// <summary>The commit of a merged object.</summary>
/// <param name="ObjectId">The object's id.</param>
/// <param name="Key">The object's key.</param>
/// <param name="Bytes">The object's size.</param>
/// <param name="Level">The level of its slices. The replaced rows are one level below.</param>
/// <param name="Slices">Its slices.</param>
public sealed record MergeCommit(Guid ObjectId, string Key, long Bytes, MergeLevel Level, IReadOnlyList<MergedSlice> Slices);

/// <summary>A new slice with the consecutive rows that it replaces.</summary>
public sealed record MergedSlice(SliceCommit Slice, IReadOnlyList<SegmentRow> Replaced);
