using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security;
using StreamHouse.Tests.Kafka.Handlers;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Transactions;

/// <summary>Answers of the Kafka handlers that the recordings of Apache Kafka do not include.</summary>
public sealed class KafkaTransactionTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(1, 3, KafkaErrorCode.InvalidProducerEpoch)]
    [InlineData(2, 4, KafkaErrorCode.ProducerFenced)]
    public async Task Fenced_producer_gets_the_error_that_its_version_knows(short version, short initVersion, KafkaErrorCode error)
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();
        await rig.Engine.CreateTopicAsync();
        long id = (await rig.Broker.Transactions.InitAsync("x", Minute, null, Ct)).Id;
        await rig.Broker.Transactions.InitAsync("x", Minute, null, Ct);

        (await rig.Client.CallAsync<EndTxnRequest, EndTxnResponse>(new() { TransactionalId = "x", ProducerId = id }, version))
            .ErrorCode.ShouldBe(error);
        (await rig.Client.CallAsync<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(new() { TransactionalId = "x", ProducerId = id }, version))
            .ErrorCode.ShouldBe(error);
        (await AddAsync(rig, id, version, ("t", 0))).ShouldBe([error]);
        (await rig.Client.CallAsync<InitProducerIdRequest, InitProducerIdResponse>(
            new() { TransactionalId = "x", TransactionTimeoutMs = 1000, ProducerId = id, ProducerEpoch = 0 }, initVersion)).ErrorCode.ShouldBe(error);
        (await StageAsync(rig, id, 3, new() { Name = "t" })).ShouldBe(KafkaErrorCode.InvalidProducerEpoch);
    }

    [Fact]
    public async Task Commit_after_the_timeout_is_fenced()
    {
        ManualTimeProvider clock = new();
        await using KafkaRig rig = await KafkaRig.StartAsync(clock: clock);
        ProducerIdentity producer = await rig.Broker.Transactions.InitAsync("x", TimeSpan.FromSeconds(1), null, Ct);
        await rig.Client.CallAsync<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(
            new() { TransactionalId = "x", ProducerId = producer.Id, GroupId = "g" }, 3);
        clock.Advance(TimeSpan.FromSeconds(2));

        (await rig.Client.CallAsync<EndTxnRequest, EndTxnResponse>(new() { TransactionalId = "x", ProducerId = producer.Id, Committed = true }, 5))
            .ErrorCode.ShouldBe(KafkaErrorCode.ProducerFenced);
    }

    [Fact]
    public async Task One_unknown_partition_keeps_the_others_out()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();
        await rig.Engine.CreateTopicAsync();
        long id = (await rig.Broker.Transactions.InitAsync("x", Minute, null, Ct)).Id;

        (await AddAsync(rig, id, 3, ("t", 0), ("t", 1), ("none", 0)))
            .ShouldBe([KafkaErrorCode.OperationNotAttempted, KafkaErrorCode.UnknownTopicOrPartition, KafkaErrorCode.UnknownTopicOrPartition]);

        (await rig.Broker.Transactions.DescribeAsync("x", Ct))!.State.ShouldBe(TransactionState.Empty);
    }

    [Fact]
    public async Task Consumer_that_requires_stable_offsets_waits_for_the_transaction_even_across_a_restart()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();
        TopicDescription topic = await rig.Engine.CreateTopicAsync();
        await rig.Broker.Groups.CommitOffsetsAsync("g", null, [new(new(topic.Id, 0), 1)], Ct);
        ProducerIdentity producer = await rig.Broker.Transactions.InitAsync("x", Minute, null, Ct);
        (await StageAsync(rig, producer.Id, 6, new() { TopicId = Guid.NewGuid() })).ShouldBe(KafkaErrorCode.UnknownTopicId);
        (await StageAsync(rig, producer.Id, 6, new() { TopicId = topic.Id.Value })).ShouldBe(KafkaErrorCode.None);
        await rig.RestartAsync();

        (await FetchAsync(requiresStable: false, null)).ShouldBe((1, KafkaErrorCode.None));
        (await FetchAsync(requiresStable: true, null)).ShouldBe((-1, KafkaErrorCode.UnstableOffsetCommit));
        (await FetchAsync(requiresStable: true, [new() { Name = "t", PartitionIndexes = [0] }])).ShouldBe((-1, KafkaErrorCode.UnstableOffsetCommit));
        await rig.Broker.Transactions.EndAsync("x", producer, commits: true, bumpsEpoch: false, Ct);
        (await FetchAsync(requiresStable: true, null)).ShouldBe((5, KafkaErrorCode.None));

        async Task<(long, KafkaErrorCode)> FetchAsync(bool requiresStable, OffsetFetchRequest.Topic[]? topics)
        {
            OffsetFetchResponse response = await rig.Client.CallAsync<OffsetFetchRequest, OffsetFetchResponse>(
                new() { GroupId = "g", Topics = topics, RequireStable = requiresStable }, 7);
            return response.Topics.Single().Partitions.Select(p => (p.CommittedOffset, p.ErrorCode)).Single();
        }
    }

    [Fact]
    public async Task List_applies_its_filters()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();
        ProducerIdentity idle = await rig.Broker.Transactions.InitAsync("idle", Minute, null, Ct);
        await rig.Broker.Transactions.AddPartitionsAsync("open", await rig.Broker.Transactions.InitAsync("open", Minute, null, Ct), [], Ct);

        (await ListAsync(new())).ShouldBe("idle open");
        (await ListAsync(new() { StateFilters = ["Ongoing"] })).ShouldBe("open");
        (await ListAsync(new() { ProducerIdFilters = [idle.Id] })).ShouldBe("idle");
        (await ListAsync(new() { DurationFilter = 0 })).ShouldBe("open");
        (await ListAsync(new() { DurationFilter = 600_000 })).ShouldBe("");
        (await ListAsync(new() { TransactionalIdPattern = "o|i.*" })).ShouldBe("idle");
        (await ListAsync(new() { TransactionalIdPattern = "(" })).ShouldBe(nameof(KafkaErrorCode.InvalidRegularExpression));

        async Task<string> ListAsync(ListTransactionsRequest request)
        {
            ListTransactionsResponse response = await rig.Client.CallAsync<ListTransactionsRequest, ListTransactionsResponse>(request, 2);
            return response.ErrorCode != 0 ? $"{response.ErrorCode}" : string.Join(' ', response.TransactionStates.Select(t => t.TransactionalId));
        }
    }

    [Fact]
    public async Task Offsets_without_a_member_are_audited()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        TopicDescription topic = await rig.Engine.CreateTopicAsync();
        CheckedBroker broker = new(rig.Engine.Broker, rig.CallerOf("admin"));
        ProducerIdentity producer = await broker.InitTransactionsAsync("x", Minute, null, Ct);

        await broker.CommitOffsetsAsync(new TransactionalCommit("x", producer, "billing", null, [new(new(topic.Id, 0), 5)]) { Begins = true }, Ct);

        await Eventually.TrueAsync(() => rig.Audit.Any(e => $"{e}".Contains("t:0=5", StringComparison.Ordinal)));
        $"{rig.Audit[^1]}".ShouldContain("billing");
    }

    private static async Task<IEnumerable<KafkaErrorCode>> AddAsync(
        KafkaRig rig, long id, short version, params (string Topic, int Number)[] partitions)
    {
        AddPartitionsToTxnRequest request = new()
        {
            TransactionalId = "x", ProducerId = id, Topics = [.. partitions.Select(p => new AddPartitionsToTxnRequest.Topic
            {
                Name = p.Topic, Partitions = [p.Number],
            })],
        };
        return (await rig.Client.CallAsync<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(request, version))
            .Topics.Select(t => t.Partitions.Single().ErrorCode);
    }

    private static async Task<KafkaErrorCode> StageAsync(KafkaRig rig, long id, short version, TxnOffsetCommitRequest.Topic topic)
    {
        topic.Partitions = [new() { CommittedOffset = 5 }];
        return (await rig.Client.CallAsync<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(
            new() { TransactionalId = "x", GroupId = "g", ProducerId = id, Topics = [topic] }, version))
            .Topics.Single().Partitions.Single().ErrorCode;
    }
}
