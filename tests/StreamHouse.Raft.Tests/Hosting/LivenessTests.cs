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
        _peer = new(Tick, () => _changes++);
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

    [Theory]
    [InlineData(115, false, 0, 240)]
    [InlineData(115, false, 600, 40)]
    [InlineData(115, true, 0, 40)]
    [InlineData(5000, false, 0, 40)]
    public void Peer_that_was_late_gets_more_time_for_a_while(int silenceMilliseconds, bool wasKilled, int secondsSince, int patienceMilliseconds)
    {
        _peer.Advance(TimeSpan.FromMilliseconds(silenceMilliseconds));
        if (wasKilled)
        {
            _peer.OnPortClosed();
        }
        _peer.OnHeartbeat(new(IsAble: true, NextMilliseconds: 15));
        _peer.Advance(TimeSpan.FromSeconds(secondsSince));

        _peer.Advance(TimeSpan.FromMilliseconds(patienceMilliseconds - 2));
        _peer.IsAlive.ShouldBeTrue();
        _peer.Advance(Tick);
        _peer.IsAlive.ShouldBeFalse();
    }

    [Fact]
    public void Phi_grows_with_the_silence_and_more_slowly_for_an_irregular_peer()
    {
        (PhiAccrual punctual, PhiAccrual irregular) = (new(), new());
        for (int beat = 0; beat < 1000; beat++)
        {
            punctual.Add(TimeSpan.Zero);
            irregular.Add(beat % 2 * 4 * Tick);
        }

        // The mean and the deviation are 10 ms. The normal distribution has half of its values above the mean, and 2.3 % above two deviations.
        irregular.PhiOf(2 * Tick, 3 * Tick).ShouldBe(-Math.Log10(0.5), 0.02);
        irregular.PhiOf(6 * Tick, 3 * Tick).ShouldBe(-Math.Log10(0.0228), 0.02);
        punctual.PhiOf(6 * Tick, 3 * Tick).ShouldBeGreaterThan(PhiAccrual.Threshold);
    }

    [Fact]
    public void Allowed_pause_delays_suspicion_but_not_the_news_of_a_closed_port()
    {
        PeerLiveness peer = new(Tick, () => { }, pause: 50 * Tick);
        peer.IsDown.ShouldBeFalse();
        peer.OnHeartbeat(new(IsAble: true, NextMilliseconds: 15));
        peer.Advance(Tick);

        peer.Advance(58 * Tick);
        peer.IsAlive.ShouldBeTrue();
        peer.Advance(Tick);
        peer.IsDown.ShouldBeTrue();

        peer.OnHeartbeat(new(IsAble: true, NextMilliseconds: 15));
        peer.OnPortClosed();
        peer.IsDown.ShouldBeTrue();
    }

    [Fact]
    public void Only_a_follower_gets_fast_heartbeats_and_every_announced_interval_is_kept()
    {
        HeartbeatPlan plan = new(Tick);
        List<(TimeSpan At, TimeSpan Next)> sent = [];
        for (int beat = 0; beat < 120; beat++)
        {
            if (beat == 40)
            {
                plan.OnLed();
            }
            if (plan.Choose(3 * beat * Tick, 3 * Tick) is { } next)
            {
                sent.Add((3 * beat * Tick, next));
            }
        }

        sent.Select(s => s.Next.Milliseconds).ShouldBe([.. Enumerable.Repeat(200, 4), .. Enumerable.Repeat(15, 27), .. Enumerable.Repeat(200, 5)]);
        sent.Zip(sent.Skip(1)).ShouldAllBe(pair => pair.Second.At <= pair.First.At + pair.First.Next);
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
            .ToArray().ShouldBe([(15, 5), (null, 5), (null, 5), (200, 200), (200, 200), (15, 5)]);
    }
}
