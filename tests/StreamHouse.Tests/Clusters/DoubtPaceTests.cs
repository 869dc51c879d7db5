using StreamHouse.Replication.Routing;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Clusters;

public sealed class DoubtPaceTests
{
    private readonly ManualTimeProvider _time = new();

    [Fact]
    public void Searches_become_rare_while_the_leader_stays_slow_and_are_frequent_again_after_a_change_or_a_calm()
    {
        DoubtPace pace = new(_time);

        CountSearches(pace, seconds: 1).ShouldBe(6);
        CountSearches(pace, seconds: 60).ShouldBeInRange(30, 33);

        pace.Reset();
        CountSearches(pace, seconds: 1).ShouldBe(6);

        _time.Advance(TimeSpan.FromSeconds(5));
        CountSearches(pace, seconds: 1).ShouldBe(6);
    }

    private int CountSearches(DoubtPace pace, int seconds) => Enumerable.Range(0, 100 * seconds).Count(_ =>
    {
        _time.Advance(TimeSpan.FromMilliseconds(10));
        return pace.TrySearch();
    });
}
