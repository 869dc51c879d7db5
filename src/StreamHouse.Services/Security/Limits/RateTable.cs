namespace StreamHouse.Services.Security.Limits;

/// <summary>
/// Limits rates by key, like one token bucket for each. A use costs time: the amount divided by the allowed rate. Time pays the cost back. Unpaid
/// cost beyond the burst is debt, for which the client must wait. Thread-safe. Its memory is bounded.
/// </summary>
/// <param name="clock">The clock.</param>
/// <param name="keysMax">The most keys that it remembers. While it is full, all further keys share one bucket.</param>
internal sealed class RateTable<TKey>(TimeProvider clock, int keysMax = 50_000)
    where TKey : notnull
{
    private const double CostSecondsMax = 24 * 3600;

    private readonly Lock _lock = new();
    private readonly long _start = clock.GetTimestamp();
    private readonly Dictionary<TKey, double> _paidAt = [];
    private double _sharedPaidAt;
    private double _sweptAt;

    /// <summary>Returns the debt of a key. It is zero while the key is within its rate.</summary>
    public TimeSpan DebtOf(TKey key, double burstSeconds) => Charge(key, 0, burstSeconds);

    /// <summary>Adds a cost, unless the key is in debt already.</summary>
    public bool TryCharge(TKey key, double costSeconds, double burstSeconds)
    {
        lock (_lock)
        {
            bool isWithinRate = DebtOf(key, burstSeconds) == TimeSpan.Zero;
            Charge(key, isWithinRate ? costSeconds : 0, burstSeconds);
            return isWithinRate;
        }
    }

    /// <summary>Adds a cost, and returns the debt after it.</summary>
    public TimeSpan Charge(TKey key, double costSeconds, double burstSeconds, double? costSecondsMax = null)
    {
        lock (_lock)
        {
            double now = clock.GetElapsedTime(_start).TotalSeconds;
            bool hasOwn = _paidAt.TryGetValue(key, out double paidAt) || HasRoom(now);
            paidAt = Math.Min(Math.Max(hasOwn ? paidAt : _sharedPaidAt, now) + costSeconds, now + (costSecondsMax ?? CostSecondsMax));
            if (!hasOwn)
            {
                _sharedPaidAt = paidAt;
            }
            else if (costSeconds > 0)
            {
                _paidAt[key] = paidAt;
            }
            return TimeSpan.FromSeconds(Math.Max(0, paidAt - now - burstSeconds));
        }
    }

    private bool HasRoom(double now)
    {
        if (now - _sweptAt >= (_paidAt.Count < keysMax ? 60 : 1))
        {
            _sweptAt = now;
            foreach ((TKey key, double paidAt) in _paidAt)
            {
                if (paidAt <= now)
                {
                    _paidAt.Remove(key);
                }
            }
        }
        return _paidAt.Count < keysMax;
    }
}
