namespace StreamHouse.FrontEnds.Kafka.Frames;

/// <summary>
/// Counts the bytes of all requests that are in progress or arriving. At the limit, connections wait in order before they read on.
/// </summary>
/// <param name="bytesMax">
/// The limit. One huge request at a time may exceed it, because the requests in progress may themselves wait for others behind it.
/// </param>
/// <param name="smallBytes">Requests up to this size have a limit of their own, a quarter of the other, so that heartbeats never wait for large ones.</param>
internal sealed class RequestMemory(long bytesMax, int smallBytes = 0)
{
    private readonly Lock _gate = new();
    private readonly Queue<(TaskCompletionSource Granted, int Bytes)> _waiting = new();
    private readonly RequestMemory? _small = smallBytes > 0 ? new RequestMemory(bytesMax / 4) : null;
    private long _used;
    private bool _hasHuge;

    /// <summary>Reserved bytes.</summary>
    public long Used => Volatile.Read(ref _used) + (_small?.Used ?? 0);

    /// <summary>Whether a connection is waiting for memory.</summary>
    public bool IsContested
    {
        get
        {
            lock (_gate)
            {
                return _waiting.Count > 0 || _small?.IsContested == true;
            }
        }
    }

    /// <summary>Reserves bytes. Tasks complete in call order, when their bytes are available. Return them with <see cref="Release"/>.</summary>
    public ValueTask ReserveAsync(int bytes)
    {
        if (_small is not null && bytes <= smallBytes)
        {
            return _small.ReserveAsync(bytes);
        }
        lock (_gate)
        {
            if (_waiting.Count == 0 && TryTake(bytes))
            {
                return ValueTask.CompletedTask;
            }
            TaskCompletionSource granted = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue((granted, bytes));
            return new ValueTask(granted.Task);
        }
    }

    /// <summary>Returns reserved bytes.</summary>
    public void Release(int bytes)
    {
        if (_small is not null && bytes <= smallBytes)
        {
            _small.Release(bytes);
            return;
        }
        lock (_gate)
        {
            _used -= bytes;
            _hasHuge &= !IsHuge(bytes);
            while (_waiting.TryPeek(out (TaskCompletionSource Granted, int Bytes) next) && TryTake(next.Bytes))
            {
                _waiting.Dequeue();
                next.Granted.SetResult();
            }
        }
    }

    private bool IsHuge(int bytes) => bytes > bytesMax / 4 * 3;

    private bool TryTake(int bytes)
    {
        if (_used + bytes > bytesMax && (!IsHuge(bytes) || _hasHuge))
        {
            return false;
        }
        _used += bytes;
        _hasHuge |= IsHuge(bytes);
        return true;
    }
}
