using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Remote;

/// <summary>The way of a committed slice from the leader's memory to the manifest cache of a process that follows the partition.</summary>
public sealed class NewSlicesTests
{
    private static readonly TopicPartition Followed = new(new TopicId(Guid.NewGuid()), 0);

    private readonly ManualTimeProvider _clock = new();
    private readonly NewSlices _slices;

    public NewSlicesTests()
    {
        _slices = new NewSlices(_clock);
    }

    [Fact]
    public void A_follower_gets_the_slices_from_its_end_on()
    {
        _slices.Add(Slice(0, 10));
        _slices.Follow(Followed);
        _slices.Add(Slice(10, 20));
        _slices.Add(Slice(20, 30));

        Starts(_slices.From(Followed, 10)).ShouldBe([10, 20]);
        Starts(_slices.From(Followed, 20)).ShouldBe([20]);
        _slices.From(Followed, 0).ShouldBeEmpty("Nobody followed the partition when the first slice was committed.");
        _slices.From(Followed, 30).ShouldBeEmpty();
    }

    [Fact]
    public void Only_the_latest_slices_of_followed_partitions_are_kept()
    {
        _slices.Follow(Followed);
        for (int i = 0; i < 100; i++)
        {
            _slices.Add(Slice(i, i + 1));
        }
        _slices.From(Followed, 0).ShouldBeEmpty();
        _slices.From(Followed, 84).Count.ShouldBe(16);

        _clock.Advance(TimeSpan.FromSeconds(6));
        _slices.DropUnused();
        _slices.From(Followed, 84).ShouldBeEmpty();
    }

    [Fact]
    public void The_manifest_cache_continues_with_them()
    {
        ManifestCache cache = new(null!, new ManifestCacheOptions { RowsPerPage = 3 }, TimeProvider.System, _ => null);
        cache.Add(Followed, [Slice(0, 10), Slice(10, 20)]);
        cache.Add(Followed, [Slice(20, 30), Slice(30, 40)]);

        cache.FindCached(Followed, 5).ShouldBeNull("A page has three rows.");
        cache.FindCached(Followed, 15)!.BaseOffset.ShouldBe(10);
        cache.FindCached(Followed, 39)!.BaseOffset.ShouldBe(30);

        cache.Add(Followed, [Slice(50, 60)]);
        cache.FindCached(Followed, 39).ShouldBeNull("A page has no gaps.");
        cache.FindCached(Followed, 50)!.BaseOffset.ShouldBe(50);
    }

    private static IEnumerable<long> Starts(IEnumerable<SegmentRow> slices) => slices.Select(s => s.BaseOffset);

    private static SegmentRow Slice(long start, long end) => new(Followed, start, end, 1, Guid.NewGuid(), "key", 100, 0, 100, 0, end - start, default);
}
