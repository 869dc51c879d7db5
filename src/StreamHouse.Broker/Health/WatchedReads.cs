using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.Health;

/// <summary>
/// The object store as readers use it. Notes whether reads get responses, and can end those that hang, so that their clients ask another server.
/// </summary>
#pragma warning disable CA1001 // The token source has no timer and no wait handle, so it holds nothing to free.
internal sealed class WatchedReads(IObjectStore inner, TimeProvider clock) : IObjectStore
#pragma warning restore CA1001
{
    private readonly Lock _lock = new();
    private CancellationTokenSource? _allowed = new();
    private long _answeredAt = clock.GetTimestamp();
    private long? _unansweredSince;

    public string Location => inner.Location;

    public bool IsLocal => inner.IsLocal;

    public bool IsFull => inner.IsFull;

    public StoreRoom? Room => inner.Room;

    /// <summary>When the last read succeeded, and when the first one after it began. Both are timestamps of the clock.</summary>
    public (long AnsweredAt, long? UnansweredSince) Times
    {
        get
        {
            lock (_lock)
            {
                return (_answeredAt, _unansweredSince);
            }
        }
    }

    /// <summary>Fails the reads in flight and all further ones at once, or ends this.</summary>
    public void SetRefusing(bool isRefusing)
    {
        CancellationTokenSource? ended;
        lock (_lock)
        {
            ended = isRefusing ? _allowed : null;
            _allowed = isRefusing ? null : _allowed ?? new CancellationTokenSource();
        }
        ended?.Cancel();
    }

    public async Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        // The servers' disks may answer this read, so it says nothing about the bucket.
        if (SegmentKeys.IsParked(key))
        {
            return await inner.ReadAsync(key, position, destination, ct);
        }
        CancellationToken allowed;
        lock (_lock)
        {
            allowed = _allowed?.Token ?? throw Refusal();
        }
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(ct, allowed);
        try
        {
            return await ProbeAsync(key, position, destination, either.Token);
        }
        catch (OperationCanceledException) when (allowed.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            throw Refusal();
        }
    }

    /// <summary>Reads even while other reads are refused.</summary>
    public async Task<int> ProbeAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        lock (_lock)
        {
            _unansweredSince ??= clock.GetTimestamp();
        }
        try
        {
            int bytes = await inner.ReadAsync(key, position, destination, ct);
            NoteAnswer();
            return bytes;
        }
        catch (ObjectNotFoundException)
        {
            NoteAnswer();
            throw;
        }
    }

    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) => inner.PutAsync(key, content, ct);

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        inner.ListAsync(prefix, after, limit, ct);

    public Task DeleteAsync(string key, CancellationToken ct) => inner.DeleteAsync(key, ct);

    public PinnedRange? TryPin(string key, long position, int length) => inner.TryPin(key, position, length);

    public void ReportDamage(string key) => inner.ReportDamage(key);

    public Task CheckAsync(CancellationToken ct) => inner.CheckAsync(ct);

    private void NoteAnswer()
    {
        lock (_lock)
        {
            (_answeredAt, _unansweredSince) = (clock.GetTimestamp(), null);
        }
    }

    private ObjectStoreException Refusal() =>
        new($"This server cannot read from {Location}, but other servers can. Ask one of them.") { IsTransient = true };
}
