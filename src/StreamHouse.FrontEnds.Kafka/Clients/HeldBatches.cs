using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.FrontEnds.Kafka.Clients;

/// <summary>Holds one connection's batches for closed children, so that a producer with few retries outlasts a split. Thread-safe.</summary>
/// <remarks>
/// A held batch delays the later responses. The producer may still have batches with moved keys, which their parent takes only for a while. So a
/// moved key ends all waits, and a child's first wait is short. The child then refuses the batch, and the producer sends it again.
/// </remarks>
internal sealed class HeldBatches(ITopicCatalog topics, TimeProvider clock, CancellationToken ending)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    // Half of the default time for which a parent waits for moved keys.
    private static readonly TimeSpan FirstWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(45);

    private readonly Lock _lock = new();
    private readonly List<Held> _held = [];

    // The number of batches with moved keys when each child last refused.
    private readonly Dictionary<TopicPartition, long> _refusedAt = [];
    private long _movedBatches;
    private long _firstHeldAt;
    private volatile bool _isWatching;

    /// <summary>Whether batches may be waiting.</summary>
    public bool IsHolding => _isWatching;

    /// <summary>Appends a batch after the held ones of its partition, and after a wait if that is closed.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="timeout">The request's timeout. The wait leaves a quarter of it to the append.</param>
    /// <param name="isAnswered">False for acks=0. Such a batch always waits, because a refusal would lose it.</param>
    /// <param name="append">Passes the batch to the broker. It is called once.</param>
    public Task<AppendResult> Append(TopicPartition partition, TimeSpan timeout, bool isAnswered, Func<Task<AppendResult>> append)
    {
        lock (_lock)
        {
            long now = clock.GetTimestamp();
            if (_held.Count == 0 && !_refusedAt.Keys.Any(IsClosed))
            {
                _refusedAt.Clear();
                (_movedBatches, _firstHeldAt) = (0, now);
            }
            Held held = new(partition, now, timeout * 0.75 < WaitMax ? timeout * 0.75 : WaitMax, isAnswered, append);
            if (!_held.Exists(earlier => earlier.Partition == partition) && !MustWait(held))
            {
                return Release(held);
            }
            _held.Add(held);
            if (!_isWatching)
            {
                _isWatching = true;
                _ = WatchAsync();
            }
            return held.Answer.Task.Unwrap();
        }
    }

    /// <summary>Notes that the producer has sent a parent a moved key.</summary>
    public void NoteMovedKey()
    {
        lock (_lock)
        {
            _movedBatches++;
            ReleaseDue();
        }
    }

    private bool IsClosed(TopicPartition partition) => topics.Find(partition.Topic)?.Splits?.Of(partition.Partition) is { IsOpen: false };

    private bool MustWait(Held held) => IsClosed(held.Partition) && !ending.IsCancellationRequested && clock.GetElapsedTime(held.Since) < held.Limit
        && (!held.IsAnswered || (_refusedAt.TryGetValue(held.Partition, out long moved)
            ? moved == _movedBatches : _movedBatches == 0 && clock.GetElapsedTime(_firstHeldAt) < FirstWait));

    private Task<AppendResult> Release(Held held)
    {
        if (IsClosed(held.Partition))
        {
            _refusedAt[held.Partition] = _movedBatches;
        }
        return held.Append();
    }

    // The batches of a partition leave together, in their order.
    private void ReleaseDue()
    {
        HashSet<TopicPartition> due = [.. _held.Where(held => !MustWait(held)).Select(held => held.Partition)];
        List<Held> leaving = _held.FindAll(held => due.Contains(held.Partition));
        _held.RemoveAll(held => due.Contains(held.Partition));
        foreach (Held held in leaving)
        {
            try
            {
                held.Answer.SetResult(Release(held));
            }
            catch (Exception e)
            {
                held.Answer.SetException(e);
            }
        }
    }

    private async Task WatchAsync()
    {
        while (true)
        {
            await Task.Delay(Interval, clock, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            lock (_lock)
            {
                ReleaseDue();
                if (_held.Count == 0)
                {
                    _isWatching = false;
                    return;
                }
            }
        }
    }

    private sealed record Held(TopicPartition Partition, long Since, TimeSpan Limit, bool IsAnswered, Func<Task<AppendResult>> Append)
    {
        public TaskCompletionSource<Task<AppendResult>> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
