using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Groups;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Tests.Splits;

/// <summary>A group has joined, and its coordinator hears of the split only afterwards. The child ends at offset 5.</summary>
public sealed class JoinedEndsTests : IDisposable
{
    private static readonly TopicDescription Whole = new(new(Guid.AllBitsSet), "t", 1, Durability.Object, TopicConfig.Default, default);
    private static readonly TopicDescription Split =
        Whole with { Partitions = 2, Splits = new(KeyHash.Murmur2, [new PartitionSplit(1, 0, default, 2, DateTimeOffset.UnixEpoch)]) };

    private static readonly TopicPartition Child = new(Whole.Id, 1);

    private readonly GroupTimers _timers = new(TimeProvider.System, new BackgroundLoops(_ => { }, TimeProvider.System, NullLogger.Instance), _ => { });
    private readonly JoinedEnds _ends;

    public JoinedEndsTests()
    {
        _ends = new(_timers, []);
        _ends.Follow([Whole]);
    }

    public void Dispose() => _timers.Dispose();

    [Fact]
    public void Child_starts_at_its_beginning_once_it_is_released()
    {
        Review(released: []);
        _ends.Find(Child).ShouldBeNull();

        Review(released: [Child]);
        _ends.Find(Child).ShouldBe(0);
    }

    [Fact]
    public void Next_members_get_that_start_until_the_group_has_an_offset_in_the_child()
    {
        Review(released: [Child]);
        _ends.Leave().ShouldHaveSingleItem().ShouldBe(KeyValuePair.Create(Child, 0L));

        Review(released: [Child], new GroupOffset(Child, 0, -1, null, default));
        _ends.Leave().ShouldBeEmpty();
    }

    private void Review(HashSet<TopicPartition> released, params GroupOffset[] offsets) =>
        _ends.Note(new ChildReview(1, [(Split, false)], _ends.Follow([Split])) { Offsets = offsets, Ends = { [Child] = 5 } }, released);
}
