using System.Collections.Concurrent;
using StreamHouse.Client.Async;
using StreamHouse.Client.Diagnostics;
using StreamHouse.PlainText;
using StreamHouse.Rpc.V1;
using static StreamHouse.Client.Handlers.HandlerCalls;

namespace StreamHouse.Client.Handlers;

/// <summary>Passes received records through the pipeline, keeps their locks meanwhile, and settles them. Thread-safe.</summary>
internal sealed class QueueDeliveries(Pipeline pipeline, QueueSlots slots, AheadWindow window, TimeProvider clock)
{
    // The handler's token ends at this share of the lock, so that the handler can stop before another worker begins.
    private const double SafeShare = 0.9;
    private const int FailingMax = 10_000;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    // The failures of the records that will come again. The server does not count those of an outage.
    private volatile ConcurrentDictionary<(Guid, int, long), int> _failing = new();
    private ITimer? _waitEnd;
    private long _waitEndsAt;

    /// <summary>Whether a record has failed here, and has not come to an end here.</summary>
    public bool HasRetries => !_failing.IsEmpty;

    /// <summary>Ends the pauses of slots, and the waits for them.</summary>
    public CancellationToken Stopping { get; set; }

    /// <summary>Cancels the handlers, and ends the retries of settlements.</summary>
    public CancellationToken Cancelled { get; set; }

    /// <summary>Runs the work of one response. Work beyond the free slots waits briefly for one, or else returns to the queue.</summary>
    public void Run(List<SlotWork> work)
    {
        // Waiting records are not renewed.
        TimeSpan wait = Until(work[0].Records[0].LockDuration / 3, work[0].LockedAt);
        wait = wait < AheadWindow.WaitMax ? wait : AheadWindow.WaitMax;
        Volatile.Write(ref _waitEndsAt, clock.GetTimestamp() + (long)(wait.TotalSeconds * clock.TimestampFrequency));
        _waitEnd?.Dispose();
        int begun = slots.Add(work);
        if (begun < work.Count && Stopping.IsCancellationRequested)
        {
            GiveBackWaiting();
        }
        else if (begun < work.Count)
        {
            _waitEnd = clock.CreateTimer(static self => ((QueueDeliveries)self!).GiveBackWaiting(), this, wait, Timeout.InfiniteTimeSpan);
        }
        for (int i = 0; i < begun; i++)
        {
            _ = RunAsync(work[i], Cancelled);
        }
    }

    /// <summary>Returns the work of one response to the queue, and begins none of it.</summary>
    public void Refuse(List<SlotWork> work)
    {
        slots.Expect(work.Count);
        _ = GiveBackAsync([.. work]);
    }

    /// <summary>Returns the work that waits for a slot to the queue. The loop then sends the settlements that it has held back.</summary>
    public void GiveBackWaiting() => _ = GiveBackAsync(slots.TakeWaiting());

    private async Task GiveBackAsync(SlotWork[] work)
    {
        if (work.Length > 0)
        {
            window.Close();
        }
        ReceivedRecord[] records = [.. work.SelectMany(static part => part.Records)];
        ReceiptSettlement[] outcomes = Array.ConvertAll(records, static received => GiveBack(received, 0));
        await ConfirmAsync(records, outcomes, await slots.SettleAsync(outcomes, freesSlot: false).OffContext()).OffContext();
        slots.End(work.Length);
    }

    private async Task RunAsync(SlotWork work, CancellationToken cancelled)
    {
        (ReceivedRecord[] records, ReceiveResponse terms, long lockedAt) = work;
        long beganAt = clock.GetTimestamp();
        using var held = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        // With CancelAfter, a callback of the handler that throws would end the process.
        ITimer expiry = clock.CreateTimer(
            static source => _ = ((CancellationTokenSource)source!).CancelAsync(), held, Until(records[0].LockDuration * SafeShare, lockedAt),
            Timeout.InfiniteTimeSpan);
        var outcomes = new ReceiptSettlement[records.Length];
        Task<TimeSpan> handling = HandleAsync(records, terms, outcomes, held.Token, cancelled);
        await (terms.Renews ? RenewAsync(records, lockedAt, handling, expiry, held.Token) : Task.CompletedTask).OffContext();
        TimeSpan pause = await handling.OffContext();
        await expiry.DisposeAsync().OffContext();

        long now = clock.GetTimestamp();
        window.Handled(clock.GetElapsedTime(beganAt, now));

        // A paused worker holds no records. The timer of the wait can be late, such as after a stall of the process.
        if ((pause > TimeSpan.Zero || now > Volatile.Read(ref _waitEndsAt)) && slots.HasWaiting)
        {
            GiveBackWaiting();
        }
        Task<StreamHouseException?[]> settled = slots.SettleAsync(outcomes, freesSlot: pause == TimeSpan.Zero);
        if (slots.TryBegin(out SlotWork next))
        {
            _ = RunAsync(next, cancelled);
        }
        await ConfirmAsync(records, outcomes, await settled.OffContext()).OffContext();
        if (pause > TimeSpan.Zero)
        {
            await Task.Delay(pause, pipeline.Client.Time, Stopping).EndOffContext();
            await slots.SettleAsync([], freesSlot: true).OffContext();
        }
        slots.End();
    }

