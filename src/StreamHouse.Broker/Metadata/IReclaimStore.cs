using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Metadata;

/// <summary>Finds objects with dead bytes, and moves their live slices to new objects.</summary>
public interface IReclaimStore
{
    /// <summary>Lists a page of the objects that have slices, in the store's order of ids.</summary>
    /// <param name="after">The last object of the previous page. <see cref="Guid.Empty"/> for the first page.</param>
    Task<IReadOnlyList<ObjectUse>> ListObjectUsesAsync(Guid after, int limit, CancellationToken ct);

    /// <summary>The slices of an object that pruning will keep, in the order of their positions.</summary>
    Task<IReadOnlyList<LiveSlice>> ListLiveSlicesAsync(Guid objectId, CancellationToken ct);

    /// <summary>Sums up <see cref="ObjectUse.DeadBytes"/>. It reads the whole manifest.</summary>
    Task<DeadTotals> MeasureDeadBytesAsync(CancellationToken ct);

    /// <summary>The size of the objects that wait for deletion.</summary>
    Task<long> MeasureHeldBytesAsync(CancellationToken ct);

    /// <summary>
    /// Points all given rows to a new object, or none. Marks objects that become unreferenced as pending_delete. It needs no lease, because each row
    /// keeps its offsets.
    /// </summary>
    /// <returns>False if one of the rows is gone, or the collector has claimed the new object.</returns>
    Task<bool> CommitMoveAsync(MoveCommit move, CancellationToken ct);

    /// <summary>Removes the last row of each pruned topic that was deleted more than <paramref name="age"/> ago. Returns their number.</summary>
    Task<int> ForgetDeletedTopicsAsync(TimeSpan age, CancellationToken ct);
}

/// <summary>How much of an object is still needed.</summary>
/// <param name="DeadBytes">An estimate. The manifest knows neither the size of the object's trailer, nor that of single records.</param>
/// <param name="Slices">The number of its live slices.</param>
/// <param name="TrimmedOffsets">The offsets of those slices that are below their log starts.</param>
/// <param name="AgeMs">The time since its commit. It is 0 while other leaders may still commit slices of it.</param>
public sealed record ObjectUse(Guid ObjectId, string Key, long Bytes, long DeadBytes, long Slices, long TrimmedOffsets, long AgeMs);

/// <summary>The bytes of deleted records that the manifest still lists.</summary>
/// <param name="SharedBytes">Those in objects with live slices. Only a move or a merge frees them.</param>
/// <param name="UnprunedBytes">The objects without a live slice. They only wait for their deletion, so they count as held.</param>
public sealed record DeadTotals(long SharedBytes, long UnprunedBytes);

/// <summary>A slice with what its copy needs to know.</summary>
/// <param name="AgentGroup">That of its topic. Empty for the default group.</param>
/// <param name="LogStartOffset">The copy needs no batch below this offset. It is at most the log start.</param>
public sealed record LiveSlice(SegmentRow Row, string TopicName, string AgentGroup, long LogStartOffset);

/// <summary>The commit of an object with moved slices. Each replaces one row.</summary>
public sealed record MoveCommit(Guid ObjectId, string Key, long Bytes, IReadOnlyList<MovedSlice> Slices);

/// <summary>A slice in its new object.</summary>
/// <param name="From">The object that it was read from.</param>
public sealed record MovedSlice(SliceCommit Slice, Guid From);
