using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Remote;

/// <summary>
/// Sends the appends of one partition to its leader, in order of arrival. If the partition has moved and the leader refuses a batch, the lane sends
/// nothing more until no batch is in flight. Then it finds the new leader and resends the refused batches in order. So no batch overtakes another.
/// </summary>
internal sealed partial class ForwardLane(Forwarder forwarder)
{
    /// <summary>The first retry is immediate, and three more follow after pauses. Then the clients get the refusal.</summary>
    private const int RetriesMax = 4;

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly LinkedList<Forwarded> _open = [];
    private readonly RefusedSequences _refused = new(forwarder.Memory.Options.ProducersPerPartitionMax, forwarder.Clock);
    private int _attempt;
    private int _position;
    private int _unanswered;
    private int _retries;
    private bool _isStopped;

    /// <summary>Sends a batch, or queues it behind refused ones, before the method returns.</summary>
    /// <param name="request">The batch.</param>
    /// <param name="byReference">Whether the batch is checked, and may go into a shared object.</param>
    public Task<AppendResult> Append(in AppendRequest request, bool byReference)
    {
        if (forwarder.Latch.IsBroken)
        {
            return Task.FromResult(AppendResult.Refused(BrokerErrorCode.ShuttingDown, FailureLatch.BrokenMessage));
        }
        if (!forwarder.Memory.TryWait(request.Batch.Length))
        {
            AppendResult refusal = AppendResult.Refused(
                BrokerErrorCode.Overloaded, "Too many records are waiting for the leaders of their partitions. Retry later.");
            _refused.Add(request.Batch.Span, refusal);
            return Task.FromResult(refusal);
        }
        request.Batch.Owner.Retain();
        Forwarded append = new(request, forwarder);
        List<Forwarded>? sent = null;
        lock (_lock)
        {
            _open.AddLast(append.Place);
            if (_isStopped || (byReference && TryGather(append)))
            {
                return append.Answer.Task;
            }
            if (_backlog is { IsEmpty: false })
            {
                _backlog.AddForwarded(append);
                sent = SendBacklog();
            }
            else
            {
                Send(append);
            }
        }
        if (sent is null)
        {
            _ = FinishAsync(append);
        }
        sent?.ForEach(a => _ = FinishAsync(a));
        return append.Answer.Task;
    }

    private void Send(Forwarded append)
    {
        Invariant.Check(_lock.IsHeldByCurrentThread, "The lock orders the batches.", forwarder.Latch);
        RecordBatchView batch = new(append.Request.Batch.Span);
        RefusedBatch? missing = ProducerStamp.TryRead(batch, out ProducerStamp stamp) ? _refused.Find(stamp) : null;
        _unanswered++;
        append.Sent = forwarder.SendAsync(new PeerAppend(append.Request, _attempt, _position++, missing), append.Request.Batch.Length);
    }

    private async Task FinishAsync(Forwarded append)
    {
        PeerAnswer answer = await append.Sent;
        bool isOver = !MaySendAgain(append, answer);
        append.Unknown ??= answer.Arrival == PeerArrival.Unknown ? answer.Result : null;
        AppendResult result = append.Outcome(answer.Result);
        bool isLast;
        lock (_lock)
        {
            _unanswered--;
            if (isOver)
            {
                _open.Remove(append.Place);
                _retries = result.Error == BrokerErrorCode.None ? 0 : _retries;
                if (result.Error.IsRetriable())
                {
                    // The producer will resend the batch. Until then, the next leader must refuse later batches of this producer.
                    _refused.Add(append.Request.Batch.Span, result);
                }
            }
            else
            {
                (append.Refusal, _isStopped) = (result, true);
            }
            NoteOutcome(result);
            isLast = _isStopped && _unanswered == 0;
        }
        if (isOver)
        {
            Complete(append, result);
        }
        if (isLast)
        {
            await ResumeAsync();
        }
    }

    // A batch that may already be stored is sent again only if it has a sequence, by which the leader detects duplicates.
    private static bool MaySendAgain(Forwarded append, in PeerAnswer answer) => answer.Arrival switch
    {
        PeerArrival.NotSent => true,
        PeerArrival.Unknown => new RecordBatchView(append.Request.Batch.Span).HasProducerId,
        _ => PeerAppend.EndsAttempt(answer.Result.Error),
    };

    // Called when no batch is in flight. New appends wait until this method sends them.
    private async Task ResumeAsync()
    {
        if (_retries++ == RetriesMax)
        {
            RefuseOpen();
            return;
        }
        if (_retries > 1)
        {
            await Task.Delay(Jitter.Around(PauseMin * (1 << (_retries - 2)), forwarder.Random), forwarder.Clock);
        }
        await forwarder.FindLeadersAsync();
        List<Forwarded> again;
        lock (_lock)
        {
            Invariant.Check(_unanswered == 0, "No batch in flight can overtake the resent ones.", forwarder.Latch);
            _attempt++;
            _position = 0;
            _isStopped = false;
            again = [.. _open];
            again.ForEach(Send);
        }
        again.ForEach(a => _ = FinishAsync(a));
    }

    private void RefuseOpen()
    {
        List<Forwarded> refused;
        lock (_lock)
        {
            refused = [.. _open];
            _open.Clear();
            (_isStopped, _retries, _attempt, _position) = (false, 0, _attempt + 1, 0);
            AppendResult last = default;
            foreach (Forwarded append in refused)
            {
                // Batches that queued behind refused ones were never sent.
                last = append.Refusal ??= last;
                _refused.Add(append.Request.Batch.Span, last);
            }
        }
        refused.ForEach(a => Complete(a, a.Refusal!.Value));
    }

    private void Complete(Forwarded append, in AppendResult result)
    {
        forwarder.Memory.EndWait(append.Request.Batch.Length);
        append.Request.Batch.Owner.Release();
        append.Complete(result);
    }
}
