using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using static StreamHouse.Kafka.KafkaErrorCode;

namespace StreamHouse.Tests.Kafka.Replicas;

[Full]
[Collection(nameof(ThreeBrokers))]
public sealed class CreationTests(ThreeBrokers brokers)
{
    private const string Quorum = "streamhouse.durability=quorum";

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 3)]
    [InlineData(-1, 3)]
    public async Task Response_tells_the_factor_and_the_first_replica_leads(short asked, short factor)
    {
        CreateTopicsResponse.Topic created = await brokers.TryCreateAsync(brokers.Define(asked));

        (created.ErrorCode, created.ReplicationFactor).ShouldBe((None, factor), created.ErrorMessage);
        created.Configs!.Single(s => s.Name == "streamhouse.durability").Value.ShouldBe("quorum");
        MetadataResponse.Partition shown = await new TestPartition(brokers, created.Name, created.TopicId)
            .AwaitAsync(p => p.IsrNodes.Length == factor && p.LeaderId == p.ReplicaNodes[0]);
        shown.IsrNodes.ShouldBe(shown.ReplicaNodes);
        shown.OfflineReplicas.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(short.MaxValue)]
    public Task Unlike_Kafka_an_even_factor_is_raised_and_a_high_one_is_capped(short asked) =>
        Response_tells_the_factor_and_the_first_replica_leads(asked, 3);

    [Fact]
    public async Task Broker_tells_its_default_factor() =>
        (await brokers.SettingsAsync(AdminCalls.OfBroker, "2"))["default.replication.factor"].Value.ShouldBe("3");

    [Fact]
    public async Task Unlike_Kafka_the_first_epoch_is_1() => (await (await brokers.CreateAsync("2")).ShowAsync()).LeaderEpoch.ShouldBe(1);

    [Theory]
    [InlineData(4, Quorum)]
    [InlineData(0)]
    [InlineData(-2)]
    public Task Impossible_factor_is_refused(short factor, params string[] settings) =>
        ShouldRefuseAsync(brokers.Define(factor, settings), InvalidReplicationFactor);

    [Fact]
    public async Task Manual_lists_keep_their_order_and_their_length()
    {
        TestPartition topic = await brokers.CreateAsync("3,1 2,1 1,3");

        (await ListsOfAsync(topic)).ShouldBe("3,1 2,1 1,3");
    }

    [Theory]
    [InlineData("1,1")]
    [InlineData("1,9")]
    [InlineData("1,-1")]
    [InlineData("")]
    [InlineData("1,2 3")]
    public Task Bad_list_is_refused(string lists) => ShouldRefuseAsync(brokers.Define(lists), InvalidReplicaAssignment);

    [Theory]
    [InlineData(1, -1, -1, InvalidReplicaAssignment)]
    [InlineData(0, 1, -1, InvalidRequest)]
    [InlineData(0, -1, 2, InvalidRequest)]
    public Task Lists_begin_at_partition_0_and_come_without_numbers(int first, int count, short factor, KafkaErrorCode error)
    {
        CreateTopicsRequest.Topic topic = brokers.Define("1,2");
        (topic.Assignments[0].PartitionIndex, topic.NumPartitions, topic.ReplicationFactor) = (first, count, factor);
        return ShouldRefuseAsync(topic, error);
    }

    [Fact]
    public Task Minimum_of_0_in_sync_is_refused() => ShouldRefuseAsync(brokers.Define(3, "min.insync.replicas=0"), InvalidConfig);

    [Fact]
    public async Task Minimum_in_sync_is_capped_at_the_factor() =>
        (await (await brokers.CreateAsync("1,2", "min.insync.replicas=3")).WriteAsync(1)).ShouldBe(0);

    [Fact]
    public async Task Validation_tells_the_factor_and_creates_nothing()
    {
        CreateTopicsResponse.Topic answer = await brokers.TryCreateAsync(brokers.Define(2), dryRun: true);

        (answer.ErrorCode, (int)answer.ReplicationFactor).ShouldBe((None, 3));
        (await brokers.MetadataAsync(answer.Name)).Topics.Single().ErrorCode.ShouldBe(UnknownTopicOrPartition);
    }

    [Fact]
    public async Task Object_topic_takes_any_factor_and_has_one_replica()
    {
        CreateTopicsResponse.Topic created = await brokers.TryCreateAsync(brokers.Define(7, "streamhouse.durability=object"));

        (created.ErrorCode, (int)created.ReplicationFactor).ShouldBe((None, 1));
    }

    [Fact]
    public async Task Added_partitions_need_good_lists_of_the_topics_factor()
    {
        TestPartition topic = await brokers.CreateAsync("1,2");

        foreach (string lists in new[] { "1,2 1,1", "1,2 1,9", "1,2,3 1,2,3", "1,2" })
        {
            (await AddAsync(3, lists)).ShouldBe(InvalidReplicaAssignment, lists);
        }
        (await AddAsync(1, null)).ShouldBe(InvalidPartitions);
        (await AddAsync(3, "2,1 2,1", dryRun: true)).ShouldBe(None);
        (await ListsOfAsync(topic)).ShouldBe("1,2");
        (await AddAsync(3, "3,2 2,1")).ShouldBe(None);
        (await ListsOfAsync(topic)).ShouldBe("1,2 3,2 2,1");
        (await AddAsync(4, null)).ShouldBe(None);
        (await (topic with { Index = 3 }).AwaitAsync(p => p.LeaderId > 0)).ReplicaNodes.Length.ShouldBe(2);

        async Task<KafkaErrorCode> AddAsync(int count, string? lists, bool dryRun = false)
        {
            CreatePartitionsRequest.Assignment[]? assigned =
                lists is null ? null : [.. AdminCalls.Lists(lists).Select(ids => new CreatePartitionsRequest.Assignment { BrokerIds = ids })];
            CreatePartitionsResponse response = await brokers.CallAsync<CreatePartitionsRequest, CreatePartitionsResponse>(
                new() { Topics = [new() { Name = topic.Topic, Count = count, Assignments = assigned }], ValidateOnly = dryRun }, 3);
            return response.Results.Single().ErrorCode;
        }
    }

    private async Task<string> ListsOfAsync(TestPartition topic) =>
        AdminCalls.Text((await brokers.MetadataAsync(topic.Topic)).Topics.Single().Partitions.Select(p => p.ReplicaNodes));

    private async Task ShouldRefuseAsync(CreateTopicsRequest.Topic topic, KafkaErrorCode error)
    {
        (await brokers.TryCreateAsync(topic, dryRun: true)).ErrorCode.ShouldBe(error);
        CreateTopicsResponse.Topic answer = await brokers.TryCreateAsync(topic);
        answer.ErrorCode.ShouldBe(error);
        answer.ErrorMessage.ShouldNotBeNullOrEmpty();
        (await brokers.MetadataAsync(topic.Name)).Topics.Single().ErrorCode.ShouldBe(UnknownTopicOrPartition);
    }
}
