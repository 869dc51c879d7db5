using StreamHouse.Broker.Remote;
using StreamHouse.Storage.Files;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Remote;

public sealed class PeerBreakerTests
{
    private readonly ManualTimeProvider _clock = new();
    private readonly PeerBreaker _breaker;

    public PeerBreakerTests() => _breaker = new PeerBreaker(_clock, new SystemRandomSource(), silentBytesMax: 100);

    [Fact]
    public void A_process_that_does_not_answer_gets_one_request_after_each_pause()
    {
        Fail(5);
        _breaker.TryPass(1).ShouldBeFalse();

        _clock.Advance(TimeSpan.FromMilliseconds(130));
        _breaker.TryPass(1).ShouldBeTrue();
        _breaker.TryPass(1).ShouldBeFalse("one request tries");

        _breaker.Failed(1);
        _clock.Advance(TimeSpan.FromMilliseconds(130));
        _breaker.TryPass(1).ShouldBeFalse("the pause has doubled");
        _clock.Advance(TimeSpan.FromMilliseconds(130));
        _breaker.TryPass(1).ShouldBeTrue();
        _breaker.Succeeded(1);
        _breaker.TryPass(1).ShouldBeTrue();
        _breaker.TryPass(1).ShouldBeTrue();
    }

    [Fact]
    public void A_connection_that_breaks_with_many_requests_costs_one_short_pause()
    {
        Fail(100);

        _clock.Advance(TimeSpan.FromMilliseconds(130));

        _breaker.TryPass(1).ShouldBeTrue();
    }

    [Fact]
    public void A_silent_process_holds_only_its_share_of_the_memory()
    {
        _breaker.TryPass(80).ShouldBeTrue();
        _breaker.TryPass(80).ShouldBeTrue("It has had no time to answer.");

        _clock.Advance(TimeSpan.FromSeconds(3));
        _breaker.TryPass(1).ShouldBeFalse();

        _breaker.Succeeded(80);
        _breaker.TryPass(80).ShouldBeTrue();
    }

    [Fact]
    public void The_pause_is_never_longer_than_about_five_seconds()
    {
        Fail(5);
        for (int i = 0; i < 10; i++)
        {
            _clock.Advance(TimeSpan.FromSeconds(6.3));
            _breaker.TryPass(1).ShouldBeTrue();
            _breaker.Failed(1);
        }

        _clock.Advance(TimeSpan.FromSeconds(6.3));

        _breaker.TryPass(1).ShouldBeTrue();
    }

    private void Fail(int times)
    {
        _breaker.TryPass(times).ShouldBeTrue();
        for (int i = 0; i < times; i++)
        {
            _breaker.Failed(1);
        }
    }
}
