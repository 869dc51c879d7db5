using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Partitions;

/// <summary>What to read from one partition.</summary>
/// <param name="Partition">The partition to read.</param>
/// <param name="Offset">The first offset to read.</param>
/// <param name="BytesMax">Byte limit for this partition. The first batch of an answer is returned even if it is larger.</param>
/// <param name="LeaderEpoch">The leader epoch that the caller knows, or -1.</param>
public readonly record struct FetchPartition(TopicPartition Partition, long Offset, int BytesMax, int LeaderEpoch = -1)
{
    /// <summary>The engine copies <see cref="FetchRequest.Isolation"/> here.</summary>
    internal IsolationLevel Isolation { get; init; }
}

/// <summary>A read of one or more partitions that may wait for data.</summary>
/// <param name="Partitions">The partitions to read, most important first.</param>
/// <param name="BytesMin">Wait until this many bytes are available. With 0 or 1 the first batch is enough.</param>
/// <param name="BytesMax">Byte limit for the whole answer. The first batch is returned even if it is larger.</param>
/// <param name="WaitMax">The longest wait. Zero answers immediately. Never negative.</param>
public sealed record FetchRequest(IReadOnlyList<FetchPartition> Partitions, int BytesMin, int BytesMax, TimeSpan WaitMax)
{
    /// <summary>The memory budget for the answer. Null for no limit.</summary>
    public IFetchBudget? Budget { get; init; }

    /// <summary>Whether the read is part of a fetch that waits, as Kafka consumers do. Then a read that does not wait may miss new records.</summary>
    public bool IsPolled { get => field || Consistency == ReadConsistency.Eventual; init; }

    /// <summary>Whether the reader wants only the records of committed transactions.</summary>
    public IsolationLevel Isolation { get; init; }

    /// <summary>How fresh the answer must be.</summary>
    public ReadConsistency Consistency { get; init; }

    /// <summary>
    /// Whether to read partitions that other servers lead, too. Their newest records may come a moment later than from the leader. Linearizable reads
    /// ignore this.
    /// </summary>
    public bool ReadsAsFollower { get => field || Consistency == ReadConsistency.Eventual; init; }

    /// <summary>The client, if it can follow <see cref="PartitionFetch.ColdServer"/>. Otherwise null.</summary>
    public ColdReader? ColdReader { get; init; }

    /// <summary>Whether the caller also sends <see cref="PartitionFetch.Pinned"/>.</summary>
    public bool TakesPinned { get; init; }

    /// <summary>Answers that are already known, by index in <see cref="Partitions"/>. Null if there are none.</summary>
    internal IReadOnlyList<PartitionFetch?>? Refused { get; init; }
}

/// <summary>
/// Limits the memory held by all fetch answers together. Whole buffers count, each of them once, even if an answer uses a small part or several
/// answers share one. A read reserves bytes before it begins and stops when it holds that many, so concurrent reads stay within the limit. Each read
/// may exceed it by the buffers of one batch, or by the two ends of a range in an object. All reads of a broker use the same budget, or none.
/// </summary>
public interface IFetchBudget
{
    /// <summary>Reserves bytes for a read.</summary>
    /// <param name="bytesMax">The most bytes the read may return. Its first batch may be larger.</param>
    /// <param name="wait">How long the reader waits for data or for memory.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <returns>
    /// The reserved bytes, for records and the buffers that contain them: more or fewer than requested. Zero if no memory became free in time; then
    /// the read must return no records.
    /// </returns>
    ValueTask<int> ReserveAsync(int bytesMax, TimeSpan wait, CancellationToken ct);

    /// <summary>Returns bytes to the budget.</summary>
    /// <param name="bytes">The number of bytes. Negative if a read holds more than it reserved.</param>
    void Release(long bytes);
}

/// <summary>Answer to a <see cref="FetchRequest"/>. Dispose it after the bytes are sent, to return the buffers.</summary>
/// <param name="partitions">One per requested partition, in the request's order.</param>
public sealed class FetchResult(IReadOnlyList<PartitionFetch> partitions) : IDisposable
{
    private IFetchBudget? _budget;

    /// <summary>One per requested partition, in the request's order.</summary>
    public IReadOnlyList<PartitionFetch> Partitions { get; } = partitions;

    /// <summary>Makes <see cref="Dispose"/> return the answer's buffers to the budget, except those that other answers still use.</summary>
    internal void ChargeTo(IFetchBudget budget) => _budget = budget;

