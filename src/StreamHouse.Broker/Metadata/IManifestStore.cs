using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Metadata;

/// <summary>The manifest maps offsets to slices of objects, and lists the objects that may be deleted.</summary>
public interface IManifestStore
{
    /// <summary>
    /// Commits an object's slices in one transaction. Each slice must match its lease's epoch, holder and end offset. Repeating the same commit is
    /// safe
    /// and returns the same outcomes, so callers repeat it if the outcome is unknown.
    /// </summary>
    /// <returns>One outcome per slice, in the same order.</returns>
    /// <exception cref="ObjectTombstonedException">The collector has claimed the object: upload it again with a new id.</exception>
    /// <exception cref="MetadataUnavailableException">The outcome is unknown: repeat the same commit.</exception>
    Task<IReadOnlyList<SliceOutcome>> CommitAsync(ObjectCommit commit, CancellationToken ct);

    /// <summary>A partition's slices that end above <paramref name="fromOffset"/>, in offset order.</summary>
    Task<IReadOnlyList<SegmentRow>> ListSegmentsAsync(TopicPartition partition, long fromOffset, int limit, CancellationToken ct);

    /// <summary>Lists up to <paramref name="limit"/> slices for each of several partitions, from the one that has its offset. In any order.</summary>
    Task<IReadOnlyList<SegmentRow>> ListSegmentPagesAsync(IReadOnlyList<PageStart> starts, int limit, CancellationToken ct);

    /// <summary>The total size of each partition's slices. Excludes deleted topics and partitions without slices.</summary>
    Task<IReadOnlyDictionary<TopicPartition, long>> ReadSliceBytesAsync(CancellationToken ct);

    /// <summary>The slices that store the producer state of each given partition, in the same order. Null for partitions without slices.</summary>
    Task<IReadOnlyList<ProducerStateSlices?>> FindProducerStatesAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct);

    /// <summary>The encoded producer snapshots of slices that were appended by reference, in the same order. Null for a slice that is gone.</summary>
    Task<IReadOnlyList<byte[]?>> ReadSnapshotsAsync(IReadOnlyCollection<SegmentRow> slices, CancellationToken ct);

    /// <summary>
    /// The aborted transactions that have their markers in the manifest, and that overlap the offsets from <paramref name="fromOffset"/> to below
    /// <paramref name="toOffset"/>. Pruning removes those that end below the log start.
    /// </summary>
    Task<IReadOnlyList<AbortedTransaction>> ListAbortedAsync(TopicPartition partition, long fromOffset, long toOffset, CancellationToken ct);

    /// <summary>
    /// Returns an offset such that all transactions that begin below it have their markers in the manifest. 0 if there is no such partition.
    /// </summary>
    Task<long> ReadStableOffsetAsync(TopicPartition partition, CancellationToken ct);

    /// <summary>A partition's leader epochs with their start offsets, oldest first.</summary>
    Task<IReadOnlyList<LeaderEpochRow>> ListLeaderEpochsAsync(TopicPartition partition, CancellationToken ct);

    /// <summary>
    /// Moves a partition's log start forward, at most to the committed end. Requires the partition's lease.
    /// </summary>
    /// <returns>The current log start, or null if fenced.</returns>
    Task<long?> AdvanceLogStartAsync(TopicPartition partition, Guid holder, long epoch, long logStart, CancellationToken ct);

    /// <summary>
    /// Removes up to <paramref name="limit"/> manifest rows that are entirely below their partition's log start or belong to a deleted topic. Each
    /// live partition keeps its newest row, and the rows that complete its producer state. Marks objects that become unreferenced as pending_delete.
    /// When a deleted topic has no rows left, also removes its lease rows, epochs and group offsets. A shared object stays live for a minute after
    /// its first commit, because other leaders may still commit slices of it.
    /// </summary>
    /// <returns>The number of removed rows.</returns>
    Task<int> PruneAsync(int limit, CancellationToken ct);

    /// <summary>Returns those of the given ids whose objects have slices or are pending_delete.</summary>
    Task<IReadOnlySet<Guid>> FilterKnownAsync(IReadOnlyCollection<Guid> objectIds, CancellationToken ct);

    /// <summary>The state of each given partition, in the same order.</summary>
    Task<IReadOnlyList<PartitionKnowledge>> ReadKnowledgeAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct);

    /// <summary>Number of objects waiting for deletion.</summary>
    Task<long> CountPendingDeletesAsync(CancellationToken ct);

    /// <summary>Whether any object is in use.</summary>
    Task<bool> HasObjectsAsync(CancellationToken ct);

    /// <summary>Counts the objects in use and adds up their sizes.</summary>
    Task<ObjectTotals> MeasureObjectsAsync(CancellationToken ct);

    /// <summary>Claims an unreferenced object for deletion with a pending_delete row.</summary>
    /// <returns>False if the object has slices, because a commit came first.</returns>
    Task<bool> TombstoneAsync(Guid objectId, string key, long bytes, CancellationToken ct);

    /// <summary>Does the same for objects that their writer will never commit, in one transaction.</summary>
    Task DiscardAsync(IReadOnlyList<PendingObject> unused, CancellationToken ct);

    /// <summary>
    /// Objects that have been pending_delete for longer than <paramref name="age"/> and are not yet deleted. Uses the store's clock, so that a
    /// process
    /// with a wrong clock does not delete too early.
    /// </summary>
    Task<IReadOnlyList<PendingObject>> ListPendingDeletesAsync(TimeSpan age, int limit, CancellationToken ct);

    /// <summary>Records that pending objects were deleted from the object store. Their tombstones stay.</summary>
    Task MarkDeletedAsync(IReadOnlyCollection<Guid> objectIds, CancellationToken ct);

    /// <summary>
    /// Removes tombstones of objects that were deleted more than <paramref name="age"/> ago, by the store's clock. That of a committed object stays
    /// for an hour at most.
    /// </summary>
    Task<int> ForgetTombstonesAsync(TimeSpan age, CancellationToken ct);
}

