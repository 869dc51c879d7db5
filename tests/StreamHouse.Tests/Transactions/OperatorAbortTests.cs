using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Kafka.Handlers;
using StreamHouse.Tests.Security;

namespace StreamHouse.Tests.Transactions;

/// <summary>An operator ends a transaction with WriteTxnMarkers.</summary>
public sealed class OperatorAbortTests : IAsyncLifetime
{
    private KafkaRig _rig = null!;
    private TopicDescription _topic = null!;
    private TestTransactor _hanging = null!;

    public async ValueTask InitializeAsync()
    {
        _rig = await KafkaRig.StartAsync();
        _topic = await _rig.Engine.CreateTopicAsync(partitions: 3);
        _hanging = await new TestTransactor(() => _rig.Broker, "x").InitAsync();
        await _hanging.SendAsync(new(_topic.Id, 0));
        await _hanging.SendAsync(new(_topic.Id, 1));
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Abort_in_one_partition_ends_the_whole_transaction_and_may_be_repeated()
    {
        ProducerIdentity producer = _hanging.Producer;
        await _rig.Broker.Transactions.CommitOffsetsAsync(
            new("x", producer, "g", null, [new OffsetCommit(new(_topic.Id, 0), 5)]) { Begins = true }, Ct);

        (await MarkAsync(producer)).ShouldBe(KafkaErrorCode.None);
        (await MarkAsync(producer)).ShouldBe(KafkaErrorCode.None);

        await ShouldBeAbortedAsync();
        StableOffsets offsets = await _rig.Broker.Transactions.FetchStableOffsetsAsync("g", null, Ct);
        (offsets.Offsets.Count, offsets.Unstable.Count).ShouldBe((0, 0));
        (await _hanging.EndAsync(commits: true).ShouldThrowAsync<BrokerException>()).Code.ShouldBe(BrokerErrorCode.InvalidProducerEpoch);

        // The producer aborts too, and continues. A late copy of the operator's request does not reach its next transaction.
        await _hanging.EndAsync(commits: false);
        await _hanging.SendAsync(new(_topic.Id, 0));
        (await MarkAsync(producer)).ShouldBe(KafkaErrorCode.InvalidProducerEpoch);
        await _hanging.EndAsync(commits: true);
    }

    [Fact]
    public async Task Wrong_requests_change_nothing()
    {
        ProducerIdentity producer = _hanging.Producer;

        (await MarkAsync(producer, commits: true)).ShouldBe(KafkaErrorCode.InvalidRequest);
        (await MarkAsync(producer with { Epoch = 7 })).ShouldBe(KafkaErrorCode.InvalidProducerEpoch);
        (await MarkAsync(producer with { Id = 999 })).ShouldBe(KafkaErrorCode.InvalidTxnState);
        (await MarkAsync(producer, partition: 2)).ShouldBe(KafkaErrorCode.InvalidTxnState);
        (await MarkAsync(producer, partition: 3)).ShouldBe(KafkaErrorCode.UnknownTopicOrPartition);
        (await MarkAsync(producer, topic: "none")).ShouldBe(KafkaErrorCode.UnknownTopicOrPartition);

        await _hanging.EndAsync(commits: true);
        (await MarkAsync(producer)).ShouldBe(KafkaErrorCode.InvalidTxnState);
    }

    [Fact]
    public async Task Commit_that_lacks_its_markers_is_finished_and_not_aborted()
    {
        await ChangeRowAsync(row => row with { State = TransactionState.PrepareCommit });

        (await MarkAsync(_hanging.Producer)).ShouldBe(KafkaErrorCode.InvalidTxnState);

        (await ReadAsync(0)).ShouldBe((2, 0));
        (await ReadAsync(1)).ShouldBe((2, 0));
    }

    /// <summary>The row is changed as a restore of older metadata would change it.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Transaction_that_only_partitions_remember_is_aborted_in_all_of_them(bool isProducerUnknown, bool uploads)
    {
        ProducerIdentity producer = _hanging.Producer;
        await ChangeRowAsync(row => row with
        {
            Producer = isProducerUnknown ? new(999, 0) : producer,
            State = TransactionState.Empty,
            Number = 0,
            StartedAt = null,
            Partitions = [],
        });
        await (uploads ? _rig.Engine.TierAsync(_topic) : Task.CompletedTask);

        (await MarkAsync(producer with { Epoch = 7 })).ShouldBe(KafkaErrorCode.InvalidProducerEpoch);
        (await MarkAsync(producer)).ShouldBe(KafkaErrorCode.None);
        (await MarkAsync(producer)).ShouldBe(KafkaErrorCode.None);

        await ShouldBeAbortedAsync();
        await _hanging.InitAsync();
        await _hanging.SendAsync(new(_topic.Id, 0));
        await _hanging.EndAsync(commits: true);
        (await ReadAsync(0)).ShouldBe((4, 1));
    }

    [Fact]
    public async Task Api_server_aborts_in_the_partitions_of_all_leaders()
    {
        await using ClusterRig fleet = await ClusterRig.StartAsync();
        ClusterProcess[] agents = [await fleet.AddAsync("a"), await fleet.AddAsync("b")];
        ClusterProcess api = await fleet.AddAsync("api", capacity: 0);
        await fleet.SettleAsync();
        TopicDescription topic = await api.Broker.TopicAdmin.CreateAsync("t", 4, null, TopicConfig.Default, Ct);
        TopicPartition[] partitions = [.. Enumerable.Range(0, 4).Select(p => new TopicPartition(topic.Id, p))];
        TestTransactor hanging = await new TestTransactor(() => api.Broker, "x").InitAsync();
        await api.Broker.Transactions.AddPartitionsAsync("x", hanging.Producer, partitions, Ct);

        await api.Broker.Transactions.AbortAsync(hanging.Producer, [partitions[0]], Ct);

        await Eventually.TrueAsync(() => partitions.All(p => agents.Any(a => a.Broker.Partitions.Describe(p).HighWatermark == 1)));
        (await fleet.Store.FindTransactionAsync("", "x", Ct))!.State.ShouldBeOneOf(TransactionState.PrepareAbort, TransactionState.CompleteAbort);
    }

    [Fact]
    public async Task Abort_is_audited()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        TopicPartition partition = new((await rig.Engine.CreateTopicAsync()).Id, 0);
        TestTransactor hanging = await new TestTransactor(() => rig.Engine.Broker, "x").InitAsync();
        await hanging.SendAsync(partition);

        await new CheckedBroker(rig.Engine.Broker, rig.CallerOf("admin")).AbortTransactionAsync(hanging.Producer, [partition], Ct);

        await Eventually.TrueAsync(() => rig.Audit.Any(e => $"{e}".Contains("epoch=0, t:0", StringComparison.Ordinal)));
        $"{rig.Audit[^1]}".ShouldContain($"producer {hanging.Producer.Id}");
    }

