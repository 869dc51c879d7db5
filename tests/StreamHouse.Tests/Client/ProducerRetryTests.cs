using StreamHouse.Client;
using StreamHouse.Client.Retries;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Client;

public sealed class ProducerRetryTests : ClientRig
{
    [Fact]
    public void Lost_batch_is_sent_again_with_the_same_bytes_and_sequence() => Run(() =>
    {
        Warm();
        Task<RecordMetadata> send = Send("a");
        SentBatch first = Held[0];
        first.Lose();
        Time.Advance(TimeSpan.FromMilliseconds(130));

        SentBatch second = Held.ShouldHaveSingleItem();
        second.Bytes.ShouldBe(first.Bytes);
        second.Header.BaseSequence.ShouldBe(1);
        second.Accept();
        Time.Settle();
        send.Result.Offset.ShouldBe(1);
    });

    [Fact]
    public void Duplicate_after_a_lost_answer_has_the_original_offset() => Run(() =>
    {
        Warm();
        Task<RecordMetadata> send = Send("a");
        Held[0].AcceptAndLoseAnswer();

        // Another producer writes in between.
        AppendBatch(EngineRig.Batch(["other"]));
        Time.Advance(TimeSpan.FromMilliseconds(130));
        AcceptOldest();

        send.Result.Offset.ShouldBe(1);
        Stored().ShouldBe(["warm", "a", "other"]);
    });

    [Fact]
    public void Nothing_overtakes_the_first_batch_to_a_server_that_does_not_know_the_producer_yet() => Run(() =>
    {
        Producer = NewProducer(new ProducerOptions { BatchRecordsMax = 2 });
        Holds = true;
        Task<RecordMetadata>[] sends = [.. Enumerable.Range(0, 7).Select(i => Send($"{i}"))];
        Time.Settle();
        Held.ShouldHaveSingleItem().Lose();
        Time.Advance(TimeSpan.FromSeconds(1));

        Held.ShouldHaveSingleItem().Header.BaseSequence.ShouldBe(0);
        AcceptOldest();
        Held.Count.ShouldBe(3);
        Holds = false;
        AcceptHeld();
        Time.Await(Task.WhenAll(sends));

        Stored().ShouldBe(["0", "1", "2", "3", "4", "5", "6"]);
    });

    [Fact]
    public void Batches_in_flight_keep_their_order_when_the_first_one_is_lost() => Run(() =>
    {
        Warm(new ProducerOptions { BatchRecordsMax = 2 });
        Task<RecordMetadata>[] sends = [.. Enumerable.Range(0, 7).Select(i => Send($"{i}"))];
        Held.Count.ShouldBe(4);
        Held[0].Lose();
        Time.Advance(TimeSpan.FromSeconds(1));

        // The later batches are still in flight: nothing may overtake them.
        Held.Count.ShouldBe(3);
        AcceptHeld();
        Holds = false;
        Time.Await(Task.WhenAll(sends));

        Stored().ShouldBe(["warm", "0", "1", "2", "3", "4", "5", "6"]);
        sends.Select(send => send.Result.Offset).ShouldBe(Enumerable.Range(1, 7).Select(i => (long)i));
    });

    [Fact]
    public void Waits_grow_to_their_maximum_within_the_jitter()
    {
        RetryOptions options = new();
        for (int seed = 0; seed < 200; seed++)
        {
            Backoff backoff = new(options, new Random(seed));
            double expected = 100;
            for (int attempt = 0; attempt < 40; attempt++)
            {
                backoff.Next().TotalMilliseconds.ShouldBeInRange(expected * 0.75, expected * 1.25);
                expected = Math.Min(expected * 2, 5000);
            }
            backoff.Reset();
            backoff.Next().TotalMilliseconds.ShouldBeInRange(75, 125);
        }
    }

    [Fact]
    public void Waits_of_different_clients_differ()
    {
        RetryOptions options = new();
        Enumerable.Range(0, 50).Select(seed => new Backoff(options, new Random(seed)).Next()).Distinct().Count().ShouldBeGreaterThan(40);
    }

