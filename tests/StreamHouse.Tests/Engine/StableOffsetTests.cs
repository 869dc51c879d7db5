using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>What transactions do to a partition and its readers.</summary>
public sealed class StableOffsetTests : IAsyncLifetime
{
    private EngineRig _rig = null!;
    private TopicDescription _topic = null!;

    private TopicPartition Partition => new(_topic.Id, 0);

    public async ValueTask InitializeAsync()
    {
        _rig = await EngineRig.StartAsync();
        _topic = await _rig.CreateTopicAsync();
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Readers_stop_at_the_oldest_open_transaction_and_learn_of_aborted_ones(bool uploads, bool restarts)
    {
        (Writer aborted, Writer open) = (await BeginAsync("aborted"), await BeginAsync("open"));
        await SendAsync(aborted);
        await _rig.AppendAsync(_topic, "plain");
        await SendAsync(aborted);
        await SendAsync(open);
        await EndAsync(aborted, commits: false);
        await (uploads ? _rig.TierAsync(_topic) : Task.CompletedTask);
        await (restarts ? _rig.RestartAsync() : Task.CompletedTask);

        using (FetchResult read = await FetchAsync(2))
        {
            (read.Partitions[0].Records, read.Partitions[0].LastStableOffset, read.Partitions[0].HighWatermark).ShouldBe((1, 3, 5));
            read.Partitions[0].Aborted.ShouldBe([new AbortedTransaction(aborted.Producer.Id, 0, 4)]);
        }
        (await _rig.Broker.Partitions.FindOffsetAsync(Partition, OffsetQuery.LatestStable, -1, ReadConsistency.Strong, Ct)).Offset.ShouldBe(3);
        (await _rig.Broker.Partitions.ListProducersAsync(Partition, Ct)).Single(p => p.OpenOffset == 3).ProducerId.ShouldBe(open.Producer.Id);
        await EndAsync(open, commits: true);
        _rig.Status(_topic).LastStableOffset.ShouldBe(6);
    }

    [Fact]
    public async Task A_fetch_that_waits_for_many_bytes_gets_them_with_the_marker()
    {
        Writer writer = await BeginAsync("id");
        await SendAsync(writer, new string('x', 5000));
        Task<FetchResult> waiting = FetchAsync(0, TimeSpan.FromMinutes(5), bytesMin: 4000);
        waiting.IsCompleted.ShouldBeFalse();

        await EndAsync(writer, commits: true);

        using FetchResult read = await waiting.WaitAsync(Eventually.Limit, Ct);
        read.Partitions[0].Records.ShouldBe(2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_late_copy_of_a_marker_does_not_end_the_next_transaction(bool restarts)
    {
        Writer writer = await BeginAsync("id");
        await SendAsync(writer);
        await EndAsync(writer, commits: true);
        int number = (await _rig.Broker.Partitions.ListProducersAsync(Partition, Ct))[0].Marker!.Value.Number;
        await _rig.Broker.Transactions.AddPartitionsAsync(writer.Id, writer.Producer, [Partition], Ct);
        await SendAsync(writer);
        await _rig.TierAsync(_topic);
        await (restarts ? _rig.RestartAsync() : Task.CompletedTask);

        await _rig.Broker.Partitions.WriteMarkerAsync(Partition, new TransactionMarker(writer.Producer.Id, writer.Producer.Epoch, true, number), Ct);

        (_rig.Status(_topic).LastStableOffset, _rig.Status(_topic).HighWatermark).ShouldBe((2, 3));
    }

    [Fact]
    public async Task A_batch_that_its_marker_has_overtaken_begins_no_transaction()
    {
        Writer writer = await BeginAsync("id");
        TaskCompletionSource check = HoldChecks();
        Task<AppendResult> late = Append(writer, "late");

        await _rig.Broker.Partitions.WriteMarkerAsync(Partition, new TransactionMarker(writer.Producer.Id, writer.Producer.Epoch, false, 1), Ct);
        check.SetResult();

        (await late).Error.ShouldBe(BrokerErrorCode.InvalidTransactionState);
        _rig.Status(_topic).FirstOpenOffset.ShouldBeNull();
    }

    [Fact]
    public async Task Only_the_batches_of_its_own_producer_wait_for_the_check_of_a_batch()
    {
        Writer writer = await BeginAsync("id");
        TaskCompletionSource check = HoldChecks();
        Task<AppendResult> first = Append(writer, "a");
        _rig.Metadata.BeforeTransactionRead = null;
        Task<AppendResult> second = Append(writer, "b");

        (await _rig.AppendAsync(_topic, "plain")).ShouldBe(0);
        await SendAsync(await BeginAsync("other"));
        check.SetResult();

        (await Task.WhenAll(first, second)).Select(r => r.BaseOffset).ShouldBe([2, 3]);
    }

    [Fact]
    public async Task A_producer_with_an_open_transaction_cannot_write_outside_it()
    {
        Writer writer = await BeginAsync("id");
        await SendAsync(writer);

        AppendResult result = await _rig.Append(_topic, EngineRig.Batch(["x"], writer.Producer.Id, 1, writer.Producer.Epoch));

        result.Error.ShouldBe(BrokerErrorCode.InvalidTransactionState);
    }

    [Fact]
    public async Task A_topic_with_its_own_codec_keeps_batches_in_their_transaction()
    {
        _topic = await _rig.CreateTopicAsync("zstd", config: ("compression.type", "zstd"));
        await SendAsync(await BeginAsync("id"));

        _rig.Status(_topic).LastStableOffset.ShouldBe(0);
    }

    [Fact]
    public async Task A_reader_gets_no_records_if_the_aborted_transactions_cannot_be_read()
    {
        Writer writer = await BeginAsync("id");
        await SendAsync(writer);
        await EndAsync(writer, commits: false);
        await _rig.TierAsync(_topic);
        await _rig.RestartAsync();

        _rig.Metadata.OnCall = name =>
        {
            if (name == "ListAbortedAsync")
            {
                throw new IOException("The test says so.");
            }
        };
        using FetchResult read = await FetchAsync(0);

        (read.Partitions[0].Error, read.Partitions[0].Bytes).ShouldBe((BrokerErrorCode.StorageFailed, 0));
    }

    [Fact]
    public async Task One_read_of_the_aborted_transactions_serves_the_next_fetches()
    {
        Writer writer = await BeginAsync("id");
        await SendAsync(writer);
        await EndAsync(writer, commits: false);
        await _rig.TierAsync(_topic);
        await _rig.RestartAsync();
        int reads = 0;
        _rig.Metadata.OnCall = name => reads += name == "ListAbortedAsync" ? 1 : 0;

        for (long offset = 0; offset < 2; offset++)
        {
            using FetchResult read = await FetchAsync(offset);
            read.Partitions[0].Aborted.ShouldBe([new AbortedTransaction(writer.Producer.Id, 0, 1)]);
        }

        reads.ShouldBe(1);
    }

    [Fact]
    public async Task The_last_stable_offset_is_never_below_the_log_start()
    {
        await SendAsync(await BeginAsync("id"));
        await _rig.AppendAsync(_topic, "a", "b");

        await _rig.Broker.Partitions.DeleteRecordsAsync(Partition, 2, Ct);

        _rig.Status(_topic).LastStableOffset.ShouldBe(2);
    }

    private TaskCompletionSource HoldChecks()
    {
        TaskCompletionSource held = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _rig.Metadata.BeforeTransactionRead = () => held.Task;
        return held;
    }

    private async Task<Writer> BeginAsync(string id)
    {
        Writer writer = new(id, await _rig.Broker.Transactions.InitAsync(id, TimeSpan.FromMinutes(5), null, Ct));
        await _rig.Broker.Transactions.AddPartitionsAsync(id, writer.Producer, [Partition], Ct);
        return writer;
    }

    private async Task EndAsync(Writer writer, bool commits)
    {
        long end = _rig.Status(_topic).HighWatermark;
        await _rig.Broker.Transactions.EndAsync(writer.Id, writer.Producer, commits, bumpsEpoch: false, Ct);
        await Eventually.TrueAsync(() => _rig.Status(_topic).HighWatermark > end);
    }

    private async Task SendAsync(Writer writer, string value = "x") => (await Append(writer, value)).Error.ShouldBe(BrokerErrorCode.None);

    private Task<AppendResult> Append(Writer writer, string value)
    {
        byte[] batch = TestBatch.Transactional(value, writer.Producer.Id, writer.Producer.Epoch, writer.Sequence++);
        return _rig.Broker.AppendBatch(Partition, batch, Acks.All, new TransactionClaim(writer.Id, false));
    }

    private Task<FetchResult> FetchAsync(long offset, TimeSpan wait = default, int bytesMin = 1) => _rig.Broker.Partitions.FetchAsync(
        new FetchRequest([new FetchPartition(Partition, offset, 1 << 20)], bytesMin, 1 << 20, wait) { Isolation = IsolationLevel.ReadCommitted }, Ct)
        .AsTask();

    private sealed record Writer(string Id, ProducerIdentity Producer)
    {
        public int Sequence { get; set; }
    }
}
