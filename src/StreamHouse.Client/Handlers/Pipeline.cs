using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client.Async;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Client.Retries;
using static StreamHouse.Client.Handlers.HandlerCalls;

namespace StreamHouse.Client.Handlers;

/// <summary>The rules that consumers and queues share: when a record runs, which failures count, and when it is dead. Thread-safe.</summary>
internal sealed class Pipeline
{
    private static readonly TimeSpan ObstaclePauseMax = TimeSpan.FromSeconds(30), CloseTimeMax = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<Job, string> _obstacles = new();
    private readonly HandlerCalls _calls;

    public Pipeline(IServiceProvider services, StreamHouseClient client, HandlerSet handlers)
    {
        (Client, Handlers) = (client, handlers);
        Logger = services.GetService<ILoggerFactory>()?.CreateLogger("StreamHouse.Client.Handlers") ?? NullLogger.Instance;
        _calls = new HandlerCalls(handlers, client, services, Logger);
        // A queue's own topic of letters gets those of the server.
        Letters = new DeadLetters(client, handlers.Topic, handlers.Group, handlers.IsQueue ? null : handlers.Shared.DeadLetterTopic);
    }

    public StreamHouseClient Client { get; }

    public HandlerSet Handlers { get; }

    public ILogger Logger { get; }

    public DeadLetters Letters { get; }

    /// <summary>Why records do not succeed now, or null.</summary>
    public string? Trouble => _obstacles.Values.FirstOrDefault() ?? _calls.Trouble;

    /// <summary>Makes the next attempt, unless the record must wait. A failure after <paramref name="stopped"/> throws a cancellation.</summary>
    /// <exception cref="UnreadableRecordException">A consumer has the wrong serializer.</exception>
    public async ValueTask<Verdict> AttemptAsync(Job job, CancellationToken ct, CancellationToken leaving, CancellationToken stopped)
    {
        if (CheckSchedule(job.Record) is { } early)
        {
            return early;
        }
        if (job.AttemptsMax != 0 && _calls.Outage.PauseOf(hasFailed: job.Failures > 0) is { } pause)
        {
            return new(job.Failures > 0 ? Outcome.Waits : Outcome.Paused, pause);
        }
        try
        {
            Failure? failure = await _calls.TryAsync(job, ct).OffContext();
            failure = failure is { Step: Step.Preparing } ? await PassAsync(job, failure, ct, leaving).OffContext() : failure;
            if (failure is null)
            {
                if (job.Failures > 0)
                {
                    _calls.Outage.Recovered();
                }
                return new(Outcome.Done);
            }
            stopped.ThrowIfCancellationRequested();
            return Judge(job, failure, ct.IsCancellationRequested);
        }
        catch (UnknownTypeException e)
        {
            return new(Outcome.Waits, e.Pause);
        }
    }

    /// <summary>Handles the next records in one call, if they suit one batch handler. If they are not done, each must get its own attempt.</summary>
    public async Task<(int Count, bool IsDone)> TryBatchAsync(Func<int, Job?> next, CancellationToken ct)
    {
        List<Job> batch = [];
        HandlerRoute? route = null;
        while (!_calls.Outage.IsOn && batch.Count < (route?.Options.BatchSize ?? 1)
            && next(batch.Count) is { Attempt: 1 } job && CheckSchedule(job.Record) is null
            && await _calls.TryReadForBatchAsync(job, ct).OffContext() is { } own && (route is null || (route == own && own.MayShare(batch[0], job))))
        {
            route = own;
            batch.Add(job);
        }
        if (batch.Count < 2)
        {
            return (1, false);
        }
        Failure? failure = await _calls.TryBatchAsync(route!, [.. batch], ct).OffContext();
        if (failure is not null)
        {
            Log.BatchFailed(Logger, Handlers.Group, batch.Count, Handlers.Topic, CauseOf(failure.Error));
        }
        return (batch.Count, failure is null);
    }

    public void ReportDeath(Job job, Exception error)
    {
        ClientMetrics.Handled(job.Partition, Handlers.Group, "dead_letter", 1);
        Log.Dead(Logger, Handlers.Group, job.Record.Offset, job.Partition, CauseOf(error), error);
    }

    public async Task CloseAsync() => await Letters.DisposeAsync().AsTask().WaitAsync(CloseTimeMax).EndOffContext();