    [Fact]
    public void Records_of_a_long_outage_fail_each_after_its_own_delivery_timeout() => Run(() =>
    {
        Warm(new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(10) });
        Holds = false;
        Network.IsDown = true;
        List<Task<RecordMetadata>> sends = [];
        for (int i = 0; i < 9; i++)
        {
            sends.Add(Send($"{i}"));
            Time.Advance(TimeSpan.FromSeconds(1));
        }

        Time.Advance(TimeSpan.FromSeconds(3));
        sends.Count(s => s.IsFaulted).ShouldBeInRange(2, 4);

        Network.IsDown = false;
        Time.Await(sends[^1]);
        sends.Count(s => s.IsCompletedSuccessfully).ShouldBeGreaterThan(4);
    });

    [Fact]
    public void Server_that_stays_away_fails_records_after_the_delivery_timeout() => Run(() =>
    {
        Warm(new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(10) });
        DateTimeOffset begin = Time.Now;
        Task<RecordMetadata> first = Send("a");
        Task<RecordMetadata> behind = Send("b");
        while (!first.IsCompleted || !behind.IsCompleted)
        {
            foreach (SentBatch batch in Held.ToList())
            {
                batch.Lose();
            }
            Time.Advance(TimeSpan.FromMilliseconds(10));
        }

        (Time.Now - begin).TotalSeconds.ShouldBeInRange(9.9, 10.1);
        StreamHouseException error = Should.Throw<StreamHouseException>(() => Time.Await(first));
        error.Code.ShouldBe(StreamHouseErrorCode.DeliveryTimedOut);
        error.IsOutcomeUnknown.ShouldBeTrue();
        Producer.BufferedBytes.ShouldBe(0);
        Sent.ShouldAllBe(batch => batch.Timeout <= TimeSpan.FromSeconds(10) && batch.Timeout > TimeSpan.Zero);

        // Sending works again, under a new producer id that no old sequence can conflict with.
        Holds = false;
        Time.Await(Send("c")).Offset.ShouldBe(1);
        Sent[^1].Header.BaseSequence.ShouldBe(0);
        Sent[^1].Header.ProducerId.ShouldNotBe(Sent[0].Header.ProducerId);
    });

    [Fact]
    public void Record_for_a_server_that_is_never_reached_fails_after_its_own_delivery_timeout() => Run(() =>
    {
        Producer = NewProducer(new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(10) });
        Network.IsDown = true;
        Task<RecordMetadata> first = Send("a");
        Time.Advance(TimeSpan.FromSeconds(6));
        Task<RecordMetadata> second = Send("b");
        Time.Advance(TimeSpan.FromSeconds(5));

        StreamHouseException error = Should.Throw<StreamHouseException>(() => Time.Await(first));
        error.Code.ShouldBe(StreamHouseErrorCode.DeliveryTimedOut);
        error.IsOutcomeUnknown.ShouldBeFalse();
        error.Topic.ShouldBe(Topic);
        error.Message.ShouldContain("within 10000 ms");
        error.Message.ShouldContain("The connection was refused.");
        second.IsCompleted.ShouldBeFalse();

        Network.IsDown = false;
        Time.Await(second).Offset.ShouldBe(0);
    });

    [Fact]
    public void Record_for_an_unknown_topic_fails_with_its_name() => Run(() =>
    {
        StreamHouseException error = Should.Throw<StreamHouseException>(() => Time.Await(SendAsync(Producer, "v", null, "nowhere")));
        error.Code.ShouldBe(StreamHouseErrorCode.UnknownTopic);
        error.Topic.ShouldBe("nowhere");
    });

    [Fact]
    public void Record_for_a_new_topic_does_not_fail_with_a_lookup_from_before_its_creation() => Run(() =>
    {
        TaskCompletionSource arrival = new();
        Network.DelayOf = _ => arrival.Task;
        Task early = SendAsync(Producer, "early", null, "new");
        Time.Settle();
        CreateTopic(1, "new");
        Task<RecordMetadata> late = SendAsync(Producer, "late", null, "new");

        arrival.SetResult();

        Should.Throw<StreamHouseException>(() => Time.Await(early)).Code.ShouldBe(StreamHouseErrorCode.UnknownTopic);
        Time.Await(late).Offset.ShouldBe(0);
    });

    [Fact]
    public void Refused_batch_fails_alone_and_those_behind_it_are_delivered() => Run(() =>
    {
        Warm(new ProducerOptions { BatchRecordsMax = 1 });
        Task<RecordMetadata> refused = Send("too large");
        Task<RecordMetadata> second = Send("b");
        Task<RecordMetadata> third = Send("c");
        Held[0].Refuse(StreamHouseErrorCode.BatchTooLarge);
        Holds = false;
        Held[0].Accept();
        Held[0].Accept();

        Time.Await(Task.WhenAll(second, third));

        Should.Throw<StreamHouseException>(() => Time.Await(refused)).Code.ShouldBe(StreamHouseErrorCode.BatchTooLarge);
        Stored().ShouldBe(["warm", "b", "c"]);
    });

    [Fact]
    public void Batch_that_may_be_in_the_log_is_not_written_under_a_new_producer_id() => Run(() =>
    {
        Warm(new ProducerOptions { BatchRecordsMax = 1 });
        Task<RecordMetadata> refused = Send("a");
        Task<RecordMetadata> unknown = Send("b");
        Held[0].Refuse(StreamHouseErrorCode.InvalidRecord);
        Held[0].Lose();
        Holds = false;
        Time.Advance(TimeSpan.FromSeconds(1));

        Should.Throw<StreamHouseException>(() => Time.Await(refused)).Code.ShouldBe(StreamHouseErrorCode.InvalidRecord);
        StreamHouseException error = Should.Throw<StreamHouseException>(() => Time.Await(unknown));
        error.Code.ShouldBe(StreamHouseErrorCode.OutOfOrderSequence);
        error.IsOutcomeUnknown.ShouldBeTrue();
        Stored().ShouldBe(["warm"]);
    });

    [Fact]
    public void Gap_that_the_server_sees_in_the_first_batch_is_told_and_not_papered_over() => Run(() =>
    {
        Warm();
        Task<RecordMetadata> send = Send("a");
        Held[0].Refuse(StreamHouseErrorCode.OutOfOrderSequence);
        Time.Advance(TimeSpan.FromSeconds(1));

        Should.Throw<StreamHouseException>(() => Time.Await(send)).Code.ShouldBe(StreamHouseErrorCode.OutOfOrderSequence);
        Held.ShouldBeEmpty();
    });

    [Fact]
    public void Deleted_topic_fails_its_records_and_may_come_back() => Run(() =>
    {
        Warm();
        Task<RecordMetadata> send = Send("a");
        DeleteTopic();
        Held[0].Accept();
        Time.Advance(TimeSpan.FromSeconds(1));
        Should.Throw<StreamHouseException>(() => Time.Await(send)).Code.ShouldBe(StreamHouseErrorCode.UnknownTopic);

        CreateTopic(1);
        Holds = false;
        Time.Await(Send("b")).Partition.ShouldBe(0);
    });

    [Fact]
    public void Topic_that_the_server_denies_for_a_moment_is_tried_again() => Run(() =>
    {
        Warm();
        Task<RecordMetadata> send = Send("a");
        Held[0].Refuse(StreamHouseErrorCode.UnknownTopic);
        Holds = false;

        Time.Await(send).Offset.ShouldBe(1);
    });

    [Fact]
    public void Unknown_topic_fails_at_once() => Run(() =>
    {
        DateTimeOffset begin = Time.Now;
        Task send = EnqueueAsync(Producer, "v", topic: "nowhere");

        Should.Throw<StreamHouseException>(() => Time.Await(send)).Code.ShouldBe(StreamHouseErrorCode.UnknownTopic);
        Time.Now.ShouldBe(begin);
    });

    [Fact]
    public void Without_idempotence_batches_carry_no_producer_id() => Run(() =>
    {
        Warm(new ProducerOptions { Idempotent = false });
        _ = Send("a");

        Held[0].Header.ProducerId.ShouldBe(-1);
        Held[0].Header.BaseSequence.ShouldBe(-1);
        Network.Requests.OfType<InitProducerRequest>().ShouldBeEmpty();
    });

    // Each seed is a different storm of losses, rejections and lost responses over several partitions.
    [Theory]
    [MemberData(nameof(Seeds))]
    public void Whatever_happens_on_the_way_each_record_is_in_the_log_once_and_in_order(int seed) => Run(partitions: 3, () =>
    {
        ProducerOptions options = new()
        {
            BatchRecordsMax = 5,
            BufferBytesMax = 4000,
            Linger = TimeSpan.FromMilliseconds(20),
            MetadataAgeMax = TimeSpan.FromSeconds(1),
        };
        Producer = NewProducer(options, seed: seed);
        Random random = new(seed);
        Holds = true;
        List<Task<RecordMetadata>> sends = [];
        int sent = 0;
        while (sent < 300 || sends.Any(send => !send.IsCompleted))
        {
            for (int i = random.Next(8); i > 0 && sent < 300; i--)
            {
                sends.Add(Send($"{sent}", partition: sent % 3));
                sent++;
            }
            if (Held.Count > 0)
            {
                // Handle the batches of a partition in order, as one connection delivers them.
                int partition = Held[random.Next(Held.Count)].Partition;
                SentBatch batch = Held.First(held => held.Partition == partition);
                switch (random.Next(10))
                {
                    case 0:
                        batch.Lose();
                        break;
                    case 1:
                        batch.AcceptAndLoseAnswer();
                        break;
                    case 2:
                        batch.Refuse(StreamHouseErrorCode.Overloaded, isRetriable: true);
                        break;
                    case 3:
                        batch.Refuse(StreamHouseErrorCode.NotLeader, isRetriable: true);
                        break;
                    default:
                        batch.Accept();
                        break;
                }
            }
            Time.Advance(TimeSpan.FromMilliseconds(random.Next(5)));
        }

        for (int partition = 0; partition < 3; partition++)
        {
            string[] values = Stored(partition);
            values.ShouldBe(Enumerable.Range(0, 300).Where(i => i % 3 == partition).Select(i => $"{i}"));
            for (int i = 0; i < values.Length; i++)
            {
                sends[(i * 3) + partition].Result.Offset.ShouldBe(i);
            }
        }
        Producer.BufferedBytes.ShouldBe(0);
    });

    public static TheoryData<int> Seeds() => [.. Enumerable.Range(0, 40)];
}
