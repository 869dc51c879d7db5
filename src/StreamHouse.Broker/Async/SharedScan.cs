namespace StreamHouse.Broker.Async;

/// <summary>
/// Runs a query that reads a whole table, for clients that may ask at any rate. Concurrent callers share one run, so the query takes one connection
/// at most. The result of a slow run is reused for ten times its duration, and a minute at most.
/// </summary>
internal sealed class SharedScan<T>(Func<CancellationToken, Task<T>> scan, TimeProvider clock)
{
    private const int RestFactor = 10;

    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RestMax = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private Task<T>? _run;
    private long _endedAt;
    private TimeSpan _took;

    /// <summary>Returns the result of the current run, of a recent slow one, or of a new one.</summary>
    /// <param name="ct">Ends the wait. The run continues for the other callers.</param>
    public Task<T> ReadAsync(CancellationToken ct)
    {
        lock (_lock)
        {
            if (_run is null || (_run.IsCompleted && !(_run.IsCompletedSuccessfully && IsResting())))
            {
                _run = RunAsync();
            }
            return _run.WaitAsync(ct);
        }
    }

    private bool IsResting() => _took >= Slow && clock.GetElapsedTime(_endedAt) is var age && age < _took * RestFactor && age < RestMax;

    private async Task<T> RunAsync()
    {
        long began = clock.GetTimestamp();
        T result = await scan(CancellationToken.None);
        _endedAt = clock.GetTimestamp();
        _took = clock.GetElapsedTime(began, _endedAt);
        return result;
    }
}
