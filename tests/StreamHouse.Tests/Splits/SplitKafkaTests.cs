using System.Text;
using StreamHouse.Broker;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Tests.Splits;

/// <summary>Kafka's requests during and after a split. The listener's clock stands still.</summary>
public sealed class SplitKafkaTests
{
    private static readonly BrokerOptions Quick = EngineRig.Options with { Splits = new() { QuietTime = TimeSpan.FromMilliseconds(10) } };
    private static readonly byte[] Moved = BatchOfMovedKey();

    [Fact]
    public async Task Batches_for_a_closed_child_do_not_wait_in_front_of_moved_keys()
    {
        TimeSpan endless = TimeSpan.FromMinutes(5);
        await using ListenerRig rig = await ListenerRig.StartAsync(
            broker: Quick with { Splits = new() { QuietTime = endless, AcceptTimeMax = endless } });
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.Engine.Broker.Splits.SplitAsync(topic.Id, KeyHash.Murmur2, dryRun: false, Ct);
        RawClient client = await rig.ConnectAsync();

        await client.BeginAsync(RawClient.Produce("t", Moved, 1, partition: 1));
        await client.SendAsync(RawClient.Produce("t", Moved, 2));

        (await ReceiveAsync(client)).ErrorCode.ShouldNotBe(KafkaErrorCode.None);
        (await ReceiveAsync(client)).ErrorCode.ShouldBe(KafkaErrorCode.None);
    }

    [Fact]
    public async Task Batches_for_a_closed_child_are_stored_in_order_when_it_opens()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(broker: Quick);
        TopicDescription topic = await rig.CreateTopicAsync();
        rig.Engine.Log.Close();
        Task pending = rig.Engine.Append(topic, Moved);
        await rig.Engine.Broker.Splits.SplitAsync(topic.Id, KeyHash.Murmur2, dryRun: false, Ct);
        RawClient client = await rig.ConnectAsync();

        await client.BeginAsync([.. RawClient.Produce("t", Moved, 1, partition: 1), .. RawClient.Produce("t", Moved, 2, partition: 1)]);
        rig.Engine.Log.Open();
        await pending;
        await UntilOpenAsync(rig);

        Task<ProduceResponse.Partition> first = ReceiveAsync(client);
        await rig.AdvanceDuringAsync(first);
        ((await first).BaseOffset, (await ReceiveAsync(client)).BaseOffset).ShouldBe((0, 1));
    }

    [Fact]
    public async Task Client_that_keeps_its_metadata_gets_one_retriable_error_as_a_consumer_and_as_a_producer()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(broker: Quick);
        TopicDescription topic = await rig.CreateTopicAsync();
        RawClient consumer = await ConnectAsync();
        (await FetchAsync()).ShouldBe(KafkaErrorCode.None);

        await rig.Engine.Broker.Splits.SplitAsync(topic.Id, KeyHash.Murmur2, dryRun: false, Ct);
        await UntilOpenAsync(rig);

        (await FetchAsync(), await FetchAsync()).ShouldBe((KafkaErrorCode.NotLeaderOrFollower, KafkaErrorCode.None));
        (await (await ConnectAsync()).ProduceAsync("t", Moved)).ErrorCode.ShouldBe(KafkaErrorCode.NotLeaderOrFollower);
        (await (await ConnectAsync()).ProduceAsync("t", Moved)).ErrorCode.ShouldBe(KafkaErrorCode.InvalidRecord);

        async Task<KafkaErrorCode> FetchAsync() => (await consumer.FetchAsync(RawClient.FetchOf("t", 0))).Responses[0].Partitions[0].ErrorCode;

        async Task<RawClient> ConnectAsync()
        {
            RawClient raw = await rig.ConnectAsync();
            await raw.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new() { ClientSoftwareName = "kgo", ClientSoftwareVersion = "1.22" }, 3);
            return raw;
        }
    }

    [Theory]
    [InlineData(2, new long[] { -1, -1 }, new long[] { 1, 2 })]
    [InlineData(2, new long[] { -2, -1 }, new long[] { 0, 2 })]
    [InlineData(1, new long[] { -2, -1, -1 }, new long[] { 0, 1, 2 })]
    public async Task New_group_starts_a_child_as_if_it_had_got_it_when_it_joined(short version, long[] questions, long[] answers)
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(broker: Quick);
        TopicDescription topic = await rig.CreateTopicAsync();
        LocalBroker broker = rig.Engine.Broker;
        await rig.Engine.Append(topic, Moved);
        await broker.Splits.SplitAsync(topic.Id, KeyHash.Murmur2, dryRun: false, Ct);
        await UntilOpenAsync(rig);
        await rig.Engine.Append(topic, Moved, 1);
        MemberHeartbeat join = new()
        {
            Group = "g", MemberId = "m", Epoch = 0, RebalanceTimeout = TimeSpan.FromMinutes(5), Topics = ["t"], Owned = [],
        };
        int epoch = (await broker.Groups.MemberHeartbeatAsync(join, Ct)).Epoch;
        await rig.Engine.Append(topic, Moved, 1);
        await broker.Groups.CommitOffsetsAsync("g", new("m", epoch), [new OffsetCommit(new(topic.Id, 0), 1)], Ct);
        await Eventually.TrueAsync(async () => (await broker.Groups.FetchOffsetsAsync("g", [new(topic.Id, 1)], Ct)).Count == 1);
        RawClient client = await rig.ConnectAsync();

        OffsetFetchResponse.Partition committed = (await client.CallAsync<OffsetFetchRequest, OffsetFetchResponse>(
            new() { GroupId = "g", Topics = [new() { Name = "t", PartitionIndexes = [1] }], RequireStable = true }, 7)).Topics[0].Partitions[0];

        (committed.CommittedOffset, committed.Metadata).ShouldBe((-1, ""));
        foreach ((long question, long answer) in questions.Zip(answers))
        {
            (await ListAsync(question)).ShouldBe(answer);
        }
        broker.Cluster.Settings.Groups.Groups.ShouldBeEmpty();

        async Task<long> ListAsync(long timestamp) => (await client.CallAsync<ListOffsetsRequest, ListOffsetsResponse>(
            new() { ReplicaId = -1, Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = 1, Timestamp = timestamp }] }] }, version))
            .Topics[0].Partitions[0].Offset;
    }

    private static Task UntilOpenAsync(ListenerRig rig) =>
        Eventually.TrueAsync(() => rig.Engine.Broker.Topics.Find("t")!.Splits is { IsSplitting: false });

    private static async Task<ProduceResponse.Partition> ReceiveAsync(RawClient client) =>
        (await client.ReceiveAsync<ProduceResponse>(9)).Response.Responses[0].PartitionResponses[0];

    private static byte[] BatchOfMovedKey()
    {
        using RecordBatchBuilder builder = new();
        builder.Add(
            1000, Enumerable.Range(0, 100).Select(n => Encoding.ASCII.GetBytes($"{n}")).First(key => KeyPartitioner.PartitionOf(key, 2) == 1),
            new byte[1]);
        return builder.Build(new RecordBatchOptions()).ToArray();
    }
}
