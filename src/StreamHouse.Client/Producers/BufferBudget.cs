using StreamHouse.Client.Async;

namespace StreamHouse.Client.Producers;

/// <summary>
/// Limits the bytes of records that await acknowledgement. Senders above the limit wait in first-in, first-out order.
/// </summary>
/// <param name="bytesMax">The limit.</param>
internal sealed class BufferBudget(long bytesMax)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Waiter> _waiters = [];
    private long _used;
    private int _waiting;

    /// <summary>Bytes in use.</summary>
    public long UsedBytes => Volatile.Read(ref _used);

    /// <summary>Takes bytes if they are free and no sender waits for them.</summary>
    public bool TryTake(long bytes)
    {
        if (Volatile.Read(ref _waiting) != 0)
        {
            return false;
        }
        if (Interlocked.Add(ref _used, bytes) <= bytesMax)
        {
            return true;
        }
        Release(bytes);
        return false;
    }

    /// <summary>Takes bytes, and waits until they are free.</summary>
    /// <exception cref="StreamHouseException">The request exceeds the whole budget.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled and nothing was taken.</exception>
    public async Task TakeAsync(long bytes, CancellationToken ct)
    {
        if (bytes > bytesMax)
        {
            throw new StreamHouseException(
                StreamHouseErrorCode.BatchTooLarge,
                $"A record of {bytes} bytes exceeds the producer's buffer of {bytesMax} bytes. Raise {nameof(ProducerOptions.BufferBytesMax)}.");
        }
        Waiter waiter = new(bytes);
        LinkedListNode<Waiter> node;
        lock (_gate)
        {
            node = _waiters.AddLast(waiter);
            Interlocked.Increment(ref _waiting);
            GrantLocked();
        }
        using (ct.UnsafeRegister(static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), waiter.Granted))
        {
            try
            {
                await waiter.Granted.Task.OffContext();
            }
            catch (OperationCanceledException)
            {
                Forget(node);
                throw;
            }
        }
    }

    /// <summary>Returns bytes.</summary>
    public void Release(long bytes)
    {
        Interlocked.Add(ref _used, -bytes);
        if (Volatile.Read(ref _waiting) != 0)
        {
            lock (_gate)
            {
                GrantLocked();
            }
        }
    }

    private void GrantLocked()
    {
        while (_waiters.First is { } first)
        {
            long bytes = first.Value.Bytes;
            if (Interlocked.Add(ref _used, bytes) > bytesMax)
            {
                // A concurrent release has seen _waiting and grants after this one.
                Interlocked.Add(ref _used, -bytes);
                return;
            }
            _waiters.RemoveFirst();
            Interlocked.Decrement(ref _waiting);
            if (!first.Value.Granted.TrySetResult())
            {
                Interlocked.Add(ref _used, -bytes);
            }
        }
    }

    private void Forget(LinkedListNode<Waiter> node)
    {
        lock (_gate)
        {
            if (node.List is not null)
            {
                _waiters.Remove(node);
                Interlocked.Decrement(ref _waiting);
                GrantLocked();
            }
        }
    }

    private sealed record Waiter(long Bytes)
    {
        public TaskCompletionSource Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