    /// <summary>Returns the buffers. The partitions then have no records.</summary>
    public void ReleaseBuffers()
    {
        long bytes = 0;
        for (int i = 0; i < Partitions.Count; i++)
        {
            bytes += Partitions[i].LeaveBuffers();
            Partitions[i].Release();
        }
        _budget?.Release(bytes);
        _budget = null;
    }

    /// <summary>Returns the buffers, then loads what the reader will probably ask for next. That can take as long as reading this answer.</summary>
    public void Dispose()
    {
        ReleaseBuffers();
        for (int i = 0; i < Partitions.Count; i++)
        {
            Partitions[i].PrepareNext();
        }
    }
}

/// <summary>Loads the records that the reader of an answer will probably ask for next.</summary>
internal interface INextRead
{
    /// <summary>Begins to load them.</summary>
    void Begin();
}

/// <summary>What was read from one partition.</summary>
public sealed class PartitionFetch
{
    private List<BufferSlice>? _slices;
    private List<PinnedPiece>? _pinned;

    /// <summary>The partition.</summary>
    public required TopicPartition Partition { get; init; }

    /// <summary>None, or the reason why nothing was read.</summary>
    public BrokerErrorCode Error { get; init; }

    /// <summary>Describes the error, for people.</summary>
    public string? Message { get; init; }

    /// <summary>The address of the server that the reader should ask instead, because the records are old. The answer then has none.</summary>
    public string? ColdServer { get; internal set; }

    /// <summary>Whether the error comes from a cold server that leaves. The reader should return to the leader.</summary>
    public bool IsSentBack { get; init; }

    /// <summary>Whether the error may pass while the fetch waits. Clients repeat a refused fetch at once, and would do so for the whole outage.</summary>
    internal bool MayPass { get; init; }

    /// <summary>Readers see offsets below this one. -1 if an error hides it.</summary>
    public long HighWatermark { get; set; } = -1;

    /// <summary>Readers of committed records (<c>read_committed</c>) see offsets below this one.</summary>
    public long LastStableOffset { get; set; } = -1;

    /// <summary>
    /// The aborted transactions that overlap <see cref="Slices"/>, by first offset. Empty unless the fetch has <see cref="IsolationLevel.ReadCommitted"/>.
    /// </summary>
    public IReadOnlyList<AbortedTransaction> Aborted { get; set; } = [];

    /// <summary>The read returns no records from this offset on.</summary>
    internal long ReadEnd { get; init; } = long.MaxValue;

    /// <summary>The records from this offset on were in memory when the read began.</summary>
    internal long TailStart { get; set; } = long.MaxValue;

    /// <summary>The next offset to assign. At or above <see cref="HighWatermark"/>.</summary>
    public long LogEndOffset { get; set; } = -1;

    /// <summary>The first readable offset.</summary>
    public long LogStartOffset { get; init; } = -1;

    /// <summary>The leader's epoch.</summary>
    public long LeaderEpoch { get; init; } = -1;

    /// <summary>
    /// Whole record batches, one after the other. A slice may begin or end inside a batch. The first batch may begin below the requested offset.
    /// </summary>
    public IReadOnlyList<BufferSlice> Slices => _slices ?? (IReadOnlyList<BufferSlice>)[];

    /// <summary>
    /// Whole batches in the page cache, which belong between <see cref="Slices"/>. None is transactional. Empty without <see cref="FetchRequest.TakesPinned"/>.
    /// </summary>
    public IReadOnlyList<PinnedPiece> Pinned => _pinned ?? (IReadOnlyList<PinnedPiece>)[];

    /// <summary>Bytes in <see cref="Pinned"/>.</summary>
    public int PinnedBytes { get; private set; }

    /// <summary>Bytes in <see cref="Slices"/> and <see cref="Pinned"/>.</summary>
    public int Bytes { get; private set; }

    /// <summary>Records in <see cref="Slices"/> at or after the requested offset.</summary>
    internal long Records { get; private set; }

    /// <summary>Whether more records are visible than the limits of the fetch allowed to return.</summary>
    internal bool HasMore { get; set; }

    /// <summary>Where the records in <see cref="Slices"/> came from.</summary>
    internal ReadSource Source { get; set; }

    /// <summary>Whether the requested offset is only in objects, so that reading it may take long.</summary>
    public bool IsBelowTail => Source == ReadSource.Segment;

    /// <summary>Whether the response will probably lack the partitions that are stored next to this one.</summary>
    internal bool IsScattered { get; set; }