    private static ReceiptSettlement Settle(ReceivedRecord received, ReceiptAction action) => new() { Receipt = received.Receipt, Action = action };

    // The record is not at fault, so its delivery does not count.
    private static ReceiptSettlement GiveBack(ReceivedRecord received, long pauseMs) =>
        new() { Receipt = received.Receipt, Action = ReceiptAction.Release, Uncounted = true, TimeMs = pauseMs };

    private TimeSpan Until(TimeSpan age, long since) => TimeSpan.FromTicks(Math.Max(0, (age - clock.GetElapsedTime(since)).Ticks));

    private Task ConfirmAsync(ReceivedRecord[] records, ReceiptSettlement[] outcomes, StreamHouseException?[] errors)
    {
        List<Task>? retries = null;
        for (int i = 0; i < errors.Length; i++)
        {
            if (errors[i] is { } error)
            {
                (retries ??= []).Add(SettleAgainAsync(records[i].Record, outcomes[i], error, Cancelled));
            }
        }
        return retries is null ? Task.CompletedTask : Task.WhenAll(retries);
    }

    // A restarted server keeps the lock, so even a late settlement can succeed.
    private async Task SettleAgainAsync(ConsumedRecord record, ReceiptSettlement outcome, StreamHouseException? error, CancellationToken cancelled)
    {
        for (TimeSpan pause = TimeSpan.Zero; error is { IsRetriable: true } && !cancelled.IsCancellationRequested; pause = RetryPause)
        {
            await Task.Delay(pause, clock, cancelled).EndOffContext();
            error = (await slots.SettleAsync([outcome], freesSlot: false).OffContext())[0];
        }
        if (error is not null)
        {
            Log.LockLost(pipeline.Logger, pipeline.Handlers.Group, record.Offset, new(record.Topic, record.Partition), ForeignText.Printable(error.Message));
        }
    }

