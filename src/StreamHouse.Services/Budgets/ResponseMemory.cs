using Microsoft.AspNetCore.Connections.Features;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Services.Security;

namespace StreamHouse.Services.Budgets;

/// <summary>
/// Lets the reads of gRPC and HTTP share the <see cref="FetchMemory"/>. These protocols copy the records into each response, so the copy counts too,
/// until it is sent. While reads wait for memory, a request whose client does not receive its response is aborted.
/// </summary>
/// <remarks>Large responses of one front end wait once it holds half of the memory. So stalled clients leave room for others.</remarks>
internal sealed class ResponseMemory(FetchMemory memory, TimeProvider clock) : IFetchBudget
{
    /// <summary>How long a client may take to receive a response while reads wait for memory.</summary>
    public static readonly TimeSpan SendTimeMax = TimeSpan.FromSeconds(5);

    /// <summary>How long a read waits for memory: long enough to abort stalled responses, and shorter than the timeouts of clients.</summary>
    public static readonly TimeSpan WaitMax = SendTimeMax + TimeSpan.FromSeconds(3);

    // A read is charged for whole buffers. With a smaller reservation, reads of small batches would end early.
    private const int ReservedBytesMin = 4 << 20;

    // A smaller response leaves at once, even if its client does not read.
    private const int LargeBytes = 64 << 10;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly LinkedList<Copy> _oldestFirst = [];
    private readonly LinkedList<Copy> _aborted = [];
    private readonly FetchMemory _half = new(memory.LimitBytes / 2, clock);
    private bool _isWatching;

    /// <summary>Whether a read waits for memory.</summary>
    public bool IsContested => memory.IsContested || _half.IsContested;

    public static BrokerException Refusal() =>
        new(BrokerErrorCode.Overloaded, "Other reads use up the memory (Kafka:FetchesBytesMax). Try again shortly.");

    /// <summary>Reserves bytes for the records and their copy. Never returns zero, because clients would take that for the end of the log.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>: no memory became free in time.</exception>
    public async ValueTask<int> ReserveAsync(int bytesMax, TimeSpan wait, CancellationToken ct) =>
        await memory.ReserveAsync(Math.Max(ReservedBytesMin, 2 * bytesMax), WaitMax, ct) is > 0 and var reserved
            ? reserved
            : throw Refusal();

    /// <inheritdoc/>
    public void Release(long bytes) => memory.Release(bytes);

    /// <summary>Reads records that a response will copy. A large result waits until this front end has room for it.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>: no memory became free in time.</exception>
    public ValueTask<FetchResult> ReadAsync(CheckedFetch fetch, FetchRequest request, CancellationToken ct) =>
        ReadAsync(fetch, request, SendTimeMax + CheckInterval, ct);

    /// <summary>Reads for a stream. It lets single reads go first, because hundreds of stalled streams would ask again and again.</summary>
    public ValueTask<FetchResult> ReadForStreamAsync(CheckedFetch fetch, FetchRequest request, CancellationToken ct) =>
        ReadAsync(fetch, request, TimeSpan.Zero, ct);

    /// <summary>Counts the copy of some records in a response. Dispose the result when the response is sent, and before the request ends.</summary>
    public IDisposable Hold(long bytes, HttpContext request)
    {
        Copy copy = new(this, bytes, request, clock.GetTimestamp());
        Count(bytes);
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

    /// <summary>Counts bytes of a response. They are negative if they were freed.</summary>
    public void Count(long bytes)
    {
        _half.Release(-bytes);
        memory.Release(-bytes);
    }

    /// <summary>Counts more bytes of a large response, if they fit. Its first ones may exceed the limit, so that any record can go.</summary>
    public bool TryCount(long bytes, bool isFirst)
    {
        bool fits = _half.Held + bytes <= memory.LimitBytes || (isFirst && _half.Held < _half.LimitBytes);
        Count(fits ? bytes : 0);
        return fits;
    }

    /// <summary>Waits until this front end holds less than half of the memory. False if that takes too long.</summary>
    public async ValueTask<bool> WaitForRoomAsync(CancellationToken ct)
    {
        int granted = await _half.ReserveAsync(1, WaitMax, ct);
        _half.Release(granted);
        return granted > 0;
    }

    private async ValueTask<FetchResult> ReadAsync(CheckedFetch fetch, FetchRequest request, TimeSpan lead, CancellationToken ct)
    {
        FetchResult result = await fetch.ReadAsync(request, ct);
        int bytes = _half.Held < _half.LimitBytes && !_half.IsContested ? 0 : result.Partitions.Sum(static partition => partition.Bytes);
        if (bytes < LargeBytes)
        {
            return result;
        }

        // A waiting read holds no buffers.
        result.Dispose();
        int granted = await _half.ReserveAsync(bytes, WaitMax, lead, ct);
        try
        {
            return granted > 0 ? await fetch.ReadAsync(request, ct) : throw Refusal();
        }
        finally
        {
            _half.Release(granted);
        }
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
        bool isContested = IsContested;
        lock (_lock)
        {
            // An aborted stream of HTTP/2 ends only when its connection can send again. If that takes nothing either, it must go.
            while (_aborted.First?.Value is { } stuck)
            {
                _aborted.RemoveFirst();
                stuck.Request.Features.Get<IConnectionLifetimeFeature>()?.Abort();
            }
            while (isContested && _oldestFirst.First?.Value is { } oldest && clock.GetElapsedTime(oldest.Since) >= SendTimeMax)
            {
                _oldestFirst.RemoveFirst();
                _aborted.AddLast(oldest.Node);
                oldest.Request.Abort();
            }
            return _isWatching = _oldestFirst.Count + _aborted.Count > 0;
        }
    }

    private void End(Copy copy)
    {
        lock (_lock)
        {
            copy.Node.List?.Remove(copy.Node);
        }
        Count(-copy.Bytes);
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
