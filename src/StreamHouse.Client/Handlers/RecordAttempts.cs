using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Client.Retries;
using static StreamHouse.Client.Handlers.HandlerCalls;

namespace StreamHouse.Client.Handlers;

/// <summary>Brings each record to an end: its handler succeeds, it becomes a dead letter, or its partition stops. Thread-safe.</summary>
internal sealed class RecordAttempts(string group, HandlerCalls calls, DeadLetters deadLetters, ILogger log)
{
    /// <summary>Handles the records of a run in order, until the partition stops or leaves. It never throws.</summary>
    public async Task HandleAsync(PartitionProgress progress, RecordRun run)
    {
        int index = 0;
        try
        {
            for (; index < run.Count && progress.TryBegin(run, run[index].Offset); index++)
            {
                if (await TryAsync(progress, run, index, attempt: 1).OffContext() is { } failure)
                {
                    await RecoverAsync(progress, run, index, failure).OffContext();
                }
                run.Finish(index);
            }
        }
        catch (OperationCanceledException) when (progress.Leaving.IsCancellationRequested)
        {
            // The record is not committed, so the next owner gets it.
        }
        catch (Exception e)
        {
            Stop(progress, run[index].Offset, e);
        }
        ClientMetrics.Handled(progress.Partition, group, "done", index);
    }

    /// <summary>Stops a partition, and reports why.</summary>
    public void Stop(PartitionProgress progress, long offset, Exception error)
    {
        progress.Stop(offset, CauseOf(error));
        ClientMetrics.Handled(progress.Partition, group, "stopped", 1);
        Log.Stopped(log, group, progress.Partition, offset, CauseOf(error), error);
    }

    private async Task RecoverAsync(PartitionProgress progress, RecordRun run, int index, Failure first)
    {
        Backoff backoff = new(first.Options.Retry, Random.Shared);
        int attempt = 1;
        for (Failure? failure = first; failure is var (step, error, options); failure = await TryAsync(progress, run, index, attempt).OffContext())
        {
            progress.Cancelled.ThrowIfCancellationRequested();
            if (step == Step.Reading || (step == Step.Handling && (attempt >= options.AttemptsMax || options.IsRetriable?.Invoke(error) == false)))
            {
                await GiveUpAsync(progress, StoredAt(progress.Partition, run, index), attempt, error, options).OffContext();
                return;
            }
            ClientMetrics.Handled(progress.Partition, group, "retried", 1);
            Log.Retrying(log, attempt, group, run[index].Offset, progress.Partition, CauseOf(error));
            await Task.Delay(backoff.Next(), progress.Leaving).OffContext();
            // A missing service or an outage of the registry is no fault of the record. Otherwise it would empty the topic into the dead letters.
            attempt += step == Step.Handling ? 1 : 0;
        }
    }

    private async Task GiveUpAsync(PartitionProgress progress, ConsumedRecord record, int attempts, Exception error, HandlerOptions options)
    {
        if (options.OnFailure == HandlerFailure.StopPartition)
        {
            ExceptionDispatchInfo.Throw(error);
        }
        for (Backoff backoff = new(options.Retry, Random.Shared); ; await Task.Delay(backoff.Next(), progress.Leaving).OffContext())
        {
            try
            {
                await deadLetters.WriteAsync(record, attempts, CauseOf(error), progress.Cancelled).OffContext();
                ClientMetrics.Handled(progress.Partition, group, "dead_letter", 1);
                Log.DeadLettered(log, group, record.Offset, progress.Partition, deadLetters.Topic, CauseOf(error), error);
                return;
            }
            catch (StreamHouseException e) when (e.IsRetriable || e.IsOutcomeUnknown
                || e.Code is StreamHouseErrorCode.DeliveryTimedOut or StreamHouseErrorCode.UnknownTopic or StreamHouseErrorCode.NoSpace)
            {
                Log.Retrying(log, attempts, group, record.Offset, progress.Partition, CauseOf(e));
            }
            catch (StreamHouseException e)
            {
                throw new StreamHouseException(
                    e.Code, $"{deadLetters.Topic} refuses the dead letter. {e.Message} It had failed with {CauseOf(error)}", inner: error);
            }
        }
    }

    private Task<Failure?> TryAsync(PartitionProgress progress, RecordRun run, int index, int attempt) =>
        calls.TryAsync(progress.TopicId, progress.Partition, run, index, attempt, progress.Cancelled);
}
