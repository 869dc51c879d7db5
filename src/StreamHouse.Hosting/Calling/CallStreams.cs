using StreamHouse.Replication.Ports;

namespace StreamHouse.Hosting.Calling;

/// <summary>
/// Sends small, frequent calls over bare TCP. A call never waits for a connection: without one it takes HTTP, and a stream opens meanwhile. So older
/// servers and all failures of connecting need no handling here. See ADR 55. Thread-safe.
/// </summary>
/// <param name="secret">The secret of the peer ports.</param>
/// <param name="times">Limits the waits.</param>
internal sealed class CallStreams(string secret, CallTimes times) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, OutgoingCalls> _streams = [];
    private bool _isDisposed;

    /// <summary>Whether a stream to a server takes calls now.</summary>
    public bool IsOpen(string address)
    {
        lock (_lock)
        {
            return _streams.GetValueOrDefault(address) is { IsOpen: true };
        }
    }

    /// <summary>Sends a call, and copies the request before it returns. Null if the call was not sent, and must take HTTP.</summary>
    /// <exception cref="Replication.NodeUnavailableException">The task's failure if no reply arrives.</exception>
    public Task<PooledBytes>? TryCall(string address, CallKind kind, ReadOnlySpan<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        long bytes = 0;
        foreach (ReadOnlyMemory<byte> piece in request)
        {
            bytes += piece.Length;
        }
        return bytes > CallLimits.RequestBytesMax || ct.IsCancellationRequested ? null : FindOrOpen(address)?.TryCall(kind, request, ct);
    }

    public void Dispose()
    {
        OutgoingCalls[] streams;
        lock (_lock)
        {
            (_isDisposed, streams) = (true, [.. _streams.Values]);
        }
        Array.ForEach(streams, static stream => stream.Dispose());
    }

    private OutgoingCalls? FindOrOpen(string address)
    {
        OutgoingCalls? stream;
        lock (_lock)
        {
            if (_streams.TryGetValue(address, out stream) || _isDisposed)
            {
                return stream;
            }
            _streams.Add(address, stream = new(address, secret, times));
        }
        stream.Start(wasAccepted => _ = ForgetAsync(address, wasAccepted ? TimeSpan.Zero : times.RetryDelay));
        return null;
    }

    private async Task ForgetAsync(string address, TimeSpan delay)
    {
        await Task.Delay(delay);
        lock (_lock)
        {
            _streams.Remove(address);
        }
    }
}
