using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;
using static StreamHouse.Kafka.KafkaErrorCode;

namespace StreamHouse.Tests.Kafka.Replicas;

/// <summary>Broker 1 leads a partition with one record, broker 2 follows, and broker 3 has no replica.</summary>
public sealed class FollowedTopic(ThreeBrokers brokers) : IAsyncLifetime
{
    internal TestPartition Partition { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Partition = await brokers.CreateAsync("1,2");
        await Partition.WriteAsync(1);
        Partition = Partition with { Epoch = (await Partition.ShowAsync()).LeaderEpoch };
    }

    public ValueTask DisposeAsync() => default;
}

[Full]
[Collection(nameof(ThreeBrokers))]
public sealed class NotLeaderTests(ThreeBrokers brokers, FollowedTopic topic) : IClassFixture<FollowedTopic>
{
    private readonly TestPartition _partition = topic.Partition;

    private (int, string, int, string?) Leader => (1, "127.0.0.1", brokers.PortOf(1), brokers.RackOf(1));

    [Theory]
    [InlineData(2, 9)]
    [InlineData(2, 10)]
    [InlineData(3, 12)]
    public async Task Produce_is_refused_with_a_hint_from_version_10(int at, short version)
    {
        (ProduceResponse.Partition result, ProduceResponse.NodeEndpoint[] endpoints) = await _partition.ProduceAsync(at, version: version);

        result.ErrorCode.ShouldBe(NotLeaderOrFollower);
        (result.CurrentLeader?.LeaderId, result.CurrentLeader?.LeaderEpoch).ShouldBe(version < 10 ? (null, null) : (1, _partition.Epoch));
        endpoints.Select(e => (e.NodeId, e.Host, e.Port, e.Rack)).ShouldBe(version < 10 ? [] : [Leader]);
    }

    [Fact]
    public async Task Produce_without_acks_closes_the_connection()
    {
        using RawClient client = await brokers.ConnectAsync(brokers.RackOf(2), "admin");

        await client.SendAsync(RawClient.Produce(_partition.Topic, EngineRig.Batch(["a"]), 1, acks: 0, version: 12));

        await client.ShouldBeClosedAsync();
    }

    [Fact]
    public async Task Pipelined_requests_keep_their_order_and_name_each_leader_once()
    {
        TestPartition spread = await brokers.CreateAsync("1,2 2,1 1,3 3,1");
        using RawClient client = await brokers.ConnectAsync(brokers.RackOf(2), "admin");
        ProduceRequest request = RawClient.ProduceOf(spread.Topic, null);
        request.TopicData[0].PartitionData =
            [.. Enumerable.Range(0, 4).Select(p => new ProduceRequest.Partition { Index = p, Records = EngineRig.Batch(["a"]) })];

        await client.SendAsync(Enumerable.Range(0, 50).SelectMany(i => RawClient.Frame(request, 12, i)).ToArray());

        for (int i = 0; i < 50; i++)
        {
            (int number, ProduceResponse response) = await client.ReceiveAsync<ProduceResponse>(12);
            number.ShouldBe(i);
            response.Responses.Single().PartitionResponses.Select(p => (p.BaseOffset, p.CurrentLeader?.LeaderId))
                .ShouldBe([(-1, 1), (i, null), (-1, 1), (-1, 3)]);
            response.NodeEndpoints.Select(e => e.NodeId).Order().ShouldBe([1, 3]);
        }
    }

    [Theory]
    [InlineData(2, 10)]
    [InlineData(3, 10)]
    [InlineData(3, 15)]
    [InlineData(3, 16)]
    public async Task Fetch_is_refused_with_a_hint_from_version_16(int at, short version)
    {
        (FetchResponse.Partition result, FetchResponse.NodeEndpoint[] endpoints) = await _partition.FetchAsync(at, version: version);

        result.ErrorCode.ShouldBe(NotLeaderOrFollower);
        (result.CurrentLeader?.LeaderId, result.CurrentLeader?.LeaderEpoch).ShouldBe(version < 16 ? (null, null) : (1, _partition.Epoch));
        endpoints.Select(e => (e.NodeId, e.Host, e.Port, e.Rack)).ShouldBe(version < 16 ? [] : [Leader]);
    }

    [Fact]
    public Task Unlike_Kafka_a_follower_sends_a_consumer_without_a_rack_to_the_leader() => Fetch_is_refused_with_a_hint_from_version_16(2, 17);

    [Fact]
    public Task Unlike_Kafka_a_broker_without_a_replica_serves_its_own_rack() => Fetch_with_a_rack_gets_records(3, 3, 17);

    [Theory]
    [InlineData(2, 2, 11)]
    [InlineData(2, 2, 17)]
    [InlineData(1, 1, 17)]
    [InlineData(1, 3, 17)]
    public async Task Fetch_with_a_rack_gets_records(int at, int rackOf, short version)
    {
        (FetchResponse.Partition result, _) = await _partition.FetchAsync(at, version: version, rack: brokers.RackOf(rackOf));

        (result.ErrorCode, result.PreferredReadReplica, result.HighWatermark).ShouldBe((None, -1, 1));
        result.Records.ShouldNotBeEmpty();
    }

