using StreamHouse.Client;
using StreamHouse.Records;

namespace StreamHouse.Tests.Client;

public sealed class ProducerBatchingTests : ClientRig
{
    [Fact]
    public void First_record_is_sent_at_once_and_later_ones_gather_until_its_answer() => Run(() =>
    {
        Warm();
        Task<RecordMetadata>[] sends = [Send("a"), Send("b"), Send("c")];

        Held.Count.ShouldBe(1);
        Held[0].Values.ShouldBe(["a"]);
        AcceptOldest();
        Held.Count.ShouldBe(1);
        Held[0].Values.ShouldBe(["b", "c"]);
        AcceptOldest();

        sends.Select(send => send.Result.Offset).ShouldBe([1L, 2L, 3L]);
        sends[2].Result.Durability.ShouldBe(RecordDurability.Local);
    });

    [Fact]
    public void Gathering_ends_when_the_batch_is_full() => Run(() =>
    {
        Warm(new ProducerOptions { BatchRecordsMax = 3 });
        foreach (int i in Enumerable.Range(0, 8))
        {
            _ = Send($"{i}");
        }

        Held.Select(batch => batch.Header.RecordCount).ShouldBe([1, 3, 3]);
        Held.Select(batch => batch.Header.BaseSequence).ShouldBe([1, 2, 5]);
    });

    [Fact]
    public void Gathering_ends_when_the_bytes_are_full() => Run(() =>
    {
        Warm(new ProducerOptions { BatchBytesMax = 1000 });
        string value = new('x', 300);
        for (int i = 0; i < 8; i++)
        {
            _ = Send(value);
        }

        Held.Select(batch => batch.Header.RecordCount).ShouldBe([1, 3, 3]);
        Held.ShouldAllBe(batch => batch.Bytes.Length <= 1000);
    });

    [Fact]
    public void Record_above_the_batch_limit_makes_a_batch_of_its_own() => Run(() =>
    {
        Warm(new ProducerOptions { BatchBytesMax = 1000 });
        _ = Send("first");
        _ = Send("small");
        _ = Send(new string('x', 5000));
        _ = Send("after");

        Held.Select(batch => batch.Header.RecordCount).ShouldBe([1, 1, 1]);
        Held[2].Values[0].Length.ShouldBe(5000);
    });

    [Fact]
    public void Gathering_ends_after_the_linger() => Run(() =>
    {
        Warm(new ProducerOptions { Linger = TimeSpan.FromMilliseconds(100) });
        _ = Send("a");
        Time.Advance(TimeSpan.FromMilliseconds(50));
        _ = Send("b");
        Time.Advance(TimeSpan.FromMilliseconds(99));
        Held.Count.ShouldBe(1);

        Time.Advance(TimeSpan.FromMilliseconds(1));

        Held.Count.ShouldBe(2);
        Held[1].Values.ShouldBe(["b"]);
    });

