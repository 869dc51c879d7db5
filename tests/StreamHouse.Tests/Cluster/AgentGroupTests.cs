using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;

namespace StreamHouse.Tests.Cluster;

/// <summary>Clients of another agent group try everything on a topic of production. They know its name, its id and the key of its object.</summary>
public sealed class AgentGroupTests : IAsyncLifetime
{
    private ClusterRig _rig = null!;
    private ClusterProcess _production = null!;
    private TopicPartition _orders;

    public static TheoryData<string, int> Strangers => new() { { "staging", 1 }, { "staging", 0 }, { "", 1 } };

    public async ValueTask InitializeAsync()
    {
        _rig = await ClusterRig.StartAsync();
        _production = await _rig.AddAsync("p", group: "production");
        _orders = new TopicPartition((await _production.Broker.TopicAdmin.CreateAsync("orders", 1, null, TopicConfig.Default, Ct)).Id, 0);
        await Eventually.TrueAsync(async () => await AppendAsync(_production.Broker) == BrokerErrorCode.None);
        await Eventually.TrueAsync(async () => await _production.TryDescribeAsync("billing") == BrokerErrorCode.None);
        (await _production.CommitAsync("billing", null, _orders, 0)).ShouldBe(BrokerErrorCode.None);
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [MemberData(nameof(Strangers))]
    public async Task A_server_names_nothing_of_another_group(string group, int capacity)
    {
        LocalBroker stranger = (await _rig.AddAsync("s", capacity: capacity, group: group)).Broker;
        await _production.Broker.TopicAdmin.CreateAsync("later", 1, null, TopicConfig.Default, Ct);

        (await stranger.Cluster.Admin.DescribeAsync(Ct)).Agents.ShouldHaveSingleItem().Node.AgentId.ShouldBe("s");
        (await stranger.Cluster.ReadAsync(isFresh: true))!.LeaderOf(_orders).ShouldBe(default);
        stranger.Topics.List().ShouldBeEmpty();
        stranger.Topics.FindDeleted("orders").ShouldBeNull();
        (await stranger.Partitions.ReadTieredBytesAsync(Ct)).ShouldBeEmpty();
        (await stranger.Server.MeasureUsageAsync(Ct)).Groups.ShouldBe(0);
        (await _production.Broker.Server.MeasureUsageAsync(Ct)).Groups.ShouldBe(1);
    }

    [Theory]
    [MemberData(nameof(Strangers))]
    public async Task A_server_neither_reads_nor_changes_a_topic_of_another_group(string group, int capacity)
    {
        LocalBroker stranger = (await _rig.AddAsync("s", capacity: capacity, group: group)).Broker;
        string key = (await _production.Broker.Partitions.ListSegmentsAsync(_orders, 0, 1, Ct))[0].Key;
        Func<Task>[] calls =
        [
            () => stranger.TopicAdmin.DeleteAsync(_orders.Topic, Ct),
            () => stranger.TopicAdmin.SetConfigAsync(_orders.Topic, TopicConfig.Default, Ct),
            () => stranger.TopicAdmin.AddPartitionsAsync(_orders.Topic, 2, Ct),
            () => stranger.Partitions.DeleteRecordsAsync(_orders, -1, Ct),
            () => stranger.Partitions.ListSegmentsAsync(_orders, 0, 1, Ct),
            () => stranger.Partitions.ListProducersAsync(_orders, Ct),
            () => stranger.Partitions.FindEpochEndAsync(_orders, 1, Ct),
            () => stranger.Partitions.ReadAsync(_orders.Topic, Ct),
        ];

        foreach (Func<Task> call in calls)
        {
            (await Should.ThrowAsync<BrokerException>(call)).Code.ShouldBe(BrokerErrorCode.UnknownTopic);
        }
        (await AppendAsync(stranger)).ShouldBe(BrokerErrorCode.UnknownTopic);
        using FetchResult fetched = await stranger.Partitions.FetchAsync(
            new FetchRequest([new FetchPartition(_orders, 0, 1000)], 1, 1000, TimeSpan.Zero) { ReadsAsFollower = true }, Ct);
        fetched.Partitions[0].Error.ShouldBe(BrokerErrorCode.UnknownTopic);
        (await stranger.Partitions.ReadObjectAsync(key, 0, new byte[8], Ct)).ShouldBe(0);
        (await _production.Broker.Partitions.ReadObjectAsync(key, 0, new byte[8], Ct)).ShouldBe(8);
        (await Should.ThrowAsync<BrokerException>(() => stranger.TopicAdmin.CreateAsync("orders", 1, null, TopicConfig.Default, Ct)))
            .Code.ShouldBe(BrokerErrorCode.InvalidTopic);
    }

    [Theory]
    [MemberData(nameof(Strangers))]
    public async Task Operators_change_only_their_own_group(string group, int capacity)
    {
        LocalBroker stranger = (await _rig.AddAsync("s", capacity: capacity, group: group)).Broker;
        await _production.Broker.Cluster.Admin.MoveAsync(_orders, "p", Ct);

        await Should.ThrowAsync<BrokerException>(() => stranger.Cluster.Admin.SetDrainingAsync("p", draining: true, Ct));
        await Should.ThrowAsync<BrokerException>(() => stranger.Cluster.Admin.MoveAsync(_orders, null, Ct));
        await stranger.Cluster.Admin.RebalanceAsync(dryRun: false, Ct);
        await stranger.Cluster.ChangeSettingsAsync([new("num.partitions", "7")], Ct);

        (await _production.Broker.Cluster.Admin.DescribeAsync(Ct)).Agents.ShouldHaveSingleItem().Node.IsDraining.ShouldBeFalse();
        _production.Broker.Cluster.View!.LeaderOf(_orders).PreferredAgent.ShouldBe("p");
        _production.Broker.Cluster.Settings.PartitionsDefault.ShouldBeNull();
        stranger.Cluster.Settings.PartitionsDefault.ShouldBe(7);
    }

    [Fact]
    public async Task A_consumer_group_cannot_commit_for_a_topic_of_another_group()
    {
        ClusterProcess staging = await _rig.AddAsync("s", group: "staging");
        await Eventually.TrueAsync(async () => await staging.TryDescribeAsync("billing") == BrokerErrorCode.None);

        (await staging.CommitAsync("billing", null, _orders, 1)).ShouldNotBe(BrokerErrorCode.None);
        (await _production.FetchAsync("billing", _orders)).ShouldBe(0);
    }

    [Fact]
    public async Task A_topic_stays_in_the_group_that_created_it()
    {
        ITopicAdmin admin = _production.Broker.TopicAdmin;
        TopicConfig foreign = TopicConfig.OfAgentGroup("staging");
        await _rig.AddAsync("s", group: "staging");

        // Kafka's AlterConfigs replaces all settings.
        (await admin.SetConfigAsync(_orders.Topic, TopicConfig.Default, Ct)).AgentGroup.ShouldBe("production");
        (await Should.ThrowAsync<BrokerException>(() => admin.SetConfigAsync(_orders.Topic, foreign, Ct))).Message.ShouldContain("A topic stays");
        (await Should.ThrowAsync<BrokerException>(() => admin.CreateAsync("t", 1, null, foreign, Ct))).Code.ShouldBe(BrokerErrorCode.InvalidConfig);
    }

    private async Task<BrokerErrorCode> AppendAsync(LocalBroker broker)
    {
        byte[] batch = EngineRig.Batch(["order"]);
        Task<AppendResult> answer = broker.AppendBatch(_orders, batch, Acks.All);
        return (await answer).Error;
    }
}
