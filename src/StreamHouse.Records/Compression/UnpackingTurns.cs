namespace StreamHouse.Records.Compression;

/// <summary>
/// Limits how many large batches are decompressed at a time. Only decompressing shows that a batch is large, so the reader's thread waits here, in
/// the order of arrival. A reader must end its turn before it awaits anything. Thread-safe.
/// </summary>
/// <param name="count">The number of turns.</param>
/// <param name="patience">
/// If no turn ends for this long, the next reader gets an extra one. It may hold a lock for which the owner of a turn waits.
/// </param>
internal sealed class UnpackingTurns(int count, TimeSpan patience)
{
    /// <summary>A batch of up to this size needs no turn. An event loop decompresses no more, so it never waits.</summary>
    public const int FreeBytes = 2 << 20;

    // The server's MemoryBudget has a share for the arrays of these turns.
    private const long MemoryBytesOfTurn = 2L << 30;

    private readonly object _gate = new();
    private readonly Stack<WeakReference<byte[]>> _arrays = [];
    private long _asked;
    private long _begun;
    private int _running;

    /// <summary>The turns of all servers in this process.</summary>
    public static UnpackingTurns OfProcess { get; } = new(CountIn(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes), TimeSpan.FromSeconds(5));

    /// <summary>The readers that have a turn.</summary>
    public int Running => Volatile.Read(ref _running);

    /// <summary>The readers that wait for one.</summary>
    public int Waiting
    {
        get
        {
            lock (_gate)
            {
                return (int)(_asked - _begun);
            }
        }
    }

    /// <summary>Returns the turns of a process: one for each 2 GiB that the runtime may use.</summary>
    public static int CountIn(long processBytes) => (int)Math.Max(1, processBytes / MemoryBytesOfTurn);

    /// <summary>Waits for a turn. Returns the array of an earlier turn, or an empty one if the garbage collector has freed that.</summary>
    public byte[] Begin()
    {
        lock (_gate)
        {
            long ticket = _asked++;
            for (bool isOverdue = false; ticket != _begun || (_running >= count && !isOverdue);)
            {
                bool isNext = ticket == _begun;
                isOverdue = !Monitor.Wait(_gate, isNext ? patience : Timeout.InfiniteTimeSpan);
            }

            _begun++;
            _running++;
            Monitor.PulseAll(_gate);
            return _arrays.TryPop(out WeakReference<byte[]>? left) && left.TryGetTarget(out byte[]? array) ? array : [];
        }
    }

    /// <summary>Ends a turn, and leaves its array to the next one.</summary>
    public void End(byte[] array)
    {
        lock (_gate)
        {
            _running--;
            Monitor.PulseAll(_gate);
            _arrays.Push(new(array));
        }
    }
}