    [Fact]
    public async Task A_linger_with_less_than_a_millisecond_left_waits_instead_of_going_round()
    {
        Task run = Task.Run(() => Run(() =>
        {
            Warm(new ProducerOptions { Linger = TimeSpan.FromMicroseconds(500) });
            _ = Send("a");
            _ = Send("b");
            Held.Count.ShouldBe(1);

            Time.Advance(TimeSpan.FromMilliseconds(1));

            Held.Count.ShouldBe(2);
        }));
        // If time stood still, this would loop forever.
        await run.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);
    }

    [Fact]
    public void Batches_in_flight_are_bounded_and_those_behind_go_on_gathering() => Run(() =>
    {
        Warm(new ProducerOptions { BatchRecordsMax = 2, InFlightPerPartitionMax = 2 });
        foreach (int i in Enumerable.Range(0, 9))
        {
            _ = Send($"{i}");
        }
        Time.Advance(TimeSpan.FromSeconds(1));
        Held.Count.ShouldBe(2);

        AcceptOldest();

        Held.Count.ShouldBe(2);
        Held[1].Values.ShouldBe(["3", "4"]);
    });

    [Fact]
    public void Flush_sends_without_lingering_and_waits_for_every_answer() => Run(() =>
    {
        Warm();
        _ = Send("a");
        _ = Send("b");

        Task flush = Producer.FlushAsync();

        Held.Count.ShouldBe(2);
        AcceptOldest();
        flush.IsCompleted.ShouldBeFalse();
        AcceptOldest();
        flush.IsCompletedSuccessfully.ShouldBeTrue();
    });

    [Fact]
    public void Flush_and_dispose_wait_for_records_whose_topic_is_not_known_yet() => Run(() =>
    {
        Network.CallError = new(StreamHouseErrorCode.Unavailable, "Not up yet.", isRetriable: true);
        Task<RecordMetadata> send = Send("a");
        Task flush = Producer.FlushAsync();
        Task dispose = Producer.DisposeAsync().AsTask();
        Time.Advance(TimeSpan.FromSeconds(5));
        flush.IsCompleted.ShouldBeFalse();
        dispose.IsCompleted.ShouldBeFalse();

        Network.CallError = null;
        Time.Await(dispose);

        flush.IsCompletedSuccessfully.ShouldBeTrue();
        send.Result.Offset.ShouldBe(0);
        Stored().ShouldBe(["a"]);
        Should.Throw<ObjectDisposedException>(() => Send("late"));
    });

    [Fact]
    public void Records_keep_the_order_of_the_calls_while_their_topic_is_looked_up() => Run(() =>
    {
        Producer = NewProducer(new ProducerOptions { BatchRecordsMax = 7 });
        Network.CallError = new(StreamHouseErrorCode.Unavailable, "Not up yet.", isRetriable: true);
        Task<RecordMetadata>[] early = [.. Enumerable.Range(0, 50).Select(i => Send($"{i}"))];
        Network.CallError = null;
        Time.Advance(TimeSpan.FromMilliseconds(30));
        Task<RecordMetadata>[] late = [.. Enumerable.Range(50, 50).Select(i => Send($"{i}"))];

        Time.Await(Task.WhenAll(early.Concat(late)));

        Stored().ShouldBe(Enumerable.Range(0, 100).Select(i => $"{i}"));
    });

    [Fact]
    public void Batches_are_compressed_as_asked() => Run(() =>
    {
        Warm(new ProducerOptions { Compression = CompressionCodec.Gzip });
        _ = Send(new string('x', 5000));

        Held[0].Header.Codec.ShouldBe(CompressionCodec.Gzip);
        Held[0].Bytes.Length.ShouldBeLessThan(500);
        Held[0].Values.ShouldBe([new string('x', 5000)]);
    });

    [Fact]
    public void Keys_decide_the_partition_as_kafka_clients_do() => Run(partitions: 7, () =>
    {
        RecordMetadata[] sent = [.. new[] { "a", "ab", "abc", "21", "foobar" }.Select(key => Time.Await(Send("v", key)))];

        sent.Select(record => record.Partition).ShouldBe([5, 0, 4, 3, 0]);
    });

    [Fact]
    public void Keyless_records_stay_with_a_partition_until_its_batch_is_closed() => Run(partitions: 4, () =>
    {
        Warm(new ProducerOptions { BatchRecordsMax = 10 });
        foreach (int i in Enumerable.Range(0, 400))
        {
            _ = Send($"{i}");
        }
        AcceptHeld();
        Time.Await(Producer.FlushAsync());

        Sent.Select(batch => batch.Partition).Distinct().Count().ShouldBe(4);

        // Few batches have a single record: only the first of each partition finds nothing in flight.
        Sent.Count.ShouldBeLessThan(60);
    });

    [Fact]
    public void Chosen_partition_must_exist() => Run(partitions: 2, () =>
    {
        Time.Await(Send("a", partition: 1)).Partition.ShouldBe(1);

        StreamHouseException error =
            Should.Throw<StreamHouseException>(() => Time.Await(Send("b", partition: 2)));

        error.Code.ShouldBe(StreamHouseErrorCode.UnknownPartition);
        Producer.BufferedBytes.ShouldBe(0);
        GrowTopic(3);
        Time.Await(Send("c", partition: 2)).Partition.ShouldBe(2);
    });

    [Fact]
    public void New_partitions_are_used_once_the_metadata_is_old() => Run(() =>
    {
        Producer = NewProducer(new ProducerOptions { MetadataAgeMax = TimeSpan.FromSeconds(10) });
        Time.Await(Send("a"));
        GrowTopic(8);
        Time.Await(Send("b", "abcd")).Partition.ShouldBe(0);
        Time.Advance(TimeSpan.FromSeconds(11));
        Time.Await(Send("c", "abcd"));

        Time.Await(Send("d", "abcd")).Partition.ShouldBe(52 % 8);
    });
}
