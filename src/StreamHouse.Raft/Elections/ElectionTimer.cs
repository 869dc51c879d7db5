namespace StreamHouse.Raft.Elections;

/// <summary>Decides when a replica may start an election, and how long it stays loyal to the leader it has heard from.</summary>
internal sealed class ElectionTimer
{
    private readonly RaftOptions _options;
    private ulong _random;
    private int _timeoutTicks;
    private int _loyalTicks;

    public ElectionTimer(RaftOptions options, ulong seed, bool isRestart)
    {
        (_options, _random) = (options, seed);

        // A leader may hold a lease on a promise that this replica gave before its restart.
        _loyalTicks = isRestart && HasLeases ? options.ElectionTicks : 0;
        Restart();
    }

    /// <summary>Whether the replica ignores requests for its vote.</summary>
    public bool IsLoyal => _loyalTicks > 0;

    /// <summary>Whether a leader's lease may depend on this replica's loyalty. The replica must not even vote for itself then.</summary>
    public bool IsBound => IsLoyal && HasLeases;

    public bool HasExpired => _timeoutTicks <= 0;

    private bool HasLeases => _options.LeaseTicks > 0;

    /// <summary>SplitMix64.</summary>
    public ulong NextRandom()
    {
        ulong value = _random += 0x9E3779B97F4A7C15;
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }

    /// <summary>The time-out stands still while the replica waits for its own disk. Otherwise slow disks would never finish an election.</summary>
    public void Tick(bool waitsForDisk)
    {
        _loyalTicks = Math.Max(0, _loyalTicks - 1);
        _timeoutTicks = Math.Max(0, _timeoutTicks - (waitsForDisk ? 0 : 1));
    }

    public void Restart() => _timeoutTicks = _options.ElectionTicks + (int)(NextRandom() % (uint)_options.ElectionTicks);

    public void Expire() => _timeoutTicks = 0;

    public void OnLeaderHeard()
    {
        _loyalTicks = _options.ElectionTicks;
        Restart();
    }

    /// <summary>Ends the loyalty, unless a lease may depend on it.</summary>
    public void OnLeaderLost() => _loyalTicks = HasLeases ? _loyalTicks : 0;
}