    [Fact]
    public async Task Only_the_leader_names_the_follower_in_the_consumers_rack()
    {
        (FetchResponse.Partition result, _) = await _partition.FetchAsync(1, rack: brokers.RackOf(2));
        (FetchResponse.Partition elsewhere, _) = await _partition.FetchAsync(3, rack: brokers.RackOf(2));

        (result.ErrorCode, result.PreferredReadReplica, result.HighWatermark, result.LastStableOffset, result.LogStartOffset)
            .ShouldBe((None, 2, 1, 1, 0));
        result.Records.ShouldBeEmpty();
        (elsewhere.ErrorCode, elsewhere.PreferredReadReplica).ShouldBe((NotLeaderOrFollower, -1));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Only_the_leader_finds_offsets_and_deletes_records(int at)
    {
        DeleteRecordsResponse deleted = await brokers.CallAsync<DeleteRecordsRequest, DeleteRecordsResponse>(
            new() { Topics = [new() { Name = _partition.Topic, Partitions = [new() { Offset = 1 }] }] }, 2, at);

        deleted.Topics.Single().Partitions.Single().ErrorCode.ShouldBe(NotLeaderOrFollower);
        (await _partition.ListOffsetAsync(at)).ErrorCode.ShouldBe(NotLeaderOrFollower);
        (await _partition.FindEndAsync(at, _partition.Epoch)).Error.ShouldBe(NotLeaderOrFollower);
    }

    [Fact]
    public async Task Follower_finds_offsets_for_the_replica_id_of_tools()
    {
        ListOffsetsResponse.Partition found = await _partition.ListOffsetAsync(2, replica: -2);

        (found.ErrorCode, found.Offset).ShouldBe((None, 1));
        (await _partition.ListOffsetAsync(3, replica: -2)).ErrorCode.ShouldBe(NotLeaderOrFollower);
    }

    [Fact]
    public async Task Each_replica_describes_producers()
    {
        TestPartition fresh = await brokers.CreateAsync("1,2");
        await brokers.CallAsync<ProduceRequest, ProduceResponse>(RawClient.ProduceOf(fresh.Topic, EngineRig.Batch(["a"], 77, 0)), 9);

        foreach (int at in brokers.Running)
        {
            DescribeProducersResponse response = await brokers.CallAsync<DescribeProducersRequest, DescribeProducersResponse>(
                new() { Topics = [new() { Name = fresh.Topic, PartitionIndexes = [0] }] }, 0, at);

            DescribeProducersResponse.Partition described = response.Topics.Single().Partitions.Single();
            described.ErrorCode.ShouldBe(at < 3 ? None : NotLeaderOrFollower);
            described.ActiveProducers.Select(p => p.ProducerId).ShouldBe(at < 3 ? [77] : []);
        }
    }

    [Fact]
    public async Task Each_replica_lists_its_copy()
    {
        TestPartition fresh = await brokers.CreateAsync("1,2");
        await fresh.WriteAsync(1, bytes: 1000);

        foreach (int at in new[] { 1, 2 })
        {
            // An upload between the reads of the two sizes can hide the record once.
            await Eventually.TrueAsync(async () =>
                (await fresh.DescribeLogDirAsync(at)).Topics is [{ Partitions: [{ PartitionSize: > 1000 and < 2000, OffsetLag: 0 }] }]);
        }
        DescribeLogDirsResponse.Result without = await fresh.DescribeLogDirAsync(3);
        without.LogDir.ShouldNotBeEmpty();
        without.Topics.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Unlike_Kafka_a_follower_hides_the_leader_once_from_a_librdkafka_that_is_stuck_there(bool produces)
    {
        using RawClient client = await brokers.ConnectAsync(brokers.RackOf(2), "admin");
        await client.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new() { ClientSoftwareName = "librdkafka", ClientSoftwareVersion = "2" }, 3);

        (await AskAndFindLeaderAsync()).ShouldBe(1);
        await Eventually.TrueAsync(async () => await AskAndFindLeaderAsync() == -1);
        (await AskAndFindLeaderAsync()).ShouldBe(1);

        async Task<int> AskAndFindLeaderAsync()
        {
            await (produces
                ? (Task)client.CallAsync<ProduceRequest, ProduceResponse>(RawClient.ProduceOf(_partition.Topic, EngineRig.Batch(["v"])), 9)
                : client.CallAsync<FetchRequest, FetchResponse>(RawClient.FetchOf(_partition.Topic, 0, 0), 11));
            MetadataRequest request = new() { Topics = [new() { Name = _partition.Topic }] };
            return (await client.CallAsync<MetadataRequest, MetadataResponse>(request, 4)).Topics.Single().Partitions.Single().LeaderId;
        }
    }
}
