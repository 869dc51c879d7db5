using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Services.Budgets;

/// <summary>
/// Limits the memory of the fetch answers of all front ends that are being read or sent. The closer it is to the limit, the less a fetch may read. At
/// the limit fetches wait in a queue. If no memory is free by the end of a client's wait, its answer has no records.
/// </summary>
internal sealed class FetchMemory(long limitBytes, TimeProvider clock) : IFetchBudget
{
    // A fetch may reserve at most this fraction of the free memory, so that others find some, too.
    private const int Share = 8;

    // The default max.message.bytes of topics. The first batch is read even if it is larger than the client's limits.
    private const int BatchBytes = (1 << 20) + 12;

    // Fetches that do not wait for data wait here all the same. Otherwise they would never get memory.
    private static readonly TimeSpan WaitMin = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly LinkedList<Claim> _waiting = [];
    private readonly int _reservedMin = (int)Math.Min(limitBytes, BatchBytes);
    private readonly long _createdAt = clock.GetTimestamp();
    private long _held;

    public long LimitBytes => limitBytes;

    /// <summary>Bytes reserved or held.</summary>
    public long Held => Volatile.Read(ref _held);

    /// <summary>Whether a fetch waits for memory.</summary>
    public bool IsContested
    {
        get
        {
            lock (_gate)
            {
                return _waiting.Count > 0;
            }
        }
    }

    /// <inheritdoc/>
    public ValueTask<int> ReserveAsync(int bytesMax, TimeSpan wait, CancellationToken ct) => ReserveAsync(bytesMax, wait, TimeSpan.Zero, ct);

    /// <summary>Reserves bytes, and waits in the queue as if the wait ended earlier by <paramref name="lead"/>.</summary>
    public ValueTask<int> ReserveAsync(int bytesMax, TimeSpan wait, TimeSpan lead, CancellationToken ct)
    {
        wait = wait < WaitMin ? WaitMin : wait;
        LinkedListNode<Claim> claim;
        lock (_gate)
        {
            if (_waiting.Count == 0 && HasRoom)
            {
                return ValueTask.FromResult(Grant(bytesMax));
            }
            claim = Enqueue(new Claim(bytesMax, clock.GetElapsedTime(_createdAt) + wait - lead));
        }
        return WaitAsync(claim, wait, ct);
    }

    /// <inheritdoc/>
    public void Release(long bytes)
    {
        lock (_gate)
        {
            _held -= bytes;
            while (_waiting.First is { } first && HasRoom)
            {
                _waiting.RemoveFirst();
                first.Value.Granted.SetResult(Grant(first.Value.BytesMax));
            }
        }
    }

    // A single fetch may always read.
    private bool HasRoom => _held <= 0 || _held + _reservedMin <= limitBytes;

    // The earliest deadline comes first. Otherwise a fetch with a short wait would leave the queue before its turn, every time.
    private LinkedListNode<Claim> Enqueue(Claim claim)
    {
        LinkedListNode<Claim>? before = _waiting.Last;
        while (before is not null && before.Value.Deadline > claim.Deadline)
        {
            before = before.Previous;
        }
        return before is null ? _waiting.AddFirst(claim) : _waiting.AddAfter(before, claim);
    }

    private int Grant(int bytesMax)
    {
        long share = Math.Min(bytesMax, (limitBytes - _held) / Share);
        int granted = (int)Math.Max(_reservedMin, share);
        _held += granted;
        return granted;
    }

    private async ValueTask<int> WaitAsync(LinkedListNode<Claim> claim, TimeSpan wait, CancellationToken ct)
    {
        try
        {
            return await claim.Value.Granted.Task.WaitAsync(wait, clock, ct);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            lock (_gate)
            {
                if (claim.List is not null)
                {
                    _waiting.Remove(claim);
                    ct.ThrowIfCancellationRequested();
                    return 0;
                }
            }
            // The memory was granted at the same moment.
            return await claim.Value.Granted.Task;
        }
    }

    private sealed class Claim(int bytesMax, TimeSpan deadline)
    {
        public int BytesMax => bytesMax;

        public TimeSpan Deadline => deadline;

        public TaskCompletionSource<int> Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
