using StreamHouse.Client.Routing;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cold;

/// <summary>A reader that gets nothing from its cold server must get its records elsewhere.</summary>
public sealed class ColdReaderTests
{
    private static readonly TopicPartition Partition = new(new TopicId(Guid.NewGuid()), 0);

    private readonly ManualTimeProvider _clock = new();
    private readonly ColdReader _reader = new("grpc");

    [Fact]
    public void A_client_that_makes_progress_is_always_redirected()
    {
        for (int offset = 0; offset < 10; offset++)
        {
            _reader.TrySendAway(Partition, offset, _clock).ShouldBeTrue();
            _clock.Advance(TimeSpan.FromMinutes(5));
        }
    }

    [Fact]
    public void A_client_that_returns_at_once_is_served_after_three_redirects_for_ever_longer_times()
    {
        int offset = 0;
        foreach (int seconds in (int[])[10, 20, 40, 80, 160, 300, 300])
        {
            Enumerable.Range(0, 4).Select(_ => _reader.TrySendAway(Partition, offset, _clock)).ToArray().ShouldBe([true, true, true, false]);
            _clock.Advance(TimeSpan.FromSeconds(seconds - 1));
            _reader.TrySendAway(Partition, ++offset, _clock).ShouldBeFalse();
            _clock.Advance(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public void A_client_that_returns_after_a_timeout_is_served_at_once_in_that_partition()
    {
        _reader.TrySendAway(Partition, 7, _clock).ShouldBeTrue();
        _clock.Advance(TimeSpan.FromSeconds(30));

        _reader.TrySendAway(Partition, 7, _clock).ShouldBeFalse();
        _reader.TrySendAway(Partition with { Partition = 1 }, 7, _clock).ShouldBeTrue();
    }

    [Fact]
    public void The_dotnet_client_leaves_a_cold_server_after_its_lease_or_a_failure_and_pauses_longer_after_each_failure()
    {
        ColdRoutes routes = new(_clock);
        (StreamHouse.Client.TopicPartition first, StreamHouse.Client.TopicPartition second) = (new("t", 0), new("t", 1));
        routes.Learn(first, "a");
        routes.Learn(second, "b");

        foreach (int seconds in (int[])[10, 20, 40])
        {
            routes.Fail("a");
            routes.Fail("a");
            _clock.Advance(TimeSpan.FromSeconds(seconds - 1));
            routes.AcceptsRedirects.ShouldBeFalse();
            _clock.Advance(TimeSpan.FromSeconds(1));
            routes.AcceptsRedirects.ShouldBeTrue();
        }

        (routes.Find(first), routes.Find(second)).ShouldBe((null, "b"));
        _clock.Advance(ColdRoutes.Lease);
        routes.Find(second).ShouldBeNull();
    }
}
