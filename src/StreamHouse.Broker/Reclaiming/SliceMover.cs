using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Merging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Reclaiming;

/// <summary>Copies the live slices of some objects into new ones, so that the collector can delete the old ones. Use one for each pass.</summary>
/// <param name="findings">Gets the objects that need no move, or cannot be read.</param>
/// <param name="isUrgent">Whether to work without pauses.</param>
internal sealed class SliceMover(MergeOptions options, MergeServices services, ObjectFindings findings, bool isUrgent)
{
    private const int WaitingSlicesMax = 10_000;

    /// <summary>If the store refuses more objects than this, the whole store counts as failing.</summary>
    private const int RefusedObjectsMax = 8;

    private readonly BrokerPorts _ports = services.Ports;
    private readonly MergeWriter _writer = new(services);
    private readonly ILogger _logger = services.Ports.Loggers.CreateLogger<Reclaimer>();
    private List<LiveSlice> _waiting = [];
    private long _waitingBytes;
    private int _refused;

    /// <summary>Whether an object keeps its dead bytes for a reason that may pass.</summary>
    public bool HasLeftSome { get; private set; }

    public bool HasMoved { get; private set; }

    /// <summary>Adds an object, if it really has dead bytes. Its slices move now, or in <see cref="FinishAsync"/>.</summary>
    /// <exception cref="IOException">A store failed.</exception>
    public async Task AddAsync(ObjectUse use, CancellationToken ct)
    {
        IReadOnlyList<LiveSlice> slices = await _ports.Metadata.ListLiveSlicesAsync(use.ObjectId, ct);
        bool hasDeadBytes = false;
        if (slices.Count == 0 || !await TryReadAsync(slices, async source => hasDeadBytes = await HasDeadBytesAsync(source, slices, ct), ct))
        {
            return;
        }
        if (!hasDeadBytes)
        {
            findings.NoteDense(use);
            return;
        }
        if (slices.Any(slice => SliceTrim.BytesToRead(slice) > BufferPool.RentBytesMax))
        {
            findings.NoteFailure(use.ObjectId);
            return;
        }
        _waiting.AddRange(slices);
        _waitingBytes += slices.Sum(SliceTrim.BytesToRead);

        // A full store has room only for small objects.
        if (_waiting.Count >= WaitingSlicesMax || _waitingBytes >= (isUrgent ? options.LargeSliceBytes / 16 : options.ObjectBytesMax))
        {
            await FinishAsync(ct);
        }
    }

    /// <summary>Moves the slices of all added objects.</summary>
    /// <exception cref="IOException">A store failed.</exception>
    public async Task FinishAsync(CancellationToken ct)
    {
        List<MovedObjectPlan> plans = MovedObjectPlan.Divide(_waiting, options);
        (_waiting, _waitingBytes) = ([], 0);
        foreach (MovedObjectPlan plan in plans)
        {
            long began = _ports.Clock.GetTimestamp();
            if (await StoreAsync(plan, ct) is { } move)
            {
                await CommitAsync(move, ct);
            }
            TimeSpan pause = TimeSpan.FromSeconds((double)plan.Bytes / options.BytesPerSecondMax) - _ports.Clock.GetElapsedTime(began);
            if (!isUrgent && pause > TimeSpan.Zero)
            {
                await Task.Delay(pause, _ports.Clock, ct);
            }
        }
    }

    private static async Task<bool> HasDeadBytesAsync(SourceObject source, IReadOnlyList<LiveSlice> slices, CancellationToken ct)
    {
        // A branch and its original can have rows for the same slice.
        if ((await source.GetTableAsync(ct)).Slices.Count > slices.DistinctBy(slice => slice.Row.Position).Count())
        {
            return true;
        }
        foreach (LiveSlice slice in slices.Where(slice => slice.Row.BaseOffset < slice.LogStartOffset))
        {
            if (await source.HasRecordsBelowAsync(slice.Row, slice.LogStartOffset, ct))
            {
                return true;
            }
        }
        return false;
    }

