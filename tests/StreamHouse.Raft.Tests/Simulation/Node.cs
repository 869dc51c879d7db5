using StreamHouse.Raft.Tests.World;

namespace StreamHouse.Raft.Tests.Simulation;

/// <summary>A simulated machine: its replica, and a clock, a disk and a state machine that each run at their own pace.</summary>
internal sealed class Node
{
    private readonly Cluster _cluster;

    // Clocks differ by up to 6 %.
    private readonly int _tickLength;
    private long _lastTick;
    private bool _syncIsScheduled;
    private bool _applyIsScheduled;
    private bool _readyIsScheduled;
    private long _ledTerm;

    public Node(Cluster cluster, Host host)
    {
        (_cluster, Host) = (cluster, host);
        _tickLength = Weather.Tick + cluster.Random.Next(-3, 4);
        cluster.After(cluster.Random.Next(_tickLength), OnClock);
    }

    public Host Host { get; set; }

    public long PausedUntil { get; set; }

    public long DiskStalledUntil { get; set; }

    public long ApplyStalledUntil { get; set; }

    public bool IsRunning => Host.IsUp && PausedUntil <= _cluster.Now;

    public bool Leads => Host.IsUp && Host.Node.Role == Role.Leader;

    /// <summary>Passes on the time that has passed, as a host must before a read by lease.</summary>
    public void CatchUp()
    {
        int elapsed = (int)((_cluster.Now - _lastTick) / _tickLength);
        if (elapsed > 0)
        {
            _lastTick += (long)elapsed * _tickLength;
            Host.Node.Tick(elapsed);
        }
    }

    /// <summary>Takes the replica's work after an input. Sometimes it waits, so that several inputs share one <see cref="Ready"/>.</summary>
    public void Work()
    {
        if (_cluster.Chance(75))
        {
            TakeReady();
        }
        else if (!_readyIsScheduled)
        {
            _readyIsScheduled = true;
            _cluster.After(_cluster.Random.Next(20), OnReady);
        }
    }

    private void OnReady()
    {
        _readyIsScheduled = false;
        if (IsRunning)
        {
            TakeReady();
        }
    }

    private void TakeReady()
    {
        Host.TakeReady();
        if (Host.Disk.Pending.Count > 0 && !_syncIsScheduled)
        {
            _syncIsScheduled = true;
            _cluster.After(_cluster.Delay(_cluster.Weather.DiskDelay), OnSync);
        }
        if (Host.HasUnapplied && !_applyIsScheduled)
        {
            _applyIsScheduled = true;
            _cluster.After(_cluster.Delay(_cluster.Weather.ApplyDelay), OnApply);
        }
        if (Leads && Host.Node.Term > _ledTerm)
        {
            _ledTerm = Host.Node.Term;
            _cluster.Faults.Ambush(this);
        }
    }

    private void OnClock()
    {
        if (IsRunning)
        {
            CatchUp();
            if (_cluster.Weather.Quiesces || _cluster.IsCalm)
            {
                Host.Node.TryQuiesce();
            }
            TakeReady();
        }
        _cluster.After(_tickLength - (int)((_cluster.Now - _lastTick) % _tickLength), OnClock);
    }

    private void OnSync()
    {
        _syncIsScheduled = false;
        if (IsRunning && DiskStalledUntil <= _cluster.Now)
        {
            ReplicaId vote = Host.Disk.HardState.Vote;
            Host.Sync(_cluster.Chance(50) ? 1 : int.MaxValue);
            Work();
            if (Host.Disk.HardState.Vote is { IsNone: false } newVote && newVote != vote && _cluster.Chance(20))
            {
                _cluster.Faults.Ambush(this);
            }
        }
    }

    private void OnApply()
    {
        _applyIsScheduled = false;
        if (IsRunning && ApplyStalledUntil <= _cluster.Now)
        {
            Membership before = Host.Node.Membership;
            Host.Apply(_cluster.Chance(30) ? 1 : int.MaxValue);
            Work();
            if (Leads && !ReferenceEquals(before, Host.Node.Membership))
            {
                _cluster.Faults.Ambush(this);
            }
        }
    }
}
