namespace StreamHouse.Replication.Routing;

/// <summary>Thins out the searches that slow calls ask for. Not thread-safe.</summary>
/// <remarks>An overloaded leader is slow for all nodes. Their searches would add to its load, and keep it overloaded for good.</remarks>
internal sealed class DoubtPace(TimeProvider clock)
{
    private static readonly TimeSpan GapMin = TimeSpan.FromMilliseconds(60);
    private static readonly TimeSpan GapMax = TimeSpan.FromSeconds(2);

    private TimeSpan _gap;
    private long _searchedAt;

    /// <summary>Begins with short gaps again.</summary>
    public void Reset() => _gap = TimeSpan.Zero;

    /// <summary>Whether a slow call may start a search now.</summary>
    public bool TrySearch()
    {
        TimeSpan passed = clock.GetElapsedTime(_searchedAt);
        if (passed < _gap)
        {
            return false;
        }
        _gap = passed > 2 * GapMax ? GapMin : TimeSpan.FromTicks(Math.Clamp(_gap.Ticks * 3 / 2, GapMin.Ticks, GapMax.Ticks));
        _searchedAt = clock.GetTimestamp();
        return true;
    }
}
