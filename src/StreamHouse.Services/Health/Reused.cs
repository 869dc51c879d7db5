namespace StreamHouse.Services.Health;

/// <summary>Runs work when a caller needs its result. Concurrent callers share one run, and later ones its result for a while. Thread-safe.</summary>
/// <param name="run">The work. No two runs overlap.</param>
/// <param name="age">How long a result is reused after its run has ended.</param>
/// <param name="clock">The clock.</param>
internal sealed class Reused<T>(Func<Task<T>> run, TimeSpan age, TimeProvider clock)
{
    private readonly Lock _lock = new();
    private Task<T>? _run;
    private long _endedAt;

    public Task<T> ReadAsync()
    {
        lock (_lock)
        {
            bool isStale = _run is null || (_run.IsCompleted && clock.GetElapsedTime(Volatile.Read(ref _endedAt)) >= age);
            return isStale ? _run = RunAsync() : _run!;
        }
    }

    private async Task<T> RunAsync()
    {
        try
        {
            return await run();
        }
        finally
        {
            Volatile.Write(ref _endedAt, clock.GetTimestamp());
        }
    }
}
