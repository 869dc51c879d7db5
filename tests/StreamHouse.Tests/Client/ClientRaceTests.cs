using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Records;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Client;

/// <summary>Each test forces one order of events that two threads can produce.</summary>
public sealed class ClientRaceTests : IAsyncDisposable
{
    private const string Topic = "orders";

    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(1);

    private readonly VirtualTime _time = new();
    private readonly FakeCluster _cluster = new() { Topics = { [Topic] = 1 } };
    private readonly InterruptedTransport _transport;

    public ClientRaceTests() => _transport = new InterruptedTransport(_cluster);

    public async ValueTask DisposeAsync()
    {
        await _transport.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public void Deliveries_are_reported_in_order_if_a_later_response_is_seen_first() => _time.Run(() =>
    {
        List<long> reported = [];
        Producer producer = NewProducer(new ProducerOptions { Linger = TimeSpan.Zero, OnDelivery = delivery => reported.Add(delivery.BaseOffset) });
        _time.Await(SendAsync(producer, "first"));
        TaskCompletionSource<ProduceOutcome> late = new();
        _transport.NextAnswer = late.Task;

        // The server has answered both batches, but the thread with the first response is slow.
        Task sent = Task.WhenAll(SendAsync(producer, "second"), SendAsync(producer, "third"));
        _time.Settle();
        late.SetResult(_time.Await(_cluster.Sent[1].Answer));
        _time.Await(sent);

        reported.ShouldBe([0L, 1, 2]);
    });

    [Fact]
    public void Delivery_is_not_reported_while_the_report_before_it_runs() => _time.Run(() =>
    {
        List<string> events = [];
        Producer? producer = null;
        producer = NewProducer(new ProducerOptions
        {
            OnDelivery = delivery =>
            {
                events.Add($"begin {delivery.BaseOffset}");
                if (delivery.BaseOffset == 0)
                {
                    _ = SendAsync(producer!, "second");
                }
                events.Add($"end {delivery.BaseOffset}");
            },
        });
        _cluster.Holds = true;
        Task first = SendAsync(producer, "first");
        _cluster.Holds = false;

        _cluster.Held[0].Accept();
        _time.Await(first);

        events.ShouldBe(["begin 0", "end 0", "begin 1", "end 1"]);
    });

    [Fact]
    public void Older_refresh_that_ends_last_takes_no_partition_from_the_producer() => _time.Run(() =>
    {
        Producer producer = NewProducer(new ProducerOptions { MetadataAgeMax = AgeMax });
        _time.Await(SendAsync(producer, "old"));
        TaskCompletionSource older = new();
        _transport.AfterNextLookUp = () => older.Task;
        _time.Advance(AgeMax);
        _time.Await(SendAsync(producer, "starts a refresh"));
        _transport.AfterNextLookUp.ShouldBeNull();
        _cluster.Topics[Topic] = 2;
        _time.Await(SendAsync(producer, "a", partition: 1));

        older.SetResult();
        _time.Settle();
        _cluster.CallError = new StreamHouseException(StreamHouseErrorCode.InvalidRequest, "The producer should still know the partition.");
        _time.Await(SendAsync(producer, "b", partition: 1));

        _cluster.Partition(Topic, 1).Values.ShouldBe(["a", "b"]);
    });

    [Fact]
    public void Partition_keeps_its_sequence_if_a_lagging_server_does_not_list_it() => _time.Run(() =>
    {
        Producer producer = NewProducer(new ProducerOptions { MetadataAgeMax = AgeMax });
        _cluster.Topics[Topic] = 2;
        _time.Await(SendAsync(producer, "a", partition: 1));
        _cluster.Topics[Topic] = 1;
        _time.Advance(AgeMax);
        _time.Await(SendAsync(producer, "starts a refresh"));
        _cluster.Topics[Topic] = 2;

        _time.Await(SendAsync(producer, "b", partition: 1));

        _cluster.Partition(Topic, 1).Values.ShouldBe(["a", "b"]);
    });

    [Fact]
    public void Record_that_slips_in_while_the_producer_is_disposed_of_gets_an_outcome() => _time.Run(() =>
    {
        PausingClock clock = new(_time);
        Producer producer = NewProducer(new ProducerOptions(), clock);
        _time.Await(SendAsync(producer, "first"));
        _cluster.IsDown = true;

        // The send has passed its check of the producer, and takes its timestamp.
        clock.OnNextRead = () => producer.DisposeAsync().AsTask().IsCompletedSuccessfully.ShouldBeTrue();
        Task late = SendAsync(producer, "late");

        Should.Throw<StreamHouseException>(() => _time.Await(late, secondsMax: 1)).Code.ShouldBe(StreamHouseErrorCode.ShuttingDown);
    });

    [Fact]
    public void Loop_that_reads_while_the_consumer_is_disposed_of_skips_no_record() => _time.Run(() =>
    {
        Append(0, batches: 4);
        Consumer consumer = NewConsumer();
        consumer.Assign(Topic, ConsumerStart.Earliest);
        IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator();
        _time.Await(NextAsync(records)).ShouldBe((0, 0));
        Task<(int, long)>? next = null;

        // The loop asks for more just after the disposal has dropped the message with offset 1.
        _transport.OnNextFree = () => next = NextAsync(records);
        _time.Await(DisposeOfAsync(consumer));

        Should.Throw<ObjectDisposedException>(() => _time.Await(next!));
        consumer.Position(Topic, 0).ShouldBe(1);
    });

    [Fact]
    public void Older_commit_is_not_stored_after_a_newer_one() => _time.Run(() =>
    {
        Append(0, batches: 2);
        Consumer consumer = NewConsumer();
        consumer.Assign(Topic, ConsumerStart.Earliest);
        IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator();
        TaskCompletionSource slow = new();
        _transport.BeforeNextCommit = () => slow.Task;
        _time.Await(NextAsync(records));
        Task older = consumer.CommitAsync();
        _time.Await(NextAsync(records));
        Task newer = consumer.CommitAsync();
        _time.Settle();

        slow.SetResult();
        _time.Await(Task.WhenAll(older, newer));

        _cluster.Committed[("readers", Topic, 0)].ShouldBe(2);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Assign_during_the_first_look_up_of_partitions_replaces_the_one_before(bool readsAll) => _time.Run(() =>
    {
        _cluster.Topics[Topic] = 2;
        Append(0, batches: 3);
        Append(1, batches: 3);
        Consumer consumer = NewConsumer();
        _transport.AfterNextLookUp = () =>
        {
            consumer.Assign(Topic, ConsumerStart.At(2), readsAll ? null : [1]);
            return Task.CompletedTask;
        };

        consumer.Assign(Topic, ConsumerStart.Earliest);
        _time.Settle();

        consumer.Position(Topic, 0).ShouldBe(readsAll ? 2 : null);
        consumer.Position(Topic, 1).ShouldBe(2);
    });

    [Fact]
    public void Assign_during_a_later_look_up_of_partitions_keeps_the_others_dropped() => _time.Run(() =>
    {
        _cluster.Topics[Topic] = 2;
        Consumer consumer = NewConsumer();
        consumer.Assign(Topic, ConsumerStart.Earliest);
        _time.Advance(AgeMax);
        _transport.AfterNextLookUp = () =>
        {
            consumer.Assign(Topic, ConsumerStart.Earliest, [1]);
            return Task.CompletedTask;
        };

        Append(1, batches: 1);
        _time.Settle();

        _transport.AfterNextLookUp.ShouldBeNull();
        consumer.Position(Topic, 0).ShouldBeNull();
    });

    private static async Task SendAsync(Producer producer, string value, int partition = 0) =>
        await producer.SendAsync(Topic, default, Encoding.UTF8.GetBytes(value), partition: partition);

    private static async Task<(int Partition, long Offset)> NextAsync(IAsyncEnumerator<ConsumedRecord> records)
    {
        (await records.MoveNextAsync()).ShouldBeTrue();
        return (records.Current.Partition, records.Current.Offset);
    }

    private static async Task DisposeOfAsync(Consumer consumer) => await consumer.DisposeAsync();

    private Producer NewProducer(ProducerOptions options, TimeProvider? clock = null) =>
        new(_transport, new ServerState("cluster", NullLogger.Instance, _time), options, clock ?? _time, new Random(1), NullLogger.Instance);

    private Consumer NewConsumer()
    {
        Admin admin = new(new RetryingCaller(_transport, new RetryOptions(), TimeSpan.FromSeconds(15), _time, new Random(1)));
        ConsumerOptions options = new() { Group = "readers", MetadataAgeMax = AgeMax };
        return new Consumer(_transport, admin, options, _time, new Random(1), NullLogger.Instance);
    }

    private void Append(int partition, int batches)
    {
        using RecordBatchBuilder builder = new();
        builder.Add(0, default, "value"u8);
        byte[] batch = builder.Build(RecordBatchOptions.Default).ToArray();
        for (int i = 0; i < batches; i++)
        {
            _cluster.Partition(Topic, partition).Append(batch);
        }
        _cluster.Wake();
    }
}
