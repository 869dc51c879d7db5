using StreamHouse.Broker.Following;
using StreamHouse.Broker.Links;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Records;

namespace StreamHouse.Broker.Regions;

/// <summary>A position in another region's partition. All records below it are merged.</summary>
internal sealed record RegionPosition(PositionOwner Owner, long Offset);

/// <summary>Merges one partition of another region into the local one.</summary>
internal sealed class RegionFollower(PartitionWriter writer, LinkReport first, RegionPeer peer, int decompressedBytesMax, TimeProvider clock)
    : Follower(writer, writer.Topic, first, clock)
{
    private volatile RegionPosition _reached = new(default, 0);
    private volatile RegionPosition? _committed;

    public RegionPeer Peer => peer;

    /// <summary>The position. The records that it has caused may not be durable yet.</summary>
    public RegionPosition Reached
    {
        get => _reached;
        set => _reached = value;
    }

    /// <summary>The position that the other region has stored. Null before the first commit.</summary>
    public RegionPosition? Committed
    {
        get => _committed;
        set => _committed = value;
    }

    public override long Position => _reached.Offset;

    protected override string? Warning => peer.CommitProblem;

    public override Task OnOutOfRangeAsync(long logStart, long highWatermark, long receivedAt, CancellationToken ct)
    {
        _reached = _reached with { Offset = logStart };
        return Task.CompletedTask;
    }

    public override async Task<bool> TakeAsync(RemoteBatches fetched, long receivedAt, CancellationToken ct)
    {
        NoteSource(fetched.HighWatermark);
        AdmissionOutcome outcome = AdmissionOutcome.Admitted;
        while (fetched.Batches is { Length: > 0 } batches && (outcome = Merge(batches)) == AdmissionOutcome.Wait
            && await AwaitSpaceAsync(receivedAt, ct))
        {
            // Try again. The position skips what is merged.
        }
        NoteProgress(Position, receivedAt, outcome == AdmissionOutcome.Admitted);
        return outcome == AdmissionOutcome.Admitted;
    }

    private AdmissionOutcome Merge(BufferSlice batches)
    {
        using RecordBatchReader reader = new(decompressedBytesMax);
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
                for (bool hasMore = !batch.IsControl; hasMore;)
                {
                    if (Writer.AppendMerged(ref records, ref position, out hasMore) is not AdmissionOutcome.Admitted and var outcome)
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
            _reached = _reached with { Offset = position };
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