    private async Task<MoveCommit?> StoreAsync(MovedObjectPlan plan, CancellationToken ct)
    {
        SharedBuffer buffer = services.Buffers.Rent((int)plan.Bytes);
        try
        {
            List<(SliceInput Input, Guid From)> copies = [];
            int at = 0;
            foreach (LiveSlice[] slices in plan.Slices.GroupBy(slice => slice.Row.ObjectId, (_, some) => some.ToArray()))
            {
                await TryReadAsync(slices, async source => copies.AddRange(await CopyAsync(source, slices, buffer, at, ct)), ct);
                at += (int)slices.Sum(SliceTrim.BytesToRead);
            }
            if (copies.Count == 0)
            {
                return null;
            }
            SegmentObject built = _writer.Build(copies.Select(copy => copy.Input), SegmentKeys.Moved);
            await _writer.PutAsync(built, ct);
            return new MoveCommit(built.Id, built.Key, built.Bytes, [.. copies.Zip(built.Slices, (copy, s) => new MovedSlice(s.ToCommit(), copy.From))]);
        }
        finally
        {
            buffer.Release();
        }
    }

    private async Task<List<(SliceInput, Guid)>> CopyAsync(SourceObject source, LiveSlice[] slices, SharedBuffer buffer, int at, CancellationToken ct)
    {
        List<BufferSlice> batches = [];
        foreach (LiveSlice slice in slices)
        {
            BufferSlice memory = new(buffer, at, (int)SliceTrim.BytesToRead(slice));
            if (!SliceTrim.IsExpired(slice))
            {
                await source.ReadBatchesAsync(slice.Row, slices[^1].Row.Position + slices[^1].Row.Length, memory.Memory, ct);
            }
            batches.Add(SliceTrim.Apply(slice, memory));
            at += memory.Length;
        }
        List<(SliceInput, Guid)> copies = [];
        foreach ((LiveSlice slice, BufferSlice kept) in slices.Zip(batches))
        {
            SegmentRow row = slice.Row;
            if ((row.ByReference ? await ReadStoredProducersAsync(row, ct) : await source.ReadProducersAsync(row, ct)) is { } producers)
            {
                SliceInput input = new()
                {
                    Partition = row.Partition, TopicName = slice.TopicName, Epoch = row.Epoch, BaseOffset = row.BaseOffset, EndOffset = row.EndOffset,
                    LogStartOffset = slice.LogStartOffset, Batches = [kept], Producers = producers,
                };
                copies.Add((input, row.ObjectId));
            }
        }
        return copies;
    }

    // Returns null if the row is gone.
    private async Task<ProducerSnapshot?> ReadStoredProducersAsync(SegmentRow row, CancellationToken ct) =>
        (await _ports.Metadata.ReadSnapshotsAsync([row], ct))[0] is not { } bytes ? null
        : ProducerSnapshot.TryDecode(bytes) ?? throw new SegmentFormatException("Its manifest row has a malformed producer snapshot.");

    private async Task CommitAsync(MoveCommit move, CancellationToken ct)
    {
        bool isCommitted = false;
        try
        {
            isCommitted = await _ports.Metadata.CommitMoveAsync(move, ct);
        }
        finally
        {
            // Also after a lost reply: a tombstone fails if the commit came first, and otherwise makes it fail.
            if (!isCommitted)
            {
                HasLeftSome = true;
                services.Unused.Add(move.ObjectId, move.Key, move.Bytes);
            }
        }
        HasMoved |= isCommitted;
        _ports.Metrics.SlicesMoved(move.Bytes);
    }

    private async Task<bool> TryReadAsync(IReadOnlyList<LiveSlice> slices, Func<SourceObject, Task> read, CancellationToken ct)
    {
        SegmentRow first = slices[0].Row;
        try
        {
            using SourceObject source = new(first, services);
            await read(source);
            return true;
        }
        catch (Exception e) when (e is SegmentFormatException or ObjectNotFoundException)
        {
            // An operator gets rid of a damaged object by deleting its records. That must end the warnings.
            if (slices.FirstOrDefault(slice => !SliceTrim.IsExpired(slice)) is { } readable)
            {
                await services.ReportDamageAsync(readable.Row, e, ct);
            }
        }
        catch (ObjectStoreException e) when (++_refused <= RefusedObjectsMax)
        {
            HasLeftSome = true;
            Log.Refused(_logger, first.Key, e.Message);
        }
        findings.NoteFailure(first.ObjectId);
        return false;
    }
}
