using StreamHouse.Raft.Hosting.Liveness;

namespace StreamHouse.Raft.Tests.Hosting;

public sealed class LivenessTests
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(5);

    private readonly Pacemaker _pacemaker = new(Tick);
    private readonly PeerLiveness _peer;
    private int _changes;

    public LivenessTests()
    {
        _peer = new(() => _changes++);
        _peer.OnHeartbeat(new(IsAble: true, NextMilliseconds: 15));
        _peer.Advance(Tick);
    }

    [Fact]
    public void Peer_is_suspected_after_40_ms_of_silence()
    {
        _peer.Advance(8 * Tick);
        _peer.IsAlive.ShouldBeTrue();

        _peer.Advance(Tick);
        _peer.Advance(Tick);

        (_peer.IsAlive, _changes).ShouldBe((false, 2));
    }

    [Fact]
    public void Any_frame_keeps_a_peer_alive_but_only_a_heartbeat_revives_it()
    {
        _peer.OnFrame();
        _peer.Advance(100 * Tick);
        _peer.IsAlive.ShouldBeTrue();

        _peer.OnHeartbeat(new(IsAble: false, NextMilliseconds: 15));
        _peer.OnFrame();
        _peer.Advance(Tick);

        _peer.IsAlive.ShouldBeFalse();
    }

    [Fact]
    public void Stall_of_this_process_does_not_count_as_silence_of_the_peer()
    {
        _pacemaker.Advance(TimeSpan.Zero, isIdle: false);

        (TimeSpan counted, TimeSpan? heartbeat) = _pacemaker.Advance(TimeSpan.FromMinutes(1), isIdle: false);
        _peer.Advance(counted);

        (counted, heartbeat, _peer.IsAlive).ShouldBe((2 * Tick, 3 * Tick, true));
    }

    [Fact]
    public void Node_announces_a_longer_interval_before_it_uses_it()
    {
        bool[] idle = [false, true, true, true, true, false];

        idle.Select(isIdle => (_pacemaker.Advance(isIdle ? _pacemaker.Delay : Tick, isIdle).Heartbeat?.Milliseconds, _pacemaker.Delay.Milliseconds))
            .ToArray().ShouldBe([(15, 5), (null, 5), (null, 5), (100, 100), (100, 100), (15, 5)]);
    }
}
