using System.Runtime.ExceptionServices;
using StreamHouse.Client.Async;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Client.Retries;
using StreamHouse.Records;
using static StreamHouse.Client.Handlers.HandlerCalls;

namespace StreamHouse.Client.Handlers;

/// <summary>
/// Brings each of a consumer's records to an end: its handler succeeds, it becomes a dead letter, or its partition stops. A record that must wait
/// steps aside with the later ones of its key. Otherwise a few poison records would block all runners, and look like an outage.
/// </summary>
/// <remarks>It handles one run at a time. The records that have stepped aside take turns with that run, so only one handler runs.</remarks>
internal sealed class RecordRunner(Pipeline pipeline, RecordRunners runners)
{
    private readonly AsyncLock _turn = new();

    // For the hash of each key, the task of its last record that has stepped aside.
    private readonly Dictionary<(PartitionProgress, uint), Task> _aside = [];

    /// <summary>Handles the records of a run in order, until the partition stops or leaves. It never throws.</summary>
    public async Task HandleAsync(PartitionProgress progress, RecordRun run)
    {
        foreach (((PartitionProgress, uint) key, Task last) in _aside)
        {
            if (last.IsCompleted)
            {
                _aside.Remove(key);
            }
        }
        (int index, int aloneUntil, int aside) = (0, pipeline.Handlers.BatchSize > 1 ? 0 : run.Count, 0);
        try
        {
            while (index < run.Count)
            {
                // A record that has stepped aside lowers the limit before its task ends, so the limit is read last.
                Task? earlier = EarlierOf(progress, run, index);
                if (!progress.TryBegin(run, run[index].Offset))
                {
                    break;
                }
                if (index >= aloneUntil)
                {
                    (int count, bool isDone) = await TryBatchAsync(progress, run, index).OffContext();
                    aloneUntil = index + count;
                    index += isDone ? count : 0;
                    run.FinishBefore(index);
                    continue;
                }
                Job job = progress.JobOf(run, index);
                Verdict verdict = earlier is null ? await AttemptAsync(progress, job).OffContext() : new(Outcome.Waits);
                if (verdict.Outcome is Outcome.Failed or Outcome.Waits && pipeline.Handlers.Shared.Parallelism > 1)
                {
                    StepAside(progress, run, index, job, verdict, earlier);
                    aside++;
                }
                else if (verdict.Outcome == Outcome.Paused)
                {
                    await Task.Delay(verdict.Pause, pipeline.Client.Time, progress.Leaving).OffContext();
                    continue;
                }
                else if (verdict.Outcome != Outcome.Done && !await TryFinishAsync(progress, run, job, verdict).OffContext())
                {
                    break;
                }
                run.FinishBefore(++index);
            }
        }
        catch (Exception e)
        {
            runners.Stop(progress, run.Next, e);
        }
        ClientMetrics.Handled(progress.Partition, pipeline.Handlers.Group, "done", index - aside);
    }

    private static uint HashOf(RecordRun run, int index) => Crc32C.Compute(run.KeyOf(run[index]).GetValueOrDefault().Span);

    private Task? EarlierOf(PartitionProgress progress, RecordRun run, int index) =>
        _aside.Count > 0 && run[index].KeyBytes >= 0 && _aside.GetValueOrDefault((progress, HashOf(run, index))) is { IsCompleted: false } last
            ? last : null;

    private void StepAside(PartitionProgress progress, RecordRun run, int index, Job job, Verdict verdict, Task? earlier)
    {
        RecordRun alone = run.CopyOf(index);
        job.Record = progress.JobOf(alone, 0).Record;
        runners.Open(progress, alone);
        Task finishing = FinishAsideAsync(progress, alone, job, verdict, earlier ?? Task.CompletedTask);
        if (run[index].KeyBytes >= 0)
        {
            _aside[(progress, HashOf(run, index))] = finishing;
        }
    }

