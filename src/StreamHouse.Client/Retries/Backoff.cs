namespace StreamHouse.Client.Retries;

/// <summary>Computes the waits between the attempts of one operation. Not thread-safe.</summary>
/// <param name="options">The initial and longest wait, and the jitter.</param>
/// <param name="random">The source of the jitter.</param>
internal sealed class Backoff(RetryOptions options, Random random)
{
    private int _failures;
    private bool _wasRedirected;

    /// <summary>Returns the wait before the next attempt.</summary>
    public TimeSpan Next()
    {
        // 2^30 times any initial wait exceeds every maximum.
        double factor = Math.Pow(2, Math.Min(_failures++, 30));
        double ticks = Math.Min(options.BackoffInitial.Ticks * factor, options.BackoffMax.Ticks);
        double spread = 1 + (options.JitterRatio * ((2 * random.NextDouble()) - 1));
        return TimeSpan.FromTicks((long)(ticks * spread));
    }

    /// <summary>
    /// Notes a failure, and returns whether to retry at once, because a server has named the leader. Further redirects in a row wait, because two
    /// servers could name each other for ever.
    /// </summary>
    public bool SkipsWait(bool isRedirected)
    {
        bool skips = isRedirected && !_wasRedirected;
        _wasRedirected = isRedirected;
        return skips;
    }

    /// <summary>Starts again at the initial wait. Called after a success.</summary>
    public void Reset() => (_failures, _wasRedirected) = (0, false);
}
