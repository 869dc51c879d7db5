namespace StreamHouse.Raft;

/// <summary>The settings of a group. All its replicas need the same, and any number of groups can share one instance.</summary>
/// <remarks>With a tick of 5 ms, the defaults give a heartbeat of 15 ms and an election time-out of 40 to 80 ms.</remarks>
public sealed record RaftOptions
{
    /// <summary>Names the cluster. Replicas refuse messages with another id.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>The ticks between two heartbeats.</summary>
    public int HeartbeatTicks { get; init; } = 3;

    /// <summary>
    /// A follower without word from its leader starts an election after one to two times this many ticks, at random. A leader without word
    /// from a quorum steps down after two times as many.
    /// </summary>
    public int ElectionTicks { get; init; } = 8;

    /// <summary>How long an answered heartbeat lets the leader serve <see cref="ReadMode.Lease"/>; 0 turns leases off.</summary>
    /// <remarks>
    /// At most <see cref="ElectionTicks"/> minus 3: two ticks cover rounding, and the rest covers clocks that run at different speeds. With
    /// leases, a follower votes for no other replica for <see cref="ElectionTicks"/> after a heartbeat or a restart, even after
    /// <see cref="RaftNode.ForgetLeader"/>.
    /// </remarks>
    public int LeaseTicks { get; init; }

    /// <summary>The largest data of a proposal.</summary>
    public int EntryBytesMax { get; init; } = 4 << 20;

    /// <summary>The most bytes of entries in one append. A larger entry travels alone.</summary>
    public int AppendBytesMax { get; init; } = 1 << 20;

    /// <summary>The most unacknowledged appends to one follower.</summary>
    public int InFlightAppendsMax { get; init; } = 256;

    /// <summary>The leader sends no further append to a follower while this many bytes are unacknowledged.</summary>
    public long InFlightBytesMax { get; init; } = 16 << 20;

    /// <summary>The leader refuses proposals while this many bytes of its log are not applied.</summary>
    /// <remarks>A follower with as many unapplied bytes withholds acknowledgements while committed entries wait for its state machine.</remarks>
    public long UnappliedBytesMax { get; init; } = 64 << 20;

    /// <summary>Whether a leader sends the commit index only with its next append or heartbeat. Membership changes never wait.</summary>
    /// <remarks>This halves the messages of a group that commits one entry at a time. Followers apply up to one heartbeat later.</remarks>
    public bool DefersCommits { get; init; }

    /// <summary>Checks the settings.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A setting is out of its range.</exception>
    public void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(HeartbeatTicks);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(ElectionTicks, HeartbeatTicks);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ElectionTicks, int.MaxValue / 4);
        ArgumentOutOfRangeException.ThrowIfNegative(LeaseTicks);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(LeaseTicks, Math.Max(0, ElectionTicks - 3));
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(EntryBytesMax);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(AppendBytesMax);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(InFlightAppendsMax);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(InFlightBytesMax);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(UnappliedBytesMax);
    }
}
