using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Remote;

/// <content>Sends references instead of batches. After any failure the lane forwards the batches, as it does without references.</content>
internal sealed partial class ForwardLane
{
    /// <summary>An older object may have been collected, and its tombstone forgotten. Only a process that was suspended gets that far.</summary>
    private static readonly TimeSpan ReferenceAgeMax = TimeSpan.FromMinutes(1);

    private LaneBacklog? _backlog;
    private long _committedEnd;

    // False from a failure until the next acknowledgement. Otherwise an absent leader would leave many useless objects.
    private bool _isLeaderWell = true;

    // Only a forwarded batch can tell the leader of an earlier one that was refused.
    private bool MayReference => _isLeaderWell && _refused.IsEmpty;

    /// <summary>Takes the next batches for a shared object. The caller must call <see cref="OnUploaded"/>, and release the slice's content.</summary>
    /// <param name="bytesMax">Most bytes, unless the first batch is larger.</param>
    /// <param name="hasMore">Whether further batches are ready.</param>
    public LaneSlice? TakeSlice(int bytesMax, out bool hasMore)
    {
        LaneSlice? slice;
        lock (_lock)
        {
            slice = _backlog!.TakeSlice(bytesMax, _committedEnd);
            slice?.TakenAt = forwarder.Clock.GetTimestamp();
            slice?.Copy(forwarder.Shared!.Buffers);
            hasMore = _backlog.HasSlice;
        }
        if (slice is not null)
        {
            _ = AwaitEndAsync(slice);
        }
        return slice;
    }

    /// <summary>Sends a slice and what waits behind it, once the slices before it are sent.</summary>
    /// <param name="slice">The slice.</param>
    /// <param name="reference">Where it is stored. Null if the upload has failed.</param>
    public void OnUploaded(LaneSlice slice, SliceReference? reference)
    {
        List<Forwarded> sent;
        lock (_lock)
        {
            (slice.Reference, slice.UploadedAt) = (reference, forwarder.Clock.GetTimestamp());
            long upload = ActivityLedger.Microseconds(forwarder.Clock, slice.TakenAt, slice.UploadedAt.Value);
            foreach (Forwarded batch in slice.Batches)
            {
                batch.SharedUpload = upload;
            }
            sent = SendBacklog();
        }
        sent.ForEach(a => _ = FinishAsync(a));
    }

    private bool TryGather(Forwarded append)
    {
        if (!MayReference || !(_backlog ??= new LaneBacklog(this, forwarder.Clock)).TryGather(append))
        {
            return false;
        }
        forwarder.Shared!.NoteReady(this, append.Request.Batch.Length);
        return true;
    }

    private async Task AwaitEndAsync(LaneSlice slice)
    {
        await slice.Ended;
        lock (_lock)
        {
            _backlog!.SliceEnded();
            if (_backlog.HasSlice)
            {
                forwarder.Shared!.NoteReady(this, 0);
            }
        }
    }

    private List<Forwarded> SendBacklog()
    {
        List<Forwarded> sent = [];
        while (_backlog!.TryTakeStep(out (LaneSlice? Slice, Forwarded? Batch) step))
        {
            IReadOnlyList<Forwarded> batches = step.Slice?.Batches ?? [step.Batch!];
            sent.AddRange(batches);
            if (step.Slice is { Reference: not null, UploadedAt: { } at } && MayReference && forwarder.Clock.GetElapsedTime(at) < ReferenceAgeMax)
            {
                Send(step.Slice);
                continue;
            }
            step.Slice?.End(mayBeCommitted: false);
            foreach (Forwarded batch in batches)
            {
                Send(batch);
            }
        }
        return sent;
    }

    private void Send(LaneSlice slice)
    {
        BufferSlice headers = slice.CopyHeaders(forwarder.Shared!.Buffers);
        AppendRequest request = slice.Batches[0].Request with { Batch = headers };
        Task<PeerAnswer> answer = forwarder.SendAsync(
            new PeerAppend(request, _attempt, _position++, Missing: null) { Reference = slice.Reference }, slice.Bytes);
        _ = EndAsync(slice, headers, answer);
        int before = 0;
        foreach (Forwarded batch in slice.Batches)
        {
            int count = new RecordBatchView(batch.Request.Batch.Span).RecordCount;
            batch.Sent = ShareOfAsync(answer, before, count);
            before += count;
            _unanswered++;
        }
    }

    private void NoteOutcome(in AppendResult result)
    {
        _isLeaderWell = result.Error == BrokerErrorCode.None && !_isStopped;
        if (result is { Error: BrokerErrorCode.None, Durability: AckDurability.Object })
        {
            _committedEnd = Math.Max(_committedEnd, result.BaseOffset + result.RecordCount);
        }
        if (_isStopped)
        {
            _backlog?.Clear();
        }
    }

    private static async Task EndAsync(LaneSlice slice, BufferSlice headers, Task<PeerAnswer> call)
    {
        PeerAnswer answer = await call;
        headers.Owner.Release();
        slice.End(mayBeCommitted: answer.Arrival == PeerArrival.Unknown || !PeerAppend.EndsAttempt(answer.Result.Error));
    }

    private static async Task<PeerAnswer> ShareOfAsync(Task<PeerAnswer> call, int recordsBefore, int count)
    {
        PeerAnswer answer = await call;
        return answer.Result.Error != BrokerErrorCode.None ? answer
            : answer with { Result = answer.Result with { BaseOffset = answer.Result.BaseOffset + recordsBefore, RecordCount = count } };
    }
}
