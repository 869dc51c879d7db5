using StreamHouse.Client.Producers;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client;

public sealed class StickyPartitionTests
{
    [Fact]
    public void Records_without_a_key_follow_the_leaders_of_the_zone()
    {
        StickyPartition sticky = new("a", new Random(1));

        Used(sticky, "a", "b", "a", "").ShouldBe([0, 2]);
        Used(sticky, "b", "b", "b", "a").ShouldBe([3]);
        Used(sticky, "b", "c", "b").ShouldBe([0, 1, 2], "the zone leads nothing");
    }

    [Fact]
    public void A_producer_without_a_zone_uses_all_partitions() => Used(new StickyPartition("", new Random(1)), "a", "", "b").ShouldBe([0, 1, 2]);

    private static int[] Used(StickyPartition sticky, params string[] zones)
    {
        sticky.Learn(new GetTopicResponse
        {
            Topic = new Topic { Partitions = zones.Length },
            Partitions = { zones.Select((zone, p) => new PartitionState { Partition = p, LeaderZone = zone }) },
        });
        SortedSet<int> used = [];
        for (int i = 0; i < 100; i++)
        {
            used.Add(sticky.Current);
            sticky.Move();
        }
        return [.. used];
    }
}
