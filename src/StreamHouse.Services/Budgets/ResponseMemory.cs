using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Services.Budgets;

/// <summary>
/// Lets the reads of gRPC and HTTP share the <see cref="FetchMemory"/>. These protocols copy the records into each response, so the copy counts too,
/// until it is sent. While reads wait for memory, a request whose client does not receive its response is aborted.
/// </summary>
internal sealed class ResponseMemory(FetchMemory memory, TimeProvider clock) : IFetchBudget
{
    /// <summary>How long a client may take to receive a response while reads wait for memory.</summary>
    public static readonly TimeSpan SendTimeMax = TimeSpan.FromSeconds(5);

    /// <summary>How long a read waits for memory: long enough to abort stalled responses, and shorter than the timeouts of clients.</summary>
    public static readonly TimeSpan WaitMax = SendTimeMax + TimeSpan.FromSeconds(3);

    // A read is charged for whole buffers. With a smaller reservation, reads of small batches would end early.
    private const int ReservedBytesMin = 4 << 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly LinkedList<Copy> _oldestFirst = [];
    private bool _isWatching;

    /// <summary>Reserves bytes for the records and their copy. Never returns zero, because clients would take that for the end of the log.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>: no memory became free in time.</exception>
    public async ValueTask<int> ReserveAsync(int bytesMax, TimeSpan wait, CancellationToken ct) =>
        await memory.ReserveAsync(Math.Max(ReservedBytesMin, 2 * bytesMax), WaitMax, ct) is > 0 and var reserved
            ? reserved
            : throw new BrokerException(BrokerErrorCode.Overloaded, "Other reads use up the memory (Kafka:FetchesBytesMax). Try again shortly.");

    /// <inheritdoc/>
    public void Release(long bytes) => memory.Release(bytes);

    /// <summary>Counts the copy of some records in a response. Dispose the result when the response is sent, and before the request ends.</summary>
    public IDisposable Hold(long bytes, HttpContext request)
    {
        Copy copy = new(this, bytes, request, clock.GetTimestamp());
        memory.Release(-bytes);
        bool wasWatching;
        lock (_lock)
        {
            _oldestFirst.AddLast(copy.Node);
            (wasWatching, _isWatching) = (_isWatching, true);
        }
        if (!wasWatching)
        {
            _ = WatchAsync();
        }
        return copy;
    }

    private async Task WatchAsync()
    {
        do
        {
            await Task.Delay(CheckInterval, clock);
        }
        while (AbortStalled());
    }

    // Aborts under the lock, because Kestrel reuses a context after the end of its request. Returns false if there is nothing left to watch.
    private bool AbortStalled()
    {
        bool isContested = memory.IsContested;
        lock (_lock)
        {
            while (isContested && _oldestFirst.First?.Value is { } oldest && clock.GetElapsedTime(oldest.Since) >= SendTimeMax)
            {
                _oldestFirst.RemoveFirst();
                oldest.Request.Abort();
            }
            return _isWatching = _oldestFirst.Count > 0;
        }
    }

    private void End(Copy copy)
    {
        lock (_lock)
        {
            copy.Node.List?.Remove(copy.Node);
        }
        memory.Release(copy.Bytes);
    }

    private sealed class Copy(ResponseMemory owner, long bytes, HttpContext request, long since) : IDisposable
    {
        public long Bytes => bytes;

        public HttpContext Request => request;

        public long Since => since;

        public LinkedListNode<Copy> Node => field ??= new(this);

        public void Dispose() => owner.End(this);
    }
}
