using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Groups;

public sealed class GroupLagTests
{
    private static readonly TopicId Topic = new(Guid.Parse("00112233-4455-6677-8899-aabbccddeeff"));

    // The partition holds the offsets 50 to 100.
    [Theory]
    [InlineData(60, null, 40)]
    [InlineData(0, null, 50)]
    [InlineData(GroupPosition.NoCommit, null, 50)]
    [InlineData(200, null, 0)]
    [InlineData(90, 7L, 17)]
    public void Lag_is_what_the_group_has_yet_to_finish(long offset, long? unfinishedInQueue, long lag)
    {
        TopicPartition partition = new(Topic, 0);
        GroupPosition position = new("g", partition, offset) { Unfinished = unfinishedInQueue };

        position.LagIn(new PartitionStatus(partition, 1, 50, 0, 100, 100, 0, true)).ShouldBe(lag);
    }

    [Fact]
    public void Lag_is_summed_and_the_slowest_group_named() =>
        default(GroupLag).Add("ahead", 0).Add("audit", 70).Add("billing", 30).ShouldBe(new GroupLag(100, "audit", 70));
}
