using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;

namespace StreamHouse.Tests.Topics;

/// <summary>Version 0.1.0 stored topics under names that are reserved today.</summary>
public sealed class ReservedNameTests
{
    [Theory]
    [InlineData("__group_coordinators", 1)]
    [InlineData("__group_coordinators.eu", 32)]
    [InlineData("__group_coordinators_old", 32)]
    [InlineData("__consumer_offsets", 1)]
    public async Task Stored_topic_stays_readable(string name, int partitions)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        await rig.Store.CreateTopicAsync(Stored(name, partitions), Ct);
        await rig.RestartAsync();

        TopicDescription topic = rig.Broker.Topics.List().ShouldHaveSingleItem();
        await rig.AppendAsync(topic, "a");

        (await rig.ReadAllAsync(topic)).ShouldBe(["0:a"]);
    }

    [Fact]
    public async Task Fleet_coordinates_groups_beside_a_stored_topic_that_has_the_name_of_its_shards()
    {
        await using ClusterRig rig = await ClusterRig.StartAsync();
        TopicDescription stored = Stored("__group_coordinators", 1);
        await rig.Store.CreateTopicAsync(stored, Ct);

        ClusterProcess agent = await rig.AddAsync("a");

        await Eventually.TrueAsync(async () => await agent.TryDescribeAsync("billing") == BrokerErrorCode.None);
        (await agent.CommitAsync("billing", null, new TopicPartition(stored.Id, 0), 0)).ShouldBe(BrokerErrorCode.None);
        agent.Broker.Topics.List().ShouldHaveSingleItem().Id.ShouldBe(stored.Id);
    }

    private static TopicDescription Stored(string name, int partitions) =>
        new(new TopicId(Guid.NewGuid()), name, partitions, Durability.Object, TopicConfig.Default, DateTimeOffset.UnixEpoch);
}
