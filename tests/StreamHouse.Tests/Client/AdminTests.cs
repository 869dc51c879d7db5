using StreamHouse.Client;

namespace StreamHouse.Tests.Client;

public sealed class AdminTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    public async Task Topics_without_partitions_are_refused_before_a_request(int partitions)
    {
        await using StreamHouseClient client = new(ClosedPort.Address);

        await Should.ThrowAsync<ArgumentOutOfRangeException>(client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = partitions }));
        await Should.ThrowAsync<ArgumentOutOfRangeException>(client.Admin.AlterTopicAsync("t", new TopicChanges { Partitions = partitions }));
    }
}