    private async Task RenewAsync(ReceivedRecord[] records, long lockedAt, Task handling, ITimer expiry, CancellationToken held)
    {
        TimeSpan duration = records[0].LockDuration;
        for (TimeSpan pause = Until(duration / 3, lockedAt); ;)
        {
            await handling.WaitAsync(pause, clock, held).EndOffContext();
            if (handling.IsCompleted || held.IsCancellationRequested)
            {
                return;
            }
            long askedAt = clock.GetTimestamp();
            ReceiptSettlement[] renewals = Array.ConvertAll(records, static received => Settle(received, ReceiptAction.Renew));
            StreamHouseException? error = (await slots.SettleAsync(renewals, freesSlot: false).OffContext())
                .OfType<StreamHouseException>().MinBy(static failure => failure.IsRetriable);
            if (error is not { IsRetriable: true })
            {
                expiry.Change(error is null ? Until(duration * SafeShare, askedAt) : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
            }
            pause = error is null ? Until(duration / 3, askedAt) : RetryPause;
        }
    }

    // Fills the outcomes, and returns how long the slot shall pause. It never throws.
    private async Task<TimeSpan> HandleAsync(
        ReceivedRecord[] records, ReceiveResponse terms, ReceiptSettlement[] outcomes, CancellationToken ct, CancellationToken stopped)
    {
        // A handler that blocks must not hold up the worker's loop.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        (TimeSpan pause, int aloneUntil, int doneUntil) = (TimeSpan.Zero, 0, 0);
        for (int i = 0; i < records.Length; i++)
        {
            bool mayRun = pause == TimeSpan.Zero && (i == 0 || !ct.IsCancellationRequested);
            if (mayRun && i >= aloneUntil && i + 1 < records.Length)
            {
                (int count, bool isDone) = await TryBatchAsync(records, terms, i, ct).OffContext();
                (aloneUntil, doneUntil) = (i + count, isDone ? i + count : 0);
            }
            Job job = JobOf(records[i], terms);
            Verdict verdict = i < doneUntil ? new(Outcome.Done) : mayRun ? await AttemptAsync(job, ct, stopped).OffContext() : new(Outcome.Waits);
            outcomes[i] = await ConcludeAsync(records[i], job, verdict, terms, ct).OffContext();
            pause = verdict.Outcome == Outcome.Paused ? verdict.Pause : pause;
        }
        return pause;
    }

    private Task<(int Count, bool IsDone)> TryBatchAsync(ReceivedRecord[] records, ReceiveResponse terms, int first, CancellationToken ct) =>
        pipeline.TryBatchAsync(place => first + place < records.Length ? JobOf(records[first + place], terms) : null, ct);

    // A first delivery has no failures. Those of the same offset are from before a redrive or a reset.
    private Job JobOf(ReceivedRecord received, ReceiveResponse terms) => new(received.TopicId, received.Record)
    {
        Counted = received.Deliveries,
        AttemptsMax = terms.DeliveriesMax,
        Failures = received.Deliveries > 1 ? _failing.GetValueOrDefault((received.TopicId, received.Record.Partition, received.Record.Offset)) : 0,
    };

    private async ValueTask<Verdict> AttemptAsync(Job job, CancellationToken ct, CancellationToken stopped)
    {
        try
        {
            return await pipeline.AttemptAsync(job, ct, leaving: ct, stopped).OffContext();
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return new(Outcome.Waits);
        }
        catch (Exception e)
        {
            // A callback of the options has thrown.
            Log.Retrying(pipeline.Logger, job.Attempt, pipeline.Handlers.Group, job.Record.Offset, job.Partition, CauseOf(e), e);
            return new(Outcome.Failed);
        }
    }

    private async ValueTask<ReceiptSettlement> ConcludeAsync(
        ReceivedRecord received, Job job, Verdict verdict, ReceiveResponse terms, CancellationToken ct)
    {
        Remember(job, verdict);
        switch (verdict.Outcome)
        {
            case Outcome.Done:
                ClientMetrics.Handled(job.Partition, pipeline.Handlers.Group, "done", 1);
                return Settle(received, ReceiptAction.Acknowledge);
            case Outcome.Failed:
                return Settle(received, ReceiptAction.Release);
            case Outcome.Waits:
                return GiveBack(received, Math.Max((long)verdict.Pause.TotalMilliseconds, verdict.Failure is null ? 0 : terms.BackoffMs));
            case Outcome.Paused:
                return GiveBack(received, 0);
            default:
                await (terms.CopiesToLetters ? TryWriteLetterAsync(job, verdict.Failure!.Error, ct) : Task.CompletedTask).OffContext();
                pipeline.ReportDeath(job, verdict.Failure!.Error);
                // After the last delivery, a release makes the server's letter name the limit.
                return Settle(received, job.Counted == terms.DeliveriesMax ? ReceiptAction.Release : ReceiptAction.Reject);
        }
    }

    private void Remember(Job job, Verdict verdict)
    {
        if (verdict.Outcome is Outcome.Done or Outcome.Dead)
        {
            _failing.TryRemove(job.Id, out _);
        }
        else if (verdict.Failure is not null)
        {
            // Other workers finish some of these records, so their entries would stay for ever.
            _failing = _failing.Count < FailingMax ? _failing : new();
            _failing[job.Id] = job.Failures;
        }
    }

    // The server keeps the record and writes a letter of its own, so a failure here loses only the exception.
    private async Task TryWriteLetterAsync(Job job, Exception error, CancellationToken ct)
    {
        try
        {
            await pipeline.Letters.WriteAsync(job, error, ct).OffContext();
        }
        catch (Exception e)
        {
            Log.NoLetter(pipeline.Logger, pipeline.Handlers.Group, job.Record.Offset, job.Partition, pipeline.Letters.Topic, CauseOf(e));
        }
    }
}
