namespace StreamHouse.Client.Routing;

/// <summary>Remembers the cold servers to which other servers have sent this client's reads. Thread-safe.</summary>
internal sealed class ColdRoutes(TimeProvider clock)
{
    /// <summary>After this time a reader asks the leader again, because it may have caught up.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<TopicPartition, (string Server, long Since)> _routes = [];
    private TimeSpan _pause;
    private long _failedAt;

    /// <summary>Whether the client follows redirects. After a failure it pauses, because the leader would name the same server again.</summary>
    public bool AcceptsRedirects
    {
        get
        {
            lock (_lock)
            {
                return !IsPaused;
            }
        }
    }

    private bool IsPaused => _pause > TimeSpan.Zero && clock.GetElapsedTime(_failedAt) < _pause;

    /// <summary>Returns the address of a partition's cold server, or null.</summary>
    public string? Find(TopicPartition partition)
    {
        lock (_lock)
        {
            if (_routes.TryGetValue(partition, out (string Server, long Since) route) && clock.GetElapsedTime(route.Since) < Lease)
            {
                return route.Server;
            }
            _routes.Remove(partition);
            return null;
        }
    }

    public void Learn(TopicPartition partition, string server)
    {
        lock (_lock)
        {
            _routes[partition] = (server, clock.GetTimestamp());
        }
    }

    /// <summary>Sends a cold server's partitions back to their leaders. A failure soon after the last pause doubles the pause.</summary>
    public void Fail(string server)
    {
        lock (_lock)
        {
            foreach ((TopicPartition partition, (string Server, long Since) route) in _routes)
            {
                if (route.Server == server)
                {
                    _routes.Remove(partition);
                }
            }
            if (!IsPaused)
            {
                long doubled = clock.GetElapsedTime(_failedAt) < _pause + Lease ? 2 * _pause.Ticks : 0;
                (_pause, _failedAt) = (TimeSpan.FromTicks(Math.Clamp(doubled, PauseMin.Ticks, Lease.Ticks)), clock.GetTimestamp());
            }
        }
    }
}
