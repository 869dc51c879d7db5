using StreamHouse.Broker.Clocks;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Remote;

/// <summary>
/// A circuit breaker for one process. It stops requests to a process that does not respond, so that clients get an error at once. After a pause, it
/// lets one request through to test the process. A silent process gets no more requests once it holds its share of the memory. Thread-safe.
/// </summary>
/// <param name="clock">The clock.</param>
/// <param name="random">Varies the pauses.</param>
/// <param name="silentBytesMax">Most bytes of requests that a silent process may hold.</param>
internal sealed class PeerBreaker(TimeProvider clock, IRandomSource random, long silentBytesMax)
{
    private const int FailuresMax = 5;

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(5);

    /// <summary>A process is silent if it answers none of its requests for this time.</summary>
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private long _openBytes;
    private long _heardAt;
    private int _failures;
    private long _failedAt;
    private TimeSpan _pause;
    private bool _tries;

    /// <summary>The latch of the engine.</summary>
    public FailureLatch Latch { get; init; } = new();

    /// <summary>Whether the process is failing now. Old failures do not count, because without requests a recovery goes unnoticed.</summary>
    public bool IsOpen
    {
        get
        {
            lock (_lock)
            {
                return _failures >= FailuresMax && (_tries || clock.GetElapsedTime(_failedAt) < PauseMax * 2);
            }
        }
    }

    /// <summary>Whether a request may be sent now. The caller must report its outcome.</summary>
    /// <param name="bytes">The size of the request.</param>
    public bool TryPass(int bytes)
    {
        lock (_lock)
        {
            if (_failures >= FailuresMax)
            {
                if (_tries || clock.GetElapsedTime(_failedAt) < _pause)
                {
                    return false;
                }
                _tries = true;
            }
            else if (_openBytes > 0 && _openBytes + bytes > silentBytesMax && clock.GetElapsedTime(_heardAt) > SilentAfter)
            {
                return false;
            }
            _heardAt = _openBytes == 0 ? clock.GetTimestamp() : _heardAt;
            _openBytes += bytes;
            return true;
        }
    }

    /// <summary>Notes that the process has answered a request.</summary>
    public void Succeeded(int bytes)
    {
        lock (_lock)
        {
            _openBytes -= bytes;
            Invariant.Check(_openBytes >= 0, "Each request has one outcome.", Latch);
            _heardAt = clock.GetTimestamp();
            (_failures, _tries) = (0, false);
        }
    }

    /// <summary>Notes that the process has not answered a request.</summary>
    public void Failed(int bytes)
    {
        lock (_lock)
        {
            _openBytes -= bytes;
            Invariant.Check(_openBytes >= 0, "Each request has one outcome.", Latch);
            if (_failures >= FailuresMax && !_tries)
            {
                // This request was sent before the pause. Do not count it, because one broken connection fails many requests at once.
                return;
            }
            _failures++;
            _tries = false;
            _failedAt = clock.GetTimestamp();
            TimeSpan pause = PauseMin * Math.Pow(2, Math.Clamp(_failures - FailuresMax, 0, 10));
            _pause = Jitter.Around(pause < PauseMax ? pause : PauseMax, random);
        }
    }
}
