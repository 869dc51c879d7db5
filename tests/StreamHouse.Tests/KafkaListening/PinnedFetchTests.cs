using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Transactions;
using FetchRequest = StreamHouse.Kafka.Messages.FetchRequest;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>Real sockets take real pages. Each of three partitions has four slices in objects, and two batches in its tail.</summary>
public sealed class PinnedFetchTests : IAsyncLifetime
{
    private const int Partitions = 3;
    private const int BatchesPerSlice = 4;
    private const int Batches = (4 * BatchesPerSlice) + 2;
    private const int ValueBytes = 100_000;

    private readonly PinnedObjects _files = new();
    private ListenerRig _rig = null!;
    private TopicDescription _topic = null!;

    public async ValueTask InitializeAsync()
    {
        _rig = await ListenerRig.StartAsync(broker: EngineRig.Options with { Tail = new() { RetainedBytesMax = 0 } });
        (_rig.Engine.Stored.Pinned, _rig.Engine.Stored.IsLocal) = (_files, true);
        _topic = await _rig.CreateTopicAsync(partitions: Partitions);
        for (int offset = 0; offset < Batches; offset++)
        {
            for (int partition = 0; partition < Partitions; partition++)
            {
                await _rig.Engine.Append(_topic, EngineRig.Batch([ValueOf(partition, offset)]), partition);
            }
            if ((offset + 1) % BatchesPerSlice == 0)
            {
                await _rig.Engine.TierAsync(_topic, Partitions - 1);
            }
        }
    }

    [Theory]
    [InlineData(1 << 20, 1, 12)]
    [InlineData(300_000, 1, 4)]
    [InlineData(1 << 20, 2, 12)]
    [InlineData(50 << 20, 3, 11)]
    public async Task Pinned_batches_keep_their_place_among_blocks_and_the_tail(int bytesMax, int cachedEvery, short version)
    {
        int asked = 0;
        _files.IsCached = _ => Interlocked.Increment(ref asked) % cachedEvery == 0;

        await ReadAllAsync(await _rig.ConnectAsync(), bytesMax, version);

        _files.SentBytes.ShouldBeGreaterThan(cachedEvery == 1 ? Partitions * 4 * BatchesPerSlice * ValueBytes : 0);
    }

    [Fact]
    public async Task Small_fetches_and_other_front_ends_get_blocks()
    {
        await ReadAllAsync(await _rig.ConnectAsync(), 200_000);
        (await _rig.Engine.ReadAllAsync(_topic)).Count.ShouldBe(Batches);

        _files.Pins.ShouldBe(0);
    }

    [Fact]
    public async Task Client_that_reads_late_gets_its_records_although_the_topic_is_gone()
    {
        RawClient client = await _rig.ConnectAsync();
        await client.SendAsync(FetchOf(new long[Partitions], 50 << 20), 12, 0);
        await Eventually.TrueAsync(() => _files.SentBytes > 0);

        await _rig.Engine.Broker.TopicAdmin.DeleteAsync(_topic.Id, Ct);
        await _rig.ShouldStillServeAsync();

        long[] offsets = new long[Partitions];
        Check((await client.ReceiveAsync<FetchResponse>(12)).Response, offsets);
        offsets.ShouldAllBe(offset => offset >= 4 * BatchesPerSlice);
    }