    /// <summary>Whether the response may have pinned batches.</summary>
    internal bool TakesPinned { get; set; }

    /// <summary>What to load when the answer has been sent. Null if there is nothing.</summary>
    internal INextRead? Next { get; set; }

    /// <summary>Counts the buffers of <see cref="Slices"/>. Null without a budget.</summary>
    internal FetchHold? Hold { get; init; }

    /// <summary>Adds to <see cref="Records"/>.</summary>
    internal void Count(long records) => Records += records;

    /// <summary>Replaces the end offsets by current ones. Records read from objects may lie above the ends at the start of the read.</summary>
    internal void RefreshEnds(PartitionStatus now) =>
        (HighWatermark, LastStableOffset, LogEndOffset) = (now.HighWatermark, now.LastStableOffset, now.LogEndOffset);

    /// <summary>Adds a slice and takes over one reference to its buffer.</summary>
    internal void Add(BufferSlice slice)
    {
        _slices ??= [];

        // Slices of the same buffer are usually adjacent.
        if (Hold is { } hold && (_slices.Count == 0 || _slices[^1].Owner != slice.Owner))
        {
            hold.Enter(slice.Owner);
        }
        _slices.Add(slice);
        Bytes += slice.Length;
    }

    /// <summary>Adds the first bytes of a range, and takes it over.</summary>
    internal void Add(PinnedRange range, int bytes)
    {
        (_pinned ??= []).Add(new PinnedPiece(Slices.Count, range, bytes));
        Hold?.Enter(bytes);
        (Bytes, PinnedBytes) = (Bytes + bytes, PinnedBytes + bytes);
    }

    /// <summary>Lengthens the last slice, if this one follows it in the same buffer. It then needs no reference of its own.</summary>
    internal bool TryExtend(BufferSlice slice)
    {
        if (_slices is not [.., var last] || last.Owner != slice.Owner || last.Offset + last.Length != slice.Offset
            || _pinned?[^1].Index == _slices.Count)
        {
            return false;
        }
        _slices[^1] = new BufferSlice(last.Owner, last.Offset, last.Length + slice.Length);
        Bytes += slice.Length;
        return true;
    }

    /// <summary>Stops counting the buffers. Call it before <see cref="Release"/>.</summary>
    /// <returns>The bytes of the buffers that no other answer uses.</returns>
    internal long LeaveBuffers()
    {
        long bytes = Hold is null ? 0 : PinnedBytes;
        for (int i = 0; Hold is not null && i < (_slices?.Count ?? 0); i++)
        {
            if (i == 0 || _slices![i].Owner != _slices[i - 1].Owner)
            {
                bytes += _slices![i].Owner.LeaveAnswer();
            }
        }
        return bytes;
    }

    /// <summary>Loads what the reader will probably ask for next.</summary>
    internal void PrepareNext()
    {
        INextRead? next = Next;
        Next = null;
        next?.Begin();
    }

    internal void Release()
    {
        _pinned?.ForEach(static piece => piece.Range.Dispose());
        (_pinned, PinnedBytes, Bytes) = (null, 0, 0);
        if (_slices is { } slices)
        {
            _slices = null;
            foreach (BufferSlice slice in slices)
            {
                slice.Owner.Release();
            }
        }
    }
}

/// <summary>Which offset to find.</summary>
public enum OffsetQuery
{
    /// <summary>The first readable offset.</summary>
    Earliest,

    /// <summary>The high watermark: the offset that the next visible record will have.</summary>
    Latest,

    /// <summary>The first offset whose record has the given timestamp or a later one.</summary>
    ByTimestamp,

    /// <summary>The offset of the record with the largest timestamp.</summary>
    MaxTimestamp,

    /// <summary>The first readable offset that is not in objects. The high watermark if all records are in objects.</summary>
    EarliestUntiered,

    /// <summary>The last readable offset that is in objects, or -1.</summary>
    LatestTiered,

    /// <summary>The last stable offset: the end of the log for readers of committed records.</summary>
    LatestStable,
}

/// <summary>An offset and the timestamp of its record.</summary>
/// <param name="Offset">The offset, or -1 if no record matches.</param>
/// <param name="TimestampMs">The record's timestamp, or -1.</param>
/// <param name="LeaderEpoch">The epoch of that offset, or -1.</param>
public readonly record struct OffsetResult(long Offset, long TimestampMs, long LeaderEpoch);
