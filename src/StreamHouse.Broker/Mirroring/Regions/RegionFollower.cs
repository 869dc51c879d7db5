using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Convergence;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Mirroring.Regions;

/// <summary>A position in another region's partition. All records below it are merged.</summary>
internal sealed record RegionPosition(PositionOwner Owner, long Offset)
{
    /// <summary>The last merged record. Null if it is not known.</summary>
    public Fingerprint? Last { get; init; }
}

/// <summary>Merges one partition of another region into the local one.</summary>
/// <param name="caughtUp">Called when <see cref="HasCaughtUp"/> has become true.</param>
internal sealed class RegionFollower(
    PartitionWriter writer, LinkReport first, RegionPeer peer, int decompressedBytesMax, Action caughtUp, TimeProvider clock, FailureLatch latch)
    : Follower(writer, writer.Topic, first, clock)
{
    private volatile RegionPosition _reached = new(default, 0);
    private volatile RegionPosition? _committed;
    private volatile bool _hasCaughtUp;
    private RegionPosition? _resumed;
    private long? _firstEnd;

    public RegionPeer Peer => peer;

    /// <summary>The position. The records that it has caused may not be durable yet.</summary>
    public RegionPosition Reached => _reached;

    /// <summary>Whether it has merged nothing since <see cref="Resume"/>.</summary>
    public bool HasJustResumed => _reached == _resumed;

    /// <summary>Whether it has merged all that the other region had at some time since <see cref="Resume"/>.</summary>
    public bool HasCaughtUp => _hasCaughtUp;

    /// <summary>The last record of the local log, which may not be durable yet.</summary>
    public Fingerprint? OwnPrint => Merger.State.Last is { } last ? Fingerprint.Of(last) : null;

    /// <summary>The position that the other region has stored. Null before the first commit.</summary>
    public RegionPosition? Committed
    {
        get => _committed;
        set => _committed = value;
    }

    public override long Position => _reached.Offset;

    protected override string? Warning => peer.CommitProblem;

    private KeyMerger Merger => KeyMerger.Of(Writer)!;

    /// <summary>Sets the position. For its fetcher only.</summary>
    public void Resume(RegionPosition position)
    {
        Invariant.Check(position.Offset >= 0, "A position is never negative.", latch);
        (_hasCaughtUp, _firstEnd, _committed, _resumed, _reached) = (false, null, null, position, position);
    }

    /// <summary>Notes the present end of the other region's log. For its fetcher only.</summary>
    public void NoteEnd(long end)
    {
        if (!_hasCaughtUp && Position >= (_firstEnd ??= end))
        {
            _hasCaughtUp = true;
            caughtUp();
        }
    }

    public override Task OnOutOfRangeAsync(long logStart, long highWatermark, long receivedAt, CancellationToken ct)
    {
        Resume(new RegionPosition(_reached.Owner, logStart));
        return Task.CompletedTask;
    }

    public override async Task<bool> TakeAsync(RemoteBatches fetched, long receivedAt, CancellationToken ct)
    {
        NoteSource(fetched.HighWatermark);
        AdmissionOutcome outcome = AdmissionOutcome.Admitted;
        while (fetched.Batches is { Length: > 0 } batches)
        {
            // In a further attempt, the position skips what is merged.
            outcome = Merge(batches);
            if (outcome != AdmissionOutcome.Wait || !await AwaitSpaceAsync(receivedAt, ct))
            {
                break;
            }
        }
        NoteEnd(fetched.HighWatermark);
        NoteProgress(Position, receivedAt, outcome == AdmissionOutcome.Admitted);
        return outcome == AdmissionOutcome.Admitted;
    }

    private AdmissionOutcome Merge(BufferSlice batches)
    {
        using RecordBatchReader reader = ServerReaders.OfLogs(decompressedBytesMax);
        RecordBatchWalker walker = new(batches.Span);
        long position = Position;
        try
        {
            while (walker.Read())
            {
                RecordBatchView batch = walker.Current;
                if (batch.NextOffset <= position)
                {
                    continue;
                }
                ThrowIf(RecordBatchValidator.Validate(batch.Bytes, RecordBatchOrigin.Log), position);
                ThrowIf(reader.TryOpen(batch.Bytes, out RecordReader records), position);
                bool hasMore = !batch.IsControl;
                while (hasMore)
                {
                    AdmissionOutcome outcome = Merger.AppendMerged(ref records, ref position, out hasMore);
                    if (outcome != AdmissionOutcome.Admitted)
                    {
                        return outcome;
                    }
                }
                position = batch.NextOffset;
            }
            ThrowIf(walker.Error == RecordBatchError.Truncated ? RecordBatchError.None : walker.Error, position);
            return AdmissionOutcome.Admitted;
        }
        finally
        {
            reader.Clear();
            Fingerprint? last = position > Position ? Fingerprint.OfLast(batches.Span, position, decompressedBytesMax) : null;
            _reached = _reached with { Offset = Math.Max(position, Position), Last = last ?? _reached.Last };
        }
    }

    private static void ThrowIf(RecordBatchError error, long offset)
    {
        if (error != RecordBatchError.None)
        {
            throw new BrokerException(
                BrokerErrorCode.CorruptBatch,
                $"The batch at offset {offset} of the other region is corrupt. {RecordFormatException.Describe(error)}");
        }
    }
}