    [Fact]
    public async Task Readers_that_leave_at_any_time_leave_nothing_pinned()
    {
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(async () =>
        {
            for (int connection = 0; connection < 4; connection++)
            {
                using RawClient client = await RawClient.ConnectAsync(_rig.Endpoint);
                await ReadAllAsync(client, 300_000 * (connection + 1));
                await client.SendAsync(FetchOf(new long[Partitions], 50 << 20), 12, 0);
                await client.Socket.ReceiveAsync(new byte[1 << (4 * connection)], Ct);
                client.Reset();
            }
        }, Ct))).WaitAsync(Eventually.Limit, Ct);

        await _rig.WaitForConnectionsAsync(0);
        await _rig.Engine.Broker.StopAsync(Ct);
        await Eventually.TrueAsync(() => _files.Open == 0);
        _files.SentBytes.ShouldBePositive();
    }

    [Fact]
    public async Task Aborted_transactions_are_ordered_in_a_response_that_also_has_pinned_batches()
    {
        await _rig.Engine.TierAsync(_topic, Partitions - 1);
        foreach (string name in (string[])["one", "other"])
        {
            TestTransactor producer = await new TestTransactor(() => _rig.Engine.Broker, name).InitAsync();
            await producer.SendAsync(new TopicPartition(_topic.Id, 0), "k=v");
            await producer.EndAsync(commits: false);
        }
        await Eventually.TrueAsync(() => _rig.Engine.Status(_topic).LastStableOffset == Batches + 4);
        await _rig.Engine.TierAsync(_topic);
        RawClient client = await _rig.ConnectAsync();

        FetchResponse response = await client.FetchAsync(FetchOf([0], 50 << 20, isolation: 1));

        response.Responses[0].Partitions[0].AbortedTransactions!.Select(aborted => aborted.FirstOffset).ShouldBe([Batches, Batches + 2]);
        _files.SentBytes.ShouldBePositive();
    }

    [Fact]
    public async Task Pinned_batches_count_towards_the_memory_of_responses()
    {
        Budget budget = new();
        Contracts.Partitions.FetchRequest request = new([new FetchPartition(new(_topic.Id, 0), 0, 1 << 20)], 1, 1 << 20, TimeSpan.Zero);

        using (FetchResult result = await _rig.Engine.Broker.Partitions.FetchAsync(request with { Budget = budget, TakesPinned = true }, Ct))
        {
            budget.Bytes.ShouldBe(result.Partitions[0].PinnedBytes);
            budget.Bytes.ShouldBeGreaterThan(10 * ValueBytes);
        }

        budget.Bytes.ShouldBe(0);
    }

    public async ValueTask DisposeAsync()
    {
        await _rig.DisposeAsync();
        _files.Dispose();
    }

    private static string ValueOf(int partition, long offset) => $"{partition}/{offset}".PadRight(ValueBytes, (char)('a' + offset));

    private static FetchRequest FetchOf(long[] offsets, int bytesMax, sbyte isolation = 0) => new()
    {
        IsolationLevel = isolation,
        MinBytes = 1,
        MaxBytes = 50 << 20,
        Topics =
        [
            new()
            {
                Name = "t",
                Partitions = [.. offsets.Select((at, i) => new FetchRequest.Partition { PartitionIndex = i, FetchOffset = at, PartitionMaxBytes = bytesMax })],
            },
        ],
    };

    private static async Task ReadAllAsync(RawClient client, int bytesMax, short version = 12)
    {
        long[] offsets = new long[Partitions];
        for (int fetches = 0; offsets.Min() < Batches; fetches++)
        {
            fetches.ShouldBeLessThan(Partitions * Batches);
            Check(await client.FetchAsync(FetchOf(offsets, bytesMax), version), offsets);
        }
    }

    private static void Check(FetchResponse response, long[] offsets)
    {
        foreach (FetchResponse.Partition partition in response.Responses.Single().Partitions)
        {
            partition.ErrorCode.ShouldBe(KafkaErrorCode.None);
            using RecordBatchReader reader = new();
            for (ReadOnlySpan<byte> rest = partition.Records; !rest.IsEmpty;)
            {
                int size = (int)new RecordBatchView(rest).SizeBytes;
                foreach (StreamHouse.Records.Record record in reader.Open(rest[..size]))
                {
                    record.Offset.ShouldBe(offsets[partition.PartitionIndex]++);
                    (System.Text.Encoding.UTF8.GetString(record.Value.Span) == ValueOf(partition.PartitionIndex, record.Offset)).ShouldBeTrue();
                }
                rest = rest[size..];
            }
        }
    }

    private sealed class Budget : IFetchBudget
    {
        public long Bytes { get; private set; }

        public ValueTask<int> ReserveAsync(int bytesMax, TimeSpan wait, CancellationToken ct)
        {
            Bytes += bytesMax;
            return new(bytesMax);
        }

        public void Release(long bytes) => Bytes -= bytes;
    }
}