    private async Task<KafkaErrorCode> MarkAsync(ProducerIdentity producer, string topic = "t", int partition = 0, bool commits = false)
    {
        WriteTxnMarkersRequest.Marker marker = new()
        {
            ProducerId = producer.Id, ProducerEpoch = producer.Epoch, TransactionResult = commits,
            Topics = [new() { Name = topic, PartitionIndexes = [partition] }],
        };
        WriteTxnMarkersResponse response =
            await _rig.Client.CallAsync<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(new() { Markers = [marker] }, 1);
        response.Markers.Single().ProducerId.ShouldBe(producer.Id);
        return response.Markers.Single().Topics.Single().Partitions.Single().ErrorCode;
    }

    private async Task ChangeRowAsync(Func<StoredTransaction, StoredTransaction> change)
    {
        StoredTransaction row = (await _rig.Engine.Store.FindTransactionAsync("", "x", Ct))!;
        (await _rig.Engine.Store.TryChangeTransactionAsync("", new(row, change(row) with { Version = row.Version + 1 }), Ct)).ShouldBeTrue();
    }

    private async Task ShouldBeAbortedAsync()
    {
        (await ReadAsync(0)).ShouldBe((2, 1));
        (await ReadAsync(1)).ShouldBe((2, 1));
        (await ReadAsync(2)).ShouldBe((0, 0));
    }

    private async Task<(long LastStableOffset, int Aborted)> ReadAsync(int partition)
    {
        // A request waits only three seconds for its markers.
        await Eventually.TrueAsync(() => _rig.Engine.Status(_topic, partition) is var status && status.LastStableOffset == status.LogEndOffset);
        using FetchResult read = await _rig.Broker.Partitions.FetchAsync(
            new([new(new(_topic.Id, partition), 0, 1 << 20)], 1, 1 << 20, TimeSpan.Zero) { Isolation = IsolationLevel.ReadCommitted }, Ct);
        return (read.Partitions[0].LastStableOffset, read.Partitions[0].Aborted.Count);
    }
}