    // The program's rules are about its own exceptions.
    private static bool? Ask(Func<Exception, bool>? rule, Exception error) => error is InboxUnavailableException ? null : rule?.Invoke(error);

    // For a queue, the server applies the same rule. A time in seconds would lie in 1970.
    private Verdict? CheckSchedule(ConsumedRecord record)
    {
        TimeSpan delayMax = Handlers.Shared.DelayMax;
        if (delayMax == TimeSpan.Zero || record.Headers.ValueOf(QueueClient.DeliverAtHeader) is not { } text)
        {
            return null;
        }
        bool isTime = long.TryParse(text.Span, NumberStyles.None, CultureInfo.InvariantCulture, out long dueMs)
            && (dueMs < 1_000_000_000 || dueMs >= record.TimestampMs / 100);
        long aheadMs = dueMs - Client.Time.GetUtcNow().ToUnixTimeMilliseconds();
        if (isTime && aheadMs <= delayMax.TotalMilliseconds)
        {
            return aheadMs > 0 ? new(Outcome.Waits, TimeSpan.FromMilliseconds(aheadMs)) : null;
        }
        InvalidDataException error = new(isTime
            ? $"Its deliverAt is further ahead than {nameof(HandlerOptions.DelayMax)}. Handle such records with AddQueue."
            : $"The header {QueueClient.DeliverAtHeader} is not a number of milliseconds since 1970.");
        return new(Outcome.Dead, Failure: new(Step.Reading, error, Handlers.Shared));
    }

    // A missing service or an outage of the registry is no fault of the record. Otherwise it would empty the topic into the dead letters.
    private async Task<Failure?> PassAsync(Job job, Failure first, CancellationToken ct, CancellationToken leaving)
    {
        Backoff backoff = new(first.Options.Retry with { BackoffMax = ObstaclePauseMax }, Random.Shared);
        Failure? failure = first;
        try
        {
            for (; failure is { Step: Step.Preparing }; failure = await _calls.TryAsync(job, ct).OffContext())
            {
                _obstacles[job] = CauseOf(failure.Error);
                ReportRetry(job, failure.Error);
                await Task.Delay(backoff.Next(), Client.Time, leaving).OffContext();
            }
            return failure;
        }
        finally
        {
            _obstacles.TryRemove(job, out _);
        }
    }

    private Verdict Judge(Job job, Failure failure, bool isCancelled)
    {
        (Step step, Exception error, HandlerOptions options) = failure;
        if (!isCancelled && (step == Step.Reading || Ask(options.IsRetriable, error) == false))
        {
            return new(Outcome.Dead, Failure: failure);
        }
        TimeSpan? pause = job.AttemptsMax != 0 && options.OutageMax > TimeSpan.Zero ? Spare(job, failure) : null;
        bool isLast = pause is null && job.AttemptsMax != 0 && job.Counted >= (job.AttemptsMax ?? options.AttemptsMax);
        if (!isLast)
        {
            ReportRetry(job, error);
        }
        job.Failures = job.Attempt;
        job.Counted += isLast || pause is not null ? 0 : 1;
        return new(isLast ? Outcome.Dead : pause is null ? Outcome.Failed : Outcome.Waits, pause ?? default, failure);
    }

    // Returns the record's pause if its failure belongs to an outage.
    private TimeSpan? Spare(Job job, Failure failure)
    {
        (Exception error, string cause, TimeSpan most) = (failure.Error, CauseOf(failure.Error), failure.Options.OutageMax);
        bool? isOutage = Ask(failure.Options.IsOutage, error);
        if (isOutage == false)
        {
            return null;
        }

        // A handler's own provider can be down while the other handlers of the worker succeed.
        bool isRemote = isOutage == true || Outage.IsRemote(error);
        TimeSpan? own = failure.Outage?.Failed(job, isOutage == true, cause, failure.Outage.AgeMaxOf(isRemote, most));
        TimeSpan? common = _calls.Outage.Failed(job, isOutage == true, cause, _calls.Outage.AgeMaxOf(isRemote, most));
        return common ?? own ?? (Outage.IsDown(error) ? _calls.Outage.SpareAlone(job, cause, most) : null);
    }

    private void ReportRetry(Job job, Exception error)
    {
        ClientMetrics.Handled(job.Partition, Handlers.Group, "retried", 1);
        Log.Retrying(Logger, job.Attempt, Handlers.Group, job.Record.Offset, job.Partition, CauseOf(error), error);
    }
}