    private async Task FinishAsideAsync(PartitionProgress progress, RecordRun alone, Job job, Verdict verdict, Task earlier)
    {
        try
        {
            await earlier.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            if (await TryFinishAsync(progress, alone, job, verdict).OffContext())
            {
                alone.FinishBefore(1);
                ClientMetrics.Handled(progress.Partition, pipeline.Handlers.Group, "done", 1);
            }
        }
        catch (Exception e)
        {
            runners.Stop(progress, alone.Next, e);
        }
        runners.Close(progress, alone);
    }

    // Returns false if the partition has stopped or left before the run's next record.
    private async Task<bool> TryFinishAsync(PartitionProgress progress, RecordRun run, Job job, Verdict verdict)
    {
        for (Backoff? backoff = null; verdict.Outcome != Outcome.Done; verdict = await AttemptAsync(progress, job).OffContext())
        {
            if (verdict.Outcome == Outcome.Dead)
            {
                await GiveUpAsync(progress, job, verdict.Failure!).OffContext();
                return true;
            }
            RetryOptions? retry = verdict.Failure?.Options.Retry;
            TimeSpan pause = verdict.Outcome == Outcome.Failed ? (backoff ??= new(retry!, Random.Shared)).Next()
                : retry?.BackoffInitial > verdict.Pause ? retry.BackoffInitial : verdict.Pause;
            await (pause > TimeSpan.Zero ? Task.Delay(pause, pipeline.Client.Time, progress.Leaving) : Task.CompletedTask).OffContext();
            if (!progress.TryBegin(run, run.Next))
            {
                return false;
            }
        }
        return true;
    }

    private async Task GiveUpAsync(PartitionProgress progress, Job job, Failure failure)
    {
        if (failure.Options.OnFailure == HandlerFailure.StopPartition)
        {
            ExceptionDispatchInfo.Throw(failure.Error);
        }
        for (Backoff backoff = new(new(), Random.Shared); ; await Task.Delay(backoff.Next(), progress.Leaving).OffContext())
        {
            try
            {
                await pipeline.Letters.WriteAsync(job, failure.Error, progress.Cancelled).OffContext();
                pipeline.ReportDeath(job, failure.Error);
                return;
            }
            catch (StreamHouseException e) when (e.IsRetriable || e.IsOutcomeUnknown
                || e.Code is StreamHouseErrorCode.DeliveryTimedOut or StreamHouseErrorCode.UnknownTopic or StreamHouseErrorCode.NoSpace)
            {
                Log.NoLetter(pipeline.Logger, pipeline.Handlers.Group, job.Record.Offset, job.Partition, pipeline.Letters.Topic, CauseOf(e));
            }
            catch (StreamHouseException e)
            {
                throw new StreamHouseException(
                    e.Code, $"{pipeline.Letters.Topic} refuses the dead letter. {e.Message} It had failed with {CauseOf(failure.Error)}",
                    inner: failure.Error);
            }
        }
    }

    private async ValueTask<Verdict> AttemptAsync(PartitionProgress progress, Job job)
    {
        await _turn.EnterAsync(progress.Cancelled).OffContext();
        try
        {
            return await pipeline.AttemptAsync(job, progress.Cancelled, progress.Leaving, progress.Cancelled).OffContext();
        }
        finally
        {
            _turn.Exit();
        }
    }

    private async Task<(int Count, bool IsDone)> TryBatchAsync(PartitionProgress progress, RecordRun run, int first)
    {
        await _turn.EnterAsync(progress.Cancelled).OffContext();
        try
        {
            return await pipeline.TryBatchAsync(place => JobAt(first + place), progress.Cancelled).OffContext();
        }
        finally
        {
            _turn.Exit();
        }

        Job? JobAt(int index) => index < run.Count && EarlierOf(progress, run, index) is null && progress.TryBegin(run, run[index].Offset)
            ? progress.JobOf(run, index) : null;
    }
}
