using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Client;

/// <summary>Each test forces one order of events that two threads can produce.</summary>
public sealed class ClientRaceTests : ClientRig
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(1);
    private static readonly ConsumerOptions Readers = new() { Group = "readers", MetadataAgeMax = AgeMax };

    [Fact]
    public void Deliveries_are_reported_in_order_if_a_later_response_is_seen_first() => Run(() =>
    {
        List<long> reported = [];
        Producer producer = NewProducer(new ProducerOptions { Linger = TimeSpan.Zero, OnDelivery = delivery => reported.Add(delivery.BaseOffset) });
        Time.Await(SendAsync(producer, "first"));
        Holds = true;

        // The server has answered both batches, but the thread with the first response is slow.
        Task sent = Task.WhenAll(SendAsync(producer, "second"), SendAsync(producer, "third"));
        ProduceOutcome late = Held[0].Store();
        Held[1].Accept();
        Time.Settle();
        Held[0].Respond(late);
        Time.Await(sent);

        reported.ShouldBe([0L, 1, 2]);
    });

    [Fact]
    public void Delivery_is_not_reported_while_the_report_before_it_runs() => Run(() =>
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
                    AcceptOldest();
                }
                events.Add($"end {delivery.BaseOffset}");
            },
        });
        Holds = true;
        Task first = SendAsync(producer, "first");
        Time.Settle();

        Held[0].Accept();
        Time.Await(first);

        events.ShouldBe(["begin 0", "end 0", "begin 1", "end 1"]);
    });

    [Fact]
    public void Older_refresh_that_ends_last_takes_no_partition_from_the_producer() => Run(() =>
    {
        Producer producer = NewProducer(new ProducerOptions { MetadataAgeMax = AgeMax });
        Time.Await(SendAsync(producer, "old"));
        TaskCompletionSource older = new();
        AfterNextLookUp(() => older.Task);
        Time.Advance(AgeMax);
        Time.Await(SendAsync(producer, "starts a refresh"));
        Network.DelayOf.ShouldBeNull();
        GrowTopic(2);
        Time.Await(SendAsync(producer, "a", partition: 1));

        older.SetResult();
        Time.Settle();
        Network.CallError = new StreamHouseException(StreamHouseErrorCode.InvalidRequest, "The producer should still know the partition.");
        Time.Await(SendAsync(producer, "b", partition: 1));

        Stored(1).ShouldBe(["a", "b"]);
    });

    [Fact]
    public void Partition_keeps_its_sequence_if_a_lagging_server_does_not_list_it() => Run(partitions: 2, () =>
    {
        Producer producer = NewProducer(new ProducerOptions { MetadataAgeMax = AgeMax });
        Time.Await(SendAsync(producer, "a", partition: 1));
        Network.AfterCall = (_, response) => (response as GetTopicResponse)?.Topic.Partitions = 1;
        Time.Advance(AgeMax);
        Time.Await(SendAsync(producer, "starts a refresh"));
        Network.AfterCall = null;

        Time.Await(SendAsync(producer, "b", partition: 1));

        Stored(1).ShouldBe(["a", "b"]);
    });

    [Fact]
    public void Record_that_slips_in_while_the_producer_is_disposed_of_gets_an_outcome() => Run(() =>
    {
        PausingClock clock = new(Time);
        Producer producer = NewProducer(clock: clock);
        Time.Await(SendAsync(producer, "first"));
        Network.IsDown = true;

        // The send has passed its check of the producer, and takes its timestamp.
        clock.OnNextRead = () => producer.DisposeAsync().AsTask().IsCompletedSuccessfully.ShouldBeTrue();
        Task late = SendAsync(producer, "late");

        Should.Throw<StreamHouseException>(() => Time.Await(late, secondsMax: 1)).Code.ShouldBe(StreamHouseErrorCode.ShuttingDown);
    });

    [Fact]
    public void Loop_that_reads_while_the_consumer_is_disposed_of_skips_no_record() => Run(() =>
    {
        Append(0, 1, 1, 1, 1);
        OnDisposal freeing = new();
        Network.OnDelivery = read => new Delivery(freeing) { NextOffset = read.NextOffset, Batches = read.Batches };
        Consumer consumer = NewConsumer(Readers);
        consumer.Assign(Topic, ConsumerStart.Earliest);
        IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator();
        Time.Await(NextAsync(records)).ShouldBe((0, 0));
        Task<(int, long)>? next = null;

        // The loop asks for more just after the disposal has dropped the message with offset 1.
        freeing.Next = () => next = NextAsync(records);
        Time.Await(consumer.DisposeAsync().AsTask());

        Should.Throw<ObjectDisposedException>(() => Time.Await(next!));
        consumer.Position(Topic, 0).ShouldBe(1);
    });

    [Fact]
    public void Older_commit_is_not_stored_after_a_newer_one() => Run(() =>
    {
        Append(0, 1, 1);
        Consumer consumer = NewConsumer(Readers);
        consumer.Assign(Topic, ConsumerStart.Earliest);
        IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator();
        TaskCompletionSource slow = new();
        Time.Await(NextAsync(records));
        Network.BeforeCall = (_, _) => slow.Task;
        Task older = consumer.CommitAsync();
        Network.Requests.Last().ShouldBeOfType<CommitGroupOffsetsRequest>();
        Network.BeforeCall = null;
        Time.Await(NextAsync(records));
        Task newer = consumer.CommitAsync();
        Time.Settle();

        slow.SetResult();
        Time.Await(Task.WhenAll(older, newer));

        Committed("readers").ShouldBe(2);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Assign_during_the_first_look_up_of_partitions_replaces_the_one_before(bool readsAll) => Run(partitions: 2, () =>
    {
        Append(0, 1, 1, 1);
        Append(1, 1, 1, 1);
        Consumer consumer = NewConsumer(Readers);
        AfterNextLookUp(() =>
        {
            consumer.Assign(Topic, ConsumerStart.At(2), readsAll ? null : [1]);
            return Task.CompletedTask;
        });

        consumer.Assign(Topic, ConsumerStart.Earliest);
        Time.Settle();

        consumer.Position(Topic, 0).ShouldBe(readsAll ? 2 : null);
        consumer.Position(Topic, 1).ShouldBe(2);
    });

    [Fact]
    public void Assign_during_a_later_look_up_of_partitions_keeps_the_others_dropped() => Run(partitions: 2, () =>
    {
        Consumer consumer = NewConsumer(Readers);
        consumer.Assign(Topic, ConsumerStart.Earliest);
        Time.Advance(AgeMax);
        AfterNextLookUp(() =>
        {
            consumer.Assign(Topic, ConsumerStart.Earliest, [1]);
            return Task.CompletedTask;
        });

        Append(1, 1);
        Time.Settle();

        Network.DelayOf.ShouldBeNull();
        consumer.Position(Topic, 0).ShouldBeNull();
    });

    private static async Task<(int Partition, long Offset)> NextAsync(IAsyncEnumerator<ConsumedRecord> records)
    {
        (await records.MoveNextAsync()).ShouldBeTrue();
        return (records.Current.Partition, records.Current.Offset);
    }

    // The client gets the engine's answer when the task completes.
    private void AfterNextLookUp(Func<Task> interruption) => Network.DelayOf = request =>
    {
        if (request is not GetTopicRequest)
        {
            return Task.CompletedTask;
        }
        Network.DelayOf = null;
        return interruption();
    };

    private sealed class OnDisposal : IDisposable
    {
        public Action? Next { get; set; }

        public void Dispose()
        {
            Action? interruption = Next;
            Next = null;
            interruption?.Invoke();
        }
    }
}
