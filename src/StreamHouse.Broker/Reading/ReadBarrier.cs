using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Reading;

/// <summary>
/// Reads lease rows for requests whose answer is only right if this process still leads the partition. Only one read of the metadata runs at a time,
/// and it serves all requests that arrived before it began. Later requests join the next read, because the current one may already have looked.
/// </summary>
internal sealed class ReadBarrier(ILeaseStore leases, TimeProvider clock, FetchOptions options)
{
    private readonly Lock _lock = new();
    private Round? _next;
    private bool _reading;
    private int _waiting;

    /// <summary>Reads the lease rows of partitions as of one moment after the call. Deleted partitions are missing.</summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.TimedOut"/> if the metadata did not answer within <see cref="FetchOptions.BarrierTimeout"/>;
    /// <see cref="BrokerErrorCode.Overloaded"/> if too many requests wait already.
    /// </exception>
    public async Task<IReadOnlyDictionary<TopicPartition, Lease>> ReadAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        TaskCompletionSource<IReadOnlyDictionary<TopicPartition, Lease>> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Join(answer, partitions))
        {
            _ = ReadRoundsAsync();
        }
        try
        {
            await using (clock.CreateTimer(static a => Expire(a), answer, options.BarrierTimeout, Timeout.InfiniteTimeSpan))
            await using (ct.UnsafeRegister(static (a, token) => Answer(a).TrySetCanceled(token), answer))
            {
                return await answer.Task;
            }
        }
        finally
        {
            lock (_lock)
            {
                _waiting--;
            }
        }
    }

    /// <summary>Reads why a writer does not lead its partition any more, or why that cannot be read. Null if it leads it.</summary>
    public async Task<(BrokerErrorCode Error, string Message)?> FindRefusalAsync(IFetchSource writer, CancellationToken ct)
    {
        try
        {
            return FindRefusal(writer, await ReadAsync([writer.Partition], ct));
        }
        catch (BrokerException e)
        {
            return (e.Code, e.Message);
        }
    }

    /// <summary>Tells why a writer does not lead its partition, according to its lease row. Null if it does.</summary>
    public static (BrokerErrorCode Error, string Message)? FindRefusal(IFetchSource writer, IReadOnlyDictionary<TopicPartition, Lease> rows)
    {
        if (!rows.TryGetValue(writer.Partition, out Lease? row) || row.TopicDeleted)
        {
            return (BrokerErrorCode.UnknownTopic, $"Topic '{writer.Topic}' was deleted.");
        }
        return writer.Confirm(row)
            ? null
            : (BrokerErrorCode.NotLeader, $"Another process leads this partition since epoch {row.Epoch}. Refresh the metadata.");
    }

    // True if no read is running; the caller must then start one.
    private bool Join(TaskCompletionSource<IReadOnlyDictionary<TopicPartition, Lease>> answer, IReadOnlyList<TopicPartition> partitions)
    {
        lock (_lock)
        {
            // Count requests that gave up, too: they stay in the next round until it begins.
            if (Math.Max(_waiting, _next?.Answers.Count ?? 0) >= options.WaitingFetchesMax)
            {
                throw new BrokerException(BrokerErrorCode.Overloaded,
                    $"{options.WaitingFetchesMax} reads wait already. Retry later, or raise Fetch:WaitingFetchesMax.");
            }
            _waiting++;
            _next ??= new Round();
            _next.Answers.Add(answer);
            _next.Partitions.UnionWith(partitions);
            bool first = !_reading;
            _reading = true;
            return first;
        }
    }

    private async Task ReadRoundsAsync()
    {
        await CurrentWork.MayBeLongAsync();
        while (true)
        {
            Round round;
            lock (_lock)
            {
                if (_next is null)
                {
                    _reading = false;
                    return;
                }
                round = _next;
                _next = null;
            }
            await ReadAsync(round);
        }
    }

    // Ends when all requests of the round have timed out, even if the call to the metadata hangs: later requests must not wait for it.
    private async Task ReadAsync(Round round)
    {
        using CancellationTokenSource limit = new(options.BarrierTimeout, clock);
        TaskCompletionSource over = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (limit.Token.UnsafeRegister(static o => ((TaskCompletionSource)o!).TrySetResult(), over))
        {
            _ = AnswerAsync(round, over, limit.Token);
            await over.Task;
        }
    }

    private async Task AnswerAsync(Round round, TaskCompletionSource over, CancellationToken limit)
    {
        try
        {
            IReadOnlyList<Lease> rows = await leases.ReadLeasesAsync([.. round.Partitions], limit);
            Dictionary<TopicPartition, Lease> byPartition = rows.ToDictionary(r => r.Partition);
            round.Answers.ForEach(a => a.TrySetResult(byPartition));
        }
#pragma warning disable CA1031 // Whatever it was belongs to those who wait.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Exception failure = e is OperationCanceledException or IOException ? Unconfirmed(e) : e;
            round.Answers.ForEach(a => a.TrySetException(failure));
        }
        over.TrySetResult();
    }

    private static void Expire(object? answer) => Answer(answer).TrySetException(Unconfirmed(null));

    private static TaskCompletionSource<IReadOnlyDictionary<TopicPartition, Lease>> Answer(object? answer) =>
        (TaskCompletionSource<IReadOnlyDictionary<TopicPartition, Lease>>)answer!;

    private static BrokerException Unconfirmed(Exception? cause) => new(
        BrokerErrorCode.TimedOut,
        $"The metadata store did not confirm in time that this process leads the partition{(cause is null ? "." : $": {cause.Message}")} Retry.",
        cause);

    private sealed class Round
    {
        public List<TaskCompletionSource<IReadOnlyDictionary<TopicPartition, Lease>>> Answers { get; } = [];

        public HashSet<TopicPartition> Partitions { get; } = [];
    }
}
