using StreamHouse.Kafka.Messages;
using static StreamHouse.Kafka.KafkaErrorCode;

namespace StreamHouse.Tests.Kafka.Replicas;

/// <summary>The requests of Kafka's tools, in their order.</summary>
[Full]
[Collection(nameof(ThreeBrokers))]
public sealed class ToolTests(ThreeBrokers brokers) : IAsyncDisposable
{
    private const string LeaderRate = "leader.replication.throttled.rate";
    private const string FollowerRate = "follower.replication.throttled.rate";
    private const string Leaders = "leader.replication.throttled.replicas";
    private const string Followers = "follower.replication.throttled.replicas";

    public async ValueTask DisposeAsync() => await ConfigureBrokersAsync(LeaderRate, FollowerRate);

    [Fact]
    public async Task Reassignment_is_generated_executed_and_verified()
    {
        TestPartition partition = await brokers.CreateAsync("1,2");

        await DescribeReplicasAsync(partition);
        (await brokers.DescribeClusterAsync()).Brokers.Select(b => b.Rack).ShouldBe(brokers.Running.Select(brokers.RackOf));
        await ExecuteAsync(partition, throttle: null);

        await VerifyAsync(partition);
    }

    [Fact]
    public async Task Throttle_holds_a_reassignment_until_it_is_raised()
    {
        TestPartition partition = await brokers.CreateAsync("1,2");
        TestPartition empty = await brokers.CreateAsync("1,2");
        await partition.WriteAsync(1, bytes: 500_000);

        await ExecuteAsync(partition, throttle: 1024);

        DescribeConfigsResponse.Setting rate = (await brokers.SettingsAsync(AdminCalls.OfBroker, "3"))[FollowerRate];
        (rate.Value, (int)rate.ConfigSource, rate.ReadOnly).ShouldBe(("1024", 2, false));

        // A later move that copies nothing overtakes it.
        await empty.MoveAsync([2]);
        await empty.AwaitReplicasAsync(2);
        (await partition.ListMoveAsync(byName: false)).ShouldBe("2,3,1 3 1");
        await ConfigureBrokersAsync($"{LeaderRate}=1000000000", $"{FollowerRate}=1000000000");
        await VerifyAsync(partition);
    }

    [Fact]
    public async Task Throttled_reassignment_is_cancelled()
    {
        TestPartition partition = await brokers.CreateAsync("1,2");
        await partition.WriteAsync(1, bytes: 500_000);
        await ExecuteAsync(partition, throttle: 1024);

        (await partition.ListMoveAsync()).ShouldBe("2,3,1 3 1");
        (await partition.MoveAsync(null)).ShouldBe(None);
        await RemoveThrottlesAsync(partition);

        await partition.AwaitReplicasAsync(1, 2);
    }

    [Fact]
    public async Task Bad_throttle_changes_nothing()
    {
        (await brokers.ConfigureAsync(AdminCalls.OfBroker, "2", [$"{LeaderRate}=5", $"{FollowerRate}=fast"])).ShouldBe(InvalidConfig);
        (await brokers.ConfigureAsync(AdminCalls.OfBroker, "2", [$"{LeaderRate}=5", "num.partitions=2"])).ShouldBe(InvalidRequest);

        (await brokers.SettingsAsync(AdminCalls.OfBroker, "2")).ShouldNotContainKey(LeaderRate);
    }

