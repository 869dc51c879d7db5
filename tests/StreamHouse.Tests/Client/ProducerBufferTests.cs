using StreamHouse.Client;

namespace StreamHouse.Tests.Client;

public sealed class ProducerBufferTests : ClientRig
{
    [Fact]
    public void Flush_waits_for_earlier_records_even_if_the_last_one_is_withdrawn() => Run(() =>
    {
        Warm(new ProducerOptions { BufferBytesMax = 100 });
        _ = Send(new string('a', 80));
        _ = Send(new string('b', 80));
        using CancellationTokenSource cancel = new();
        _ = Send(new string('c', 80), ct: cancel.Token);
        cancel.Cancel();
        Task flush = Producer.FlushAsync();
        Time.Settle();

        AcceptOldest();
        flush.IsCompleted.ShouldBeFalse();
        Held[0].Accept();
        Time.Await(flush);
        Stored().Select(value => value[0]).ShouldBe(['w', 'a', 'b']);
    });

    [Fact]
    public void Senders_wait_while_the_buffer_is_full_and_go_on_in_order() => Run(() =>
    {
        Warm(new ProducerOptions { BufferBytesMax = 1000, BatchRecordsMax = 2 });
        string value = new('x', 184); // 200 with framing
        List<Task> taken = [.. Enumerable.Range(0, 8).Select(_ => EnqueueAsync(Producer, value))];
        taken.Count(task => task.IsCompleted).ShouldBe(5);
        Producer.BufferedBytes.ShouldBe(1000);

        AcceptOldest();
        taken.Count(task => task.IsCompleted).ShouldBe(6);
        Producer.BufferedBytes.ShouldBe(1000);

        Holds = false;
        AcceptHeld();
        Time.Await(Producer.FlushAsync());
        EndOf(0).ShouldBe(9);
        Producer.BufferedBytes.ShouldBe(0);
    });

    [Fact]
    public void Record_that_never_fits_the_buffer_fails_at_once() => Run(() =>
    {
        Warm(new ProducerOptions { BufferBytesMax = 1000 });
        Task<RecordMetadata> send = Send(new string('x', 2000));
        Time.Settle();

        Should.Throw<StreamHouseException>(() => Time.Await(send)).Code.ShouldBe(StreamHouseErrorCode.BatchTooLarge);
        _ = Send("fits");
        Held.ShouldHaveSingleItem();
    });

    [Fact]
    public void Cancelled_while_waiting_for_room_the_record_is_withdrawn() => Run(() =>
    {
        Warm(new ProducerOptions { BufferBytesMax = 100 });
        Task<RecordMetadata> first = Send(new string('a', 80));
        using CancellationTokenSource cancel = new();
        Task<RecordMetadata> withdrawn = Send(new string('b', 80), ct: cancel.Token);
        Task<RecordMetadata> third = Send(new string('c', 80));
        Time.Settle();

        cancel.Cancel();
        Time.Settle();
        withdrawn.IsCanceled.ShouldBeTrue();
        Holds = false;
        Held[0].Accept();
        Time.Await(Task.WhenAll(first, third));

        Stored().Select(value => value[0]).ShouldBe(['w', 'a', 'c']);
        Producer.BufferedBytes.ShouldBe(0);
    });

    [Fact]
    public void Cancelled_while_in_flight_only_the_wait_ends() => Run(() =>
    {
        Warm();
        using CancellationTokenSource cancel = new();
        Task<RecordMetadata> send = Send("a", ct: cancel.Token);
        cancel.Cancel();
        Time.Settle();
        send.IsCanceled.ShouldBeTrue();

        AcceptOldest();
        Stored().ShouldBe(["warm", "a"]);
        Producer.BufferedBytes.ShouldBe(0);
    });

    [Fact]
    public void Deliveries_are_told_batch_by_batch_in_order_and_flush_tells_of_failures_once() => Run(() =>
    {
        List<BatchDelivery> deliveries = [];
        Warm(new ProducerOptions { BatchRecordsMax = 2, OnDelivery = deliveries.Add });
        deliveries.Clear();
        for (int i = 0; i < 5; i++)
        {
            Producer.EnqueueAsync(Topic, default, "v"u8).AsTask().IsCompletedSuccessfully.ShouldBeTrue();
        }
        Held[0].Accept();
        Held[0].Accept();
        Held[0].Refuse(StreamHouseErrorCode.InvalidRecord);
        Time.Settle();

        deliveries.Select(delivery => (delivery.BaseOffset, delivery.RecordCount, delivery.Error?.Code)).ShouldBe(
            [(1, 1, null), (2, 2, null), (-1, 2, StreamHouseErrorCode.InvalidRecord)]);
        Should.Throw<StreamHouseException>(() => Time.Await(Producer.FlushAsync())).Code.ShouldBe(StreamHouseErrorCode.InvalidRecord);
        Time.Await(Producer.FlushAsync());
    });

    [Fact]
    public void Flush_reports_every_record_that_failed() => Run(partitions: 3, () =>
    {
        Warm(new ProducerOptions { BatchRecordsMax = 2 });
        for (int i = 0; i < 5; i++)
        {
            Producer.EnqueueAsync(Topic, default, "v"u8, partition: i % 3).AsTask().IsCompletedSuccessfully.ShouldBeTrue();
        }
        while (Held.Count > 0)
        {
            SentBatch batch = Held[0];
            batch.Refuse(batch.Partition == 1 ? StreamHouseErrorCode.BatchTooLarge : StreamHouseErrorCode.InvalidRecord);
            Time.Settle();
        }

        StreamHouseException error = Should.Throw<StreamHouseException>(() => Time.Await(Producer.FlushAsync()));

        error.Message.ShouldBe("5 records were not delivered. Refused: InvalidRecord. Others failed differently: see FailedBatches.");
        error.FailedBatches.GroupBy(batch => batch.Partition).OrderBy(batches => batches.Key)
            .Select(batches => batches.Sum(batch => batch.RecordCount)).ShouldBe([2, 2, 1]);
        error.FailedBatches.ShouldAllBe(batch => batch.Error!.Code
            == (batch.Partition == 1 ? StreamHouseErrorCode.BatchTooLarge : StreamHouseErrorCode.InvalidRecord));
        Time.Await(Producer.FlushAsync());
    });

    [Fact]
    public void Callback_that_throws_stops_nothing() => Run(() =>
    {
        Producer = NewProducer(new ProducerOptions { OnDelivery = _ => throw new InvalidOperationException("The user's.") });
        Time.Await(Send("a")).Offset.ShouldBe(0);
        Time.Await(Send("b")).Offset.ShouldBe(1);
        Producer.BufferedBytes.ShouldBe(0);
    });

    [Fact]
    public void Null_and_empty_keys_and_values_are_kept_apart() => Run(() =>
    {
        Warm();
        _ = Producer.SendAsync(Topic, default, default).AsTask();
        _ = Producer.SendAsync(Topic, ""u8, ""u8, [new("h", null), new("h", new byte[] { 1 })]).AsTask();
        Time.Advance(TimeSpan.FromMilliseconds(100));

        using StreamHouse.Records.RecordBatchReader reader = new();
        StreamHouse.Records.RecordReader records = reader.Open(Held[0].Bytes);
        records.MoveNext().ShouldBeTrue();
        (records.Current.IsKeyNull, records.Current.IsValueNull).ShouldBe((true, true));
        records = reader.Open(Held[1].Bytes);
        records.MoveNext().ShouldBeTrue();
        (records.Current.IsKeyNull, records.Current.IsValueNull, records.Current.HeaderCount).ShouldBe((false, false, 2));
    });
}
