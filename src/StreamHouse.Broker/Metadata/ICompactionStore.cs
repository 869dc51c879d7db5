using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>Replaces slices of the manifest by ones with fewer records. All times are milliseconds since 1970, by the store's clock.</summary>
public interface ICompactionStore
{
    /// <summary>Measures the compacted part of a partition, and the part after it that may be compacted now.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="stableOffset">The cleanable part ends here at the latest.</param>
    /// <param name="lagMs">It also ends at the first slice that is younger than this.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>Null if the partition does not exist.</returns>
    Task<CompactionState?> ReadCompactionStateAsync(TopicPartition partition, long stableOffset, long lagMs, CancellationToken ct);

    /// <summary>A partition's slices that end above <paramref name="fromOffset"/>, in offset order.</summary>
    Task<IReadOnlyList<CompactionSlice>> ListCompactionSlicesAsync(TopicPartition partition, long fromOffset, int limit, CancellationToken ct);

    /// <summary>
    /// Replaces exactly the rows that compaction has read, and moves the compacted offset forward, all or nothing. Requires the partition's lease.
    /// Marks objects that become unreferenced as pending_delete. A caller that gets no response reads the state again.
    /// </summary>
    Task<CompactionOutcome> CommitCompactionAsync(CompactionCommit commit, CancellationToken ct);
}

/// <summary>The progress of a partition's compaction.</summary>
/// <param name="NowMs">The store's clock.</param>
/// <param name="LogStartOffset">The first readable offset.</param>
/// <param name="CompactedOffset">Below it, each key has at most one record. It is at least the log start.</param>
/// <param name="CleanableEnd">The end of the dirty records that may be compacted now. It is at least the compacted offset.</param>
/// <param name="EndOffset">The offset after the last committed one.</param>
public sealed record CompactionState(long NowMs, long LogStartOffset, long CompactedOffset, long CleanableEnd, long EndOffset)
{
    /// <summary>Length of the slices below the compacted offset.</summary>
    public long CleanBytes { get; init; }

    /// <summary>Length of the slices with cleanable records.</summary>
    public long DirtyBytes { get; init; }

    /// <summary>The smallest time of the cleanable slices. A slice's time is its largest timestamp, or its commit time if that is unusable.</summary>
    public long? DirtyWrittenAtMs { get; init; }

    /// <summary>The earliest commit of the cleanable slices.</summary>
    public long? DirtyCommittedAtMs { get; init; }

    /// <summary>The time of the first slice that is too young. Null if there is none.</summary>
    public long? YoungWrittenAtMs { get; init; }

    /// <summary>The smallest <see cref="CompactionSlice.TombstonesSinceMs"/> below the compacted offset.</summary>
    public long? TombstonesSinceMs { get; init; }
}

/// <summary>A slice with the details that compaction needs.</summary>
/// <param name="Row">The slice.</param>
/// <param name="HasProducerState">See <see cref="SmallSlice.HasProducerState"/>.</param>
/// <param name="TombstonesSinceMs">When its oldest tombstone was first compacted. Null if it has none that waits for removal.</param>
public readonly record struct CompactionSlice(SegmentRow Row, bool HasProducerState, long? TombstonesSinceMs);

/// <summary>One step of a partition's compaction.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Holder">The committing incarnation.</param>
/// <param name="Epoch">The epoch of its lease.</param>
/// <param name="CompactedOffset">The new compacted offset. The store ignores a value below the stored one.</param>
/// <param name="Stored">The new object. Null if only the offset moves.</param>
public sealed record CompactionCommit(TopicPartition Partition, Guid Holder, long Epoch, long CompactedOffset, CompactedObject? Stored);

/// <summary>An object with one compacted slice.</summary>
/// <param name="ObjectId">The object's id.</param>
/// <param name="Key">The object's key.</param>
/// <param name="Bytes">The object's size.</param>
/// <param name="Slice">The slice, which covers the offsets of all replaced rows.</param>
/// <param name="TombstonesSinceMs">See <see cref="CompactionSlice.TombstonesSinceMs"/>.</param>
public sealed record CompactedObject(Guid ObjectId, string Key, long Bytes, MergedSlice Slice, long? TombstonesSinceMs);

/// <summary>The outcome of a <see cref="CompactionCommit"/>.</summary>
public enum CompactionOutcome
{
    /// <summary>The manifest has the new slice.</summary>
    Committed,

    /// <summary>One of the rows is gone, or the collector has claimed the new object. Nothing has changed.</summary>
    Outdated,

    /// <summary>The lease has another epoch or holder. Nothing has changed.</summary>
    Fenced,
}