    [Fact]
    public async Task AlterConfigs_replaces_the_throttles_of_one_broker()
    {
        await ConfigureBrokersAsync($"{LeaderRate}=5");
        AlterConfigsRequest.Setting rate = new() { Name = FollowerRate, Value = "7" };

        await brokers.CallAsync<AlterConfigsRequest, AlterConfigsResponse>(
            new() { Resources = [new() { ResourceType = AdminCalls.OfBroker, ResourceName = "1", Configs = [rate] }] }, 2);

        (await brokers.SettingsAsync(AdminCalls.OfBroker, "1")).Keys.Intersect([LeaderRate, FollowerRate]).ShouldBe([FollowerRate]);
        (await brokers.SettingsAsync(AdminCalls.OfBroker, "2")).Keys.Intersect([LeaderRate, FollowerRate]).ShouldBe([LeaderRate]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Any_broker_describes_the_metadata_quorum(int at)
    {
        (await brokers.DescribeClusterAsync(at: at)).ClusterId.ShouldNotBeEmpty();
        DescribeQuorumResponse response = new();
        await Eventually.TrueAsync(async () => (response = await brokers.DescribeQuorumAsync(at)).Topics[0].Partitions[0]
            .CurrentVoters.All(v => v is { LastFetchTimestamp: > 0, LastCaughtUpTimestamp: > 0 }));

        DescribeQuorumResponse.Partition quorum = response.Topics.Single().Partitions.Single();
        (quorum.ErrorCode, quorum.Observers.Length).ShouldBe((None, 0));
        await brokers.Cluster.AwaitNodesAsync("a", nodes => (nodes.Leader, nodes.Term) == (brokers.RackOf(quorum.LeaderId), quorum.LeaderEpoch));
        quorum.CurrentVoters.Select(v => (v.ReplicaId, v.LogEndOffset, v.ReplicaDirectoryId))
            .ShouldBe(brokers.Running.Select(id => (id, quorum.HighWatermark, Guid.Empty)));
        response.Nodes.Select(n => (n.NodeId, n.Listeners.Single().Name, (int)n.Listeners[0].Port))
            .ShouldBe(brokers.Running.Select(id => (id, "INTERNAL", brokers.PortOf(id))));
        (await brokers.DescribeQuorumAsync(at, index: 1)).Topics[0].Partitions[0].ErrorCode.ShouldBe(UnknownTopicOrPartition);
        (await brokers.DescribeQuorumAsync(at, "orders")).Topics[0].Partitions[0].ErrorCode.ShouldBe(UnknownTopicOrPartition);
        await ConfigureBrokersAsync($"{LeaderRate}=5");
        await Eventually.TrueAsync(async () => (await brokers.DescribeQuorumAsync(at)).Topics[0].Partitions[0].HighWatermark > quorum.HighWatermark);
    }

    private static async Task DescribeReplicasAsync(TestPartition partition)
    {
        (await partition.DescribeAsync()).ReplicaNodes.ShouldBe([1, 2]);
        (await partition.DescribeLogDirAsync(1)).Topics.Single().Partitions.ShouldHaveSingleItem();
        (await partition.DescribeLogDirAsync(2)).Topics.Single().Partitions.ShouldHaveSingleItem();
    }

    private async Task ExecuteAsync(TestPartition partition, int? throttle)
    {
        (await partition.ListMoveAsync(byName: false)).ShouldBeNull();
        (await brokers.DescribeClusterAsync()).Brokers.Select(b => b.BrokerId).ShouldBe([1, 2, 3]);
        await DescribeReplicasAsync(partition);
        if (throttle is not null)
        {
            (await brokers.ConfigureAsync(AdminCalls.OfTopic, partition.Topic, [$"{Leaders}=0:1,0:2", $"{Followers}=0:3"])).ShouldBe(None);
            await ConfigureBrokersAsync($"{LeaderRate}={throttle}", $"{FollowerRate}={throttle}");
        }
        (await partition.MoveAsync([2, 3])).ShouldBe(None);
    }

    private async Task VerifyAsync(TestPartition partition)
    {
        await Eventually.TrueAsync(async () => await partition.ListMoveAsync(byName: false) is null);
        (await partition.DescribeAsync()).ReplicaNodes.ShouldBe([2, 3]);
        await RemoveThrottlesAsync(partition);
    }

    private async Task RemoveThrottlesAsync(TestPartition partition)
    {
        (await brokers.DescribeClusterAsync()).Brokers.Length.ShouldBe(3);
        await ConfigureBrokersAsync(LeaderRate, FollowerRate, "replica.alter.log.dirs.io.max.bytes.per.second");
        (await brokers.ConfigureAsync(AdminCalls.OfTopic, partition.Topic, [Leaders, Followers])).ShouldBe(None);

        (await brokers.SettingsAsync(AdminCalls.OfBroker, "3")).ShouldNotContainKey(FollowerRate);
        (await brokers.SettingsAsync(AdminCalls.OfTopic, partition.Topic))[Leaders].Value.ShouldBeEmpty();
    }

    private async Task ConfigureBrokersAsync(params string[] changes)
    {
        foreach (int id in brokers.Running)
        {
            (await brokers.ConfigureAsync(AdminCalls.OfBroker, $"{id}", changes)).ShouldBe(None);
        }
    }
}
