using System.Text;
using StreamHouse.Broker;
using StreamHouse.Contracts;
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
        RawClient consumer = await ConnectFranzGoAsync(rig);
        (await FetchAsync()).ShouldBe(KafkaErrorCode.None);

        await rig.Engine.Broker.Splits.SplitAsync(topic.Id, KeyHash.Murmur2, dryRun: false, Ct);
        await UntilOpenAsync(rig);

        (await FetchAsync(), await FetchAsync()).ShouldBe((KafkaErrorCode.NotLeaderOrFollower, KafkaErrorCode.None));
        (await (await ConnectFranzGoAsync(rig)).ProduceAsync("t", Moved)).ErrorCode.ShouldBe(KafkaErrorCode.NotLeaderOrFollower);
        (await (await ConnectFranzGoAsync(rig)).ProduceAsync("t", Moved)).ErrorCode.ShouldBe(KafkaErrorCode.None);
        (rig.Engine.Status(topic).LogEndOffset, rig.Engine.Status(topic, 1).LogEndOffset).ShouldBe((0, 1));

        async Task<KafkaErrorCode> FetchAsync() => (await consumer.FetchAsync(RawClient.FetchOf("t", 0))).Responses[0].Partitions[0].ErrorCode;
    }

    [Fact]
    public async Task Told_producer_is_known_on_a_connection_that_names_no_library()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(broker: Quick);
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.Engine.Broker.Splits.SplitAsync(topic.Id, KeyHash.Murmur2, dryRun: false, Ct);
        await UntilOpenAsync(rig);

        (await (await ConnectFranzGoAsync(rig)).ProduceAsync("t", Moved)).ErrorCode.ShouldBe(KafkaErrorCode.NotLeaderOrFollower);

        (await (await rig.ConnectAsync()).ProduceAsync("t", BatchOf(0, 1))).ErrorCode.ShouldBe(KafkaErrorCode.InvalidRecord);
        (await (await rig.ConnectAsync()).ProduceAsync("t", Moved)).ErrorCode.ShouldBe(KafkaErrorCode.None);
        rig.Engine.Status(topic, 1).LogEndOffset.ShouldBe(1);
    }

    [Fact]
    public async Task Child_takes_no_newer_record_before_the_retry_of_a_told_producer()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(broker: Quick);
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.Engine.Broker.Splits.SplitAsync(topic.Id, KeyHash.Murmur2, dryRun: false, Ct);
        await UntilOpenAsync(rig);
        (byte[] older, byte[] newer) = (BatchOf(0, 1, 1), BatchOf(0, 1));

        (await (await ConnectFranzGoAsync(rig)).ProduceAsync("t", older)).ErrorCode.ShouldBe(KafkaErrorCode.NotLeaderOrFollower);

        (await rig.Engine.Append(topic, newer, 1)).Error.ShouldBe(BrokerErrorCode.Overloaded);
        (await (await ConnectFranzGoAsync(rig)).ProduceAsync("t", older)).ErrorCode.ShouldBe(KafkaErrorCode.None);
        await Eventually.TrueAsync(async () => (await rig.Engine.Append(topic, newer, 1)).BaseOffset == 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_of_a_reader_is_its_fetch_after_a_question_or_the_answer_to_franz_go(bool isFranzGo)
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(broker: Quick);
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.Engine.Append(topic, BatchOf(0, 0, 0));
        RawClient client = await (isFranzGo ? ConnectFranzGoAsync(rig) : rig.ConnectAsync());

        await client.CallAsync<ListOffsetsRequest, ListOffsetsResponse>(
            new() { ReplicaId = -1, Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = 0, Timestamp = -1 }] }] }, 2);
        await client.FetchAsync(RawClient.FetchOf("t", 1));
        await client.FetchAsync(RawClient.FetchOf("t", 0));

        rig.Engine.Broker.Peer.AnswerSplit(new([new(topic.Id, 0)]) { Readers = ["raw"] }).Starts.ShouldBe([isFranzGo ? 2 : 1]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Producer_that_slept_through_two_splits_has_each_record_stored_once_and_in_order(int earlier)
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(broker: Quick);
        TopicDescription topic = await rig.CreateTopicAsync();
        await (earlier > 0 ? rig.Engine.Append(topic, BatchOf(0, 0)) : Task.CompletedTask);
        for (int splits = 0; splits < 2; splits++)
        {
            await rig.Engine.Broker.Splits.SplitAsync(topic.Id, KeyHash.Murmur2, dryRun: false, Ct);
            await UntilOpenAsync(rig);
        }
        byte[][] batches = [BatchOf(earlier, 1, 0, 3), BatchOf(earlier + 3, 0), BatchOf(earlier + 4, 2, 1), BatchOf(earlier + 6, 0)];
        (await (await ConnectFranzGoAsync(rig)).ProduceAsync("t", batches[0])).ErrorCode.ShouldBe(KafkaErrorCode.NotLeaderOrFollower);

        // The second round repeats the first, as after lost responses.
        for (int round = 0; round < 2; round++)
        {
            RawClient client = await ConnectFranzGoAsync(rig);
            await client.SendAsync(batches.SelectMany((batch, id) => RawClient.Produce("t", batch, id)).ToArray());
            for (int answers = 0; answers < batches.Length; answers++)
            {
                (await ReceiveAsync(client)).ErrorCode.ShouldBe(KafkaErrorCode.None);
            }
        }

        int[][] expected = [[.. Enumerable.Repeat(-1, earlier), 1, 3, 6], [0, 5], [4], [2]];
        for (int partition = 0; partition < expected.Length; partition++)
        {
            (await rig.Engine.ReadAllAsync(topic, 0, partition)).ShouldBe(expected[partition].Select((n, offset) => $"{offset}:{n + earlier}"));
        }
    }

    [Theory]
    [InlineData(2, new long[] { -1, -1 }, new long[] { 1, 2 }, 1, false)]
    [InlineData(2, new long[] { -1, -1 }, new long[] { 1, 2 }, 1, true)]
    [InlineData(2, new long[] { -2, -1 }, new long[] { 0, 2 }, 0, false)]
    [InlineData(1, new long[] { -2, -1, -1 }, new long[] { 0, 1, 2 }, 1, true)]
    public async Task New_group_starts_a_child_as_if_it_had_got_it_when_it_joined(
        short version, long[] questions, long[] answers, long start, bool hasNamesake)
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
        if (hasNamesake)
        {
            RawClient namesake = await rig.ConnectAsync();
            await ListAsync(namesake, -1);
            await namesake.FetchAsync(RawClient.FetchOf("t", 0));
        }
        foreach ((long question, long answer) in questions.Zip(answers))
        {
            (await ListAsync(client, question)).ShouldBe(answer);
        }
        await client.FetchAsync(RawClient.FetchOf("t", start, partition: 1));
        broker.Cluster.Settings.Groups.Groups.ShouldBeEmpty();

        async Task<long> ListAsync(RawClient asker, long timestamp) => (await asker.CallAsync<ListOffsetsRequest, ListOffsetsResponse>(
            new() { ReplicaId = -1, Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = 1, Timestamp = timestamp }] }] }, version))
            .Topics[0].Partitions[0].Offset;
    }

    private static async Task<RawClient> ConnectFranzGoAsync(ListenerRig rig)
    {
        RawClient raw = await rig.ConnectAsync();
        await raw.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new() { ClientSoftwareName = "kgo", ClientSoftwareVersion = "1.22" }, 3);
        return raw;
    }

    private static Task UntilOpenAsync(ListenerRig rig) =>
        Eventually.TrueAsync(() => rig.Engine.Broker.Topics.Find("t")!.Splits is { IsSplitting: false });

    private static async Task<ProduceResponse.Partition> ReceiveAsync(RawClient client) =>
        (await client.ReceiveAsync<ProduceResponse>(9)).Response.Responses[0].PartitionResponses[0];

    // Each record has a key that belongs in its home among four partitions, and its sequence as its value.
    internal static byte[] BatchOf(int sequence, params int[] homes)
    {
        using RecordBatchBuilder builder = new();
        foreach (int home in homes)
        {
            builder.Add(1000, KeyOf(home, 4), Encoding.ASCII.GetBytes($"{sequence + builder.Count}"));
        }
        return builder.Build(new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = sequence }).ToArray();
    }

    private static byte[] KeyOf(int home, int partitions) =>
        Enumerable.Range(0, 100).Select(n => Encoding.ASCII.GetBytes($"{n}")).First(key => KeyPartitioner.PartitionOf(key, partitions) == home);

    private static byte[] BatchOfMovedKey()
    {
        using RecordBatchBuilder builder = new();
        builder.Add(1000, KeyOf(1, 2), new byte[1]);
        return builder.Build(new RecordBatchOptions()).ToArray();
    }
}
