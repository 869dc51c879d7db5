using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Client.Retries;
using StreamHouse.PlainText;
using StreamHouse.Records;

namespace StreamHouse.Client.Handlers;

/// <summary>Brings each record to an end: its handler succeeds, it becomes a dead letter, or its partition stops. Thread-safe.</summary>
internal sealed class RecordAttempts<T>(
    string group, Type handlerType, HandlerOptions options, ValueReader<T> reader, IServiceScopeFactory scopes, DeadLetters deadLetters,
    ILogger log)
{
    private const int CauseCharsMax = 1000;

    private enum Step
    {
        Reading,
        Fetching,
        Creating,
        Handling,
    }

    /// <summary>Handles the records of a run in order, until the partition stops or leaves. It never throws.</summary>
    public async Task HandleAsync(PartitionProgress progress, RecordRun run)
    {
        int index = 0;
        try
        {
            for (; index < run.Count && progress.TryBegin(run, run[index].Offset); index++)
            {
                if (await TryAsync(progress, run, index, attempt: 1) is { } failure)
                {
                    await RecoverAsync(progress, run, index, failure);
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

    private static string CauseOf(Exception error) =>
        ForeignText.Printable($"{error.GetType().Name}: {error.Message}") is var text && text.Length > CauseCharsMax ? text[..CauseCharsMax] : text;

    private static ConsumedRecord StoredAt(PartitionProgress progress, RecordRun run, int index)
    {
        RecordRun.Entry entry = run[index];
        OptionalBytes value = run.ValueOf(entry) is { } stored ? new(stored.Span) : OptionalBytes.Null;
        return new(
            progress.Partition.Topic, progress.Partition.Partition, entry.Offset, Copy(run.KeyOf(entry)), Copy(value), entry.TimestampMs,
            entry.Headers);

        static ReadOnlyMemory<byte>? Copy(OptionalBytes bytes) => bytes.IsNull ? default(ReadOnlyMemory<byte>?) : bytes.ToArray();
    }

    // It waits for a handler that ignores its token. Otherwise two records of a key would overlap.
    private static async Task HandleWithinAsync(IRecordHandler<T> handler, ConsumedRecord<T> record, TimeSpan timeout, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        // With CancelAfter, a callback of the handler that throws would end the process.
        await using Timer timer = new(static source => _ = ((CancellationTokenSource)source!).CancelAsync(), limit, timeout, Timeout.InfiniteTimeSpan);
        try
        {
            await handler.HandleAsync(record, limit.Token);
        }
        catch (OperationCanceledException e) when (limit.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            throw new TimeoutException($"The attempt took longer than {Durations.Format((long)timeout.TotalMilliseconds)}.", e);
        }
    }

    private static ConsumedRecord<T> RecordOf(T value, TopicPartition partition, RecordRun run, in RecordRun.Entry entry, int attempt) =>
        new(value)
        {
            Topic = partition.Topic,
            Partition = partition.Partition,
            Offset = entry.Offset,
            TimestampMs = entry.TimestampMs,
            StoredKey = run.KeyOf(entry),
            Headers = entry.Headers ?? [],
            IsTombstone = entry.ValueBytes < 0,
            Attempt = attempt,
        };

    private async Task<Failure?> TryAsync(PartitionProgress progress, RecordRun run, int index, int attempt)
    {
        using Activity? span = ClientSpans.AreOn ? StoredAt(progress, run, index).StartProcessing() : null;
        Step step = Step.Reading;
        try
        {
            // Each attempt reads the value again, because a handler may have changed it.
            RecordPart part = new(progress.Partition.Topic, IsKey: false, run[index].Headers);
            T value = await reader.ReadAsync(run.ValueOf(run[index]), part, progress.Cancelled);
            ConsumedRecord<T> record = RecordOf(value, progress.Partition, run, run[index], attempt);
            step = Step.Creating;
            await using AsyncServiceScope scope = scopes.CreateAsyncScope();
            var handler = (IRecordHandler<T>)scope.ServiceProvider.GetRequiredService(handlerType);
            step = Step.Handling;
            await (options.AttemptTimeout is { } timeout
                ? HandleWithinAsync(handler, record, timeout, progress.Cancelled)
                : handler.HandleAsync(record, progress.Cancelled));
            return null;
        }
        catch (Exception e)
        {
            span?.SetTag(MessagingTags.Error, MessagingTags.TypeOf(e)).SetStatus(ActivityStatusCode.Error, e.Message);
            step = step == Step.Reading && reader.IsInterruption(e) ? Step.Fetching : step;
            return new Failure(step, step == Step.Reading ? new UnreadableRecordException(StoredAt(progress, run, index), typeof(T), e) : e);
        }
    }

    private async Task RecoverAsync(PartitionProgress progress, RecordRun run, int index, Failure first)
    {
        Backoff backoff = new(options.Retry, Random.Shared);
        int attempt = 1;
        for (Failure? failure = first; failure is var (step, error); failure = await TryAsync(progress, run, index, attempt))
        {
            progress.Cancelled.ThrowIfCancellationRequested();
            if (step == Step.Reading || (step == Step.Handling && (attempt >= options.AttemptsMax || options.IsRetriable?.Invoke(error) == false)))
            {
                await GiveUpAsync(progress, StoredAt(progress, run, index), attempt, error);
                return;
            }
            ClientMetrics.Handled(progress.Partition, group, "retried", 1);
            Log.Retrying(log, attempt, group, run[index].Offset, progress.Partition, CauseOf(error));
            await Task.Delay(backoff.Next(), progress.Leaving);
            // A missing service or an outage of the registry is no fault of the record. Otherwise it would empty the topic into the dead letters.
            attempt += step == Step.Handling ? 1 : 0;
        }
    }

    private async Task GiveUpAsync(PartitionProgress progress, ConsumedRecord record, int attempts, Exception error)
    {
        if (options.OnFailure == HandlerFailure.StopPartition)
        {
            ExceptionDispatchInfo.Throw(error);
        }
        for (Backoff backoff = new(options.Retry, Random.Shared); ; await Task.Delay(backoff.Next(), progress.Leaving))
        {
            try
            {
                await deadLetters.WriteAsync(record, attempts, CauseOf(error), progress.Cancelled);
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

    private sealed record Failure(Step Step, Exception Error);
}
