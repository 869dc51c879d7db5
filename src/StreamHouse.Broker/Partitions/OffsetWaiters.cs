using StreamHouse.Contracts;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// Callers that wait until one of a partition's marks reaches an offset. Not safe for concurrent use: the partition's lock guards it.
/// </summary>
internal sealed class OffsetWaiters
{
    private List<(long Offset, TaskCompletionSource Done)>? _waiting;

    /// <summary>Returns a task that completes when the mark reaches <paramref name="offset"/>.</summary>
    public Task AddAsync(long offset, CancellationToken ct)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        (_waiting ??= []).RemoveAll(static w => w.Done.Task.IsCompleted);
        _waiting.Add((offset, done));
        return ct.CanBeCanceled ? UntilCancelledAsync(done, ct) : done.Task;
    }

    /// <summary>Completes the waits for offsets up to <paramref name="mark"/>.</summary>
    public void OnReached(long mark)
    {
        for (int i = (_waiting?.Count ?? 0) - 1; i >= 0; i--)
        {
            if (_waiting![i].Offset <= mark || _waiting[i].Done.Task.IsCompleted)
            {
                _waiting[i].Done.TrySetResult();
                _waiting.RemoveAt(i);
            }
        }
    }

    /// <summary>Fails all waits, because the partition is closed.</summary>
    public void FailAll(BrokerErrorCode error, string message)
    {
        foreach ((_, TaskCompletionSource done) in _waiting ?? [])
        {
            done.TrySetException(new BrokerException(error, message));
        }
        _waiting = null;
    }

    private static async Task UntilCancelledAsync(TaskCompletionSource done, CancellationToken ct)
    {
        await using (ct.UnsafeRegister(static (d, token) => ((TaskCompletionSource)d!).TrySetCanceled(token), done))
        {
            await done.Task;
        }
    }
}