/// <summary>The objects in use.</summary>
/// <param name="Objects">Number of objects.</param>
/// <param name="Bytes">Their size together.</param>
public readonly record struct ObjectTotals(long Objects, long Bytes);

/// <summary>The commit of one uploaded object.</summary>
/// <param name="ObjectId">The object's id, new for each upload.</param>
/// <param name="Key">The object's key.</param>
/// <param name="Bytes">The object's size in bytes.</param>
/// <param name="Holder">The committing incarnation.</param>
/// <param name="Slices">Its slices.</param>
public sealed record ObjectCommit(Guid ObjectId, string Key, long Bytes, Guid Holder, IReadOnlyList<SliceCommit> Slices)
{
    /// <summary>Whether an API server stored the object. Other commits, also of other processes, may then add further slices of it.</summary>
    public bool IsShared => Slices is [{ ByReference: true }, ..];

    /// <summary>The commit's time in ms since 1970, if the store's clock is over a minute behind it. Records without a usable timestamp expire by it.</summary>
    public long? StampMs { get; init; }
}

/// <summary>One slice of an <see cref="ObjectCommit"/>.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Epoch">The lease epoch it is committed under.</param>
/// <param name="BaseOffset">First offset.</param>
/// <param name="EndOffset">Offset after the last.</param>
/// <param name="Position">Byte position in the object.</param>
/// <param name="Length">Length in bytes.</param>
/// <param name="MaxTimestamp">Largest record timestamp, ms since 1970.</param>
/// <param name="Records">Number of records.</param>
/// <param name="BatchEpochs">The leader epochs of the slice's batches with their start offsets, ascending. New ones are stored.</param>
public sealed record SliceCommit(
    TopicPartition Partition, long Epoch, long BaseOffset, long EndOffset, long Position, long Length, long MaxTimestamp, long Records,
    IReadOnlyList<LeaderEpochRow> BatchEpochs)
{
    /// <summary>How the records are compressed; null if unknown.</summary>
    public SliceCompression? Compression { get; init; }

    /// <summary>
    /// Base offsets of the older slices that complete the producer state of this one, oldest first. Pruning keeps them. Null if the slice adds to the
    /// state of the slice before it, and to all that this one needs.
    /// </summary>
    public IReadOnlyList<long>? StateSlices { get; init; } = [];

    /// <summary>The encoded producer snapshot of a slice that is appended by reference. Null for other slices, whose objects contain it.</summary>
    public byte[]? Producers { get; init; }

    /// <summary>Null if no transaction begins or ends in the slice.</summary>
    public SliceTransactions? Transactions { get; init; }

    /// <summary>See <see cref="SegmentRow.ByReference"/>.</summary>
    public bool ByReference => Producers is not null;
}

/// <summary>The outcome of committing a slice.</summary>
public enum SliceOutcome
{
    /// <summary>The slice is in the manifest.</summary>
    Committed,

    /// <summary>The lease has another epoch, holder or end offset. Do not retry.</summary>
    Fenced,
}

/// <summary>The slices that store a partition's producer state.</summary>
/// <param name="Newest">The partition's newest slice.</param>
/// <param name="Older">
/// The older slices that complete its state, newest first; null for one that is missing in the manifest. The whole list is null after an upgrade from
/// a version that kept no list: then each slice may add to the state of the one before it.
/// </param>
public sealed record ProducerStateSlices(SegmentRow Newest, IReadOnlyList<SegmentRow?>? Older)
{
    /// <summary>In a branch, the batches below this offset were written to the original.</summary>
    public long OwnFrom { get; init; }

    /// <summary>Whether the partition still waits for the markers of a cut.</summary>
    public bool IsCut { get; init; }
}

/// <summary>A partition's state in the metadata.</summary>
/// <param name="Presence">Whether it exists. The other values are set only for <see cref="PartitionPresence.Live"/>.</param>
/// <param name="Durability">Its topic's durability.</param>
/// <param name="Epoch">Its lease's epoch.</param>
/// <param name="EndOffset">The offset after the last committed one.</param>
public readonly record struct PartitionKnowledge(PartitionPresence Presence, Durability Durability, long Epoch, long EndOffset)
{
    /// <summary>The records below this offset are deleted. 0 if the leader of the metadata has an older version.</summary>
    public long LogStartOffset { get; init; }
}

/// <summary>Whether a partition exists.</summary>
public enum PartitionPresence
{
    /// <summary>The metadata has no record of the partition.</summary>
    Unknown,

    /// <summary>Its topic is deleted.</summary>
    Deleted,

    /// <summary>The partition exists.</summary>
    Live,
}

/// <summary>A leader epoch with its first offset.</summary>
public readonly record struct LeaderEpochRow(long Epoch, long StartOffset);

/// <summary>An object waiting for deletion.</summary>
public readonly record struct PendingObject(Guid ObjectId, string Key, long Bytes);

/// <summary>The collector has claimed this object id.</summary>
public sealed class ObjectTombstonedException(Guid objectId) : IOException($"Object {objectId:D} was claimed by the collector before its commit.")
{
    /// <summary>The id.</summary>
    public Guid ObjectId { get; } = objectId;
}

/// <summary>Where a list of a partition's slices begins.</summary>
public readonly record struct PageStart(TopicPartition Partition, long Offset);
