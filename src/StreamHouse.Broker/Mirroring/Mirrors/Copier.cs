using System.Buffers;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Producers;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>Copies one partition of a source into a mirror, at the same offsets.</summary>
/// <param name="writer">The mirror's partition.</param>
/// <param name="mirror">Its mirror.</param>
/// <param name="first">The report to begin with.</param>
/// <param name="epochs">The stored epochs of the source. The copier keeps the list.</param>
/// <param name="cleanup">How the source treats tombstones.</param>
/// <param name="readers">Where the groups are.</param>
/// <param name="services">What all links share.</param>
internal sealed class Copier(
    PartitionWriter writer, StoredMirror mirror, LinkReport first, List<SourceEpoch> epochs, SourceCleanup cleanup, SourceReaders readers,
    LinkServices services)
    : Follower(writer, mirror.Source, first, services.Clock)
{
    public const string ResetAdvice = "'streamctl mirror reset' copies the topic again.";

    private const int GapBatchOffsets = 1 << 30;

    private volatile StoredMirror _mirror = mirror;
    private volatile ByteRate? _rate;

    // Where a mirror without records begins, or where it goes on after records that no group needs.
    private long _firstOffset;
    private long _sourceStart;
    private volatile OpenAtSource? _open;

    public StoredMirror Mirror => _mirror;

    public override bool IsWanted => base.IsWanted && _mirror is { IsPaused: false, Divergence: null, Phase: not MirrorPhase.Promoted };

    public override ByteRate? Rate => _rate;

    public override string CureOfShrunkSource => "If that lasts, reset the mirror.";

    public override long Position => Math.Max(LogEnd, _firstOffset);

    /// <summary>The source's log start, as last seen. While cleanup is paused, it passes no copied record.</summary>
    public long WantedStart =>
        Math.Min(Volatile.Read(ref _sourceStart), Writer.Config.IsCleanupPaused ? Volatile.Read(ref _firstOffset) : long.MaxValue);

    /// <summary>The source's epoch of the last copied batch. Null before the first one.</summary>
    public int? LastEpoch => EpochBelow(LogEnd);

    public LinkServices Services => services;

    public long LogStart => Writer.Describe().LogStartOffset;

    public long LogEnd => Writer.Describe().LogEndOffset;

    protected override string? Warning => _open is { } open && Clock.GetElapsedTime(open.Since) >= services.Options.SyncInterval
        ? $"A transaction is open at the source since offset {open.Offset}. The mirror waits until it is committed or aborted there."
        : null;

    /// <summary>Applies the newest row of the mirror.</summary>
    public void Configure(StoredMirror changed, ByteRate? rate)
    {
        Invariant.Check(changed.Topic == Writer.Partition.Topic, "A copier gets only the row of its own mirror.", services.Loops.Latch);
        if (changed.Attempt != _mirror.Attempt)
        {
            Restart();
        }
        (_mirror, _rate) = (changed, rate);
        if (changed.Divergence is { } divergence)
        {
            Diverge(divergence);
        }
    }

    public void Diverge(string reason) => Stall(MirroringState.Diverged, $"{reason} {ResetAdvice}");

    public override async Task OnOutOfRangeAsync(long logStart, long highWatermark, long receivedAt, CancellationToken ct)
    {
        NoteSource(highWatermark);
        long end = LogEnd;
        if (end > highWatermark)
        {
            Diverge($"The source ends at offset {highWatermark}, but the mirror at {end}.");
        }
        else if (LastEpoch is null
            || (!Writer.Config.IsCleanupPaused && await readers.HavePassedAsync(_mirror, Source.Partition, logStart, receivedAt, ct)))
        {
            Volatile.Write(ref _firstOffset, logStart);
        }
        else
        {
            Stall(MirroringState.Behind, $"The source has deleted the offsets {end} to {logStart - 1} before they were copied. {ResetAdvice}");
        }
    }

    public override async Task<bool> TakeAsync(RemoteBatches fetched, long receivedAt, CancellationToken ct)
    {
        long end = LogEnd;
        NoteSource(fetched.HighWatermark, isFresh: EpochBelow(end) is null);
        CopyPlan plan = new(fetched, Math.Max(end, _firstOffset), end, services.Loops.Latch);
        if (plan.LacksRecords && EpochBelow(end) is not null && await cleanup.ReadAsync(Writer.Config, ct) is var source && MayMissTombstones(source))
        {
            Stall(
                MirroringState.Behind,
                $"The source was compacted, and the mirror has not caught up for its delete.retention.ms of {source.DeleteRetentionMs}. "
                + $"If a whole copy takes longer than that, first raise delete.retention.ms at the source. {ResetAdvice}");
            return false;
        }
        bool isTaken = true;
        for (int i = 0; isTaken && i < plan.Steps.Count; i++)
        {
            CopyStep step = plan.Steps[i];
            if (step.BaseOffset < end)
            {
                Diverge($"A batch of the source begins at offset {step.BaseOffset}, but the mirror's batches end at {end}.");
                return false;
            }

            // The gap up to an empty log has no batch that tells its epoch. The last copied epoch may end inside it.
            bool endsSkip = step is { Batch: null, Epoch: < 0 } && end < _firstOffset && EpochBelow(end) >= 0;
            isTaken = await AppendAsync(endsSkip ? step with { Epoch = Math.Max(-1, Target.LeaderEpoch) } : step, end, receivedAt, ct);
            end = step.Batch is { } batch ? new RecordBatchView(batch.Span).NextOffset : step.BaseOffset + 1;
        }
        _open = fetched.LastStable < 0 || fetched.LastStable >= fetched.HighWatermark || Position < fetched.LastStable ? null
            : _open?.Offset == fetched.LastStable ? _open
            : new OpenAtSource(fetched.LastStable, receivedAt);
        NoteProgress(LogEnd, receivedAt, isTaken);
        Volatile.Write(ref _sourceStart, LastEpoch is null ? 0 : Math.Max(_firstOffset, fetched.LogStart));
        return isTaken && plan.Problem is { } problem ? throw new BrokerException(BrokerErrorCode.CorruptBatch, problem) : isTaken;
    }

    // A tombstone that was written after the mirror last had everything may be gone by now. Its key would survive here.
    private bool MayMissTombstones(TopicConfig source) => source.CleanupPolicy.HasFlag(CleanupPolicy.Compact)
        && (Clock.GetUtcNow() - Report.CompleteAt).TotalMilliseconds > source.DeleteRetentionMs;

    private int? EpochBelow(long end)
    {
        int? newest = null;
        foreach (SourceEpoch stored in epochs)
        {
            if (stored.FromOffset < end && (newest is null || newest <= stored.Epoch))
            {
                newest = stored.Epoch;
            }
        }
        return newest;
    }

    private async ValueTask<bool> AppendAsync(CopyStep step, long end, long receivedAt, CancellationToken ct)
    {
        Invariant.Check(step.BaseOffset >= end, "A copy never begins below the mirror's end.", services.Loops.Latch);
        Invariant.Check(step.Epoch >= -1, "A copy has an epoch of the source, or -1.", services.Loops.Latch);
        int? last = EpochBelow(end);
        bool beginsEpoch = last is null || step.Epoch > last;
        if (beginsEpoch && !await StoreEpochAsync(step.Epoch, last is null ? step.BaseOffset : end, last, ct))
        {
            return false;
        }
        for (; end < step.BaseOffset; end += GapBatchOffsets)
        {
            byte[] gap = new byte[RecordBatchLayout.Records];
            RecordBatchRewriter.WriteEmpty(gap, end, (int)Math.Min(step.BaseOffset - end, GapBatchOffsets), leaderEpoch: -1);
            if (!await AppendAsync(gap, receivedAt, ct))
            {
                return false;
            }
        }
        return await (step.Batch is { } batch ? AppendAsync(batch, receivedAt, ct) : AppendAsync(MarkerOf(step), receivedAt, ct));
    }

    private static Memory<byte> MarkerOf(CopyStep step)
    {
        ArrayBufferWriter<byte> bytes = new();
        new ControlRecord(ControlRecordType.Commit, 0).WriteBatch(bytes, step.Timestamp, ProducerIds.OfCopiedMarkers, 0);
        byte[] marker = bytes.WrittenSpan.ToArray();
        RecordBatchStamp.SetBaseOffset(marker, step.BaseOffset);
        return marker;
    }

    private async Task<bool> StoreEpochAsync(int epoch, long fromOffset, int? last, CancellationToken ct)
    {
        Invariant.Check(last is null || epoch > last, "The stored epochs of a source only grow.", services.Loops.Latch);
        if (!await services.Metadata.StoreSourceEpochAsync(Writer.Holder, Report.Lease, epoch, fromOffset, ct))
        {
            return false;
        }
        epochs.RemoveAll(stored => stored.Epoch == epoch || stored.Epoch < last);
        epochs.Add(new SourceEpoch(Writer.Partition, epoch, fromOffset));
        return true;
    }

    private async ValueTask<bool> AppendAsync(Memory<byte> small, long receivedAt, CancellationToken ct)
    {
        BufferSlice batch = new(services.Buffers.Rent(small.Length), 0, small.Length);
        try
        {
            small.CopyTo(batch.Memory);
            return await AppendAsync(batch, receivedAt, ct);
        }
        finally
        {
            batch.Owner.Release();
        }
    }

    private async ValueTask<bool> AppendAsync(BufferSlice batch, long receivedAt, CancellationToken ct)
    {
        AdmissionOutcome outcome = Writer.Gate.AppendCopied(batch);
        while (outcome == AdmissionOutcome.Wait && await AwaitSpaceAsync(receivedAt, ct))
        {
            outcome = Writer.Gate.AppendCopied(batch);
        }
        return outcome == AdmissionOutcome.Admitted;
    }

    private sealed record OpenAtSource(long Offset, long Since);
}
