using System.Runtime.InteropServices;
using System.Text;
using StreamHouse.Client;
using StreamHouse.Client.Consumers;
using StreamHouse.Client.Transport;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;
using Messages = StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client;

public sealed class ConsumerTests : ClientRig
{
    [Fact]
    public void Seek_that_comes_after_a_revocation_does_not_bring_the_partition_back()
    {
        using PartitionCursors cursors = new(Topic);
        cursors.Add([3], ConsumerStart.Committed);
        cursors.Remove([3]);

        cursors.TrySeek(3, ConsumerStart.At(10)).ShouldBeFalse();

        cursors.Unresolved().ShouldBeEmpty();
    }

    [Fact]
    public void Child_skips_no_records_if_the_server_learns_the_split_offset_between_two_messages() => Run(partitions: 2, () =>
    {
        Queue<long> splitOffsets = new([-1, 0]);
        Network.OnDelivery = read => new Delivery(read)
        {
            Partition = read.Partition,
            NextOffset = read.NextOffset,
            Batches = read.Batches,
            Ancestors = splitOffsets.TryDequeue(out long offset) ? [new() { Partition = 0, SplitOffset = offset }] : null,
        };
        Append(1, 2, 2, 2);
        Consumer consumer = NewConsumer(ConsumerStart.Earliest);

        Read(consumer, 4).Select(record => record.Offset).ShouldBe([0L, 1, 2, 3]);
    });

    [Fact]
    public void Cancelled_enumeration_leaves_what_was_read_ahead() => Run(() =>
    {
        Append(0, 2, 2, 2);
        Consumer consumer = NewConsumer(ConsumerStart.Earliest);
        Read(consumer, 2);
        Time.Settle();
        using CancellationTokenSource cancel = new();
        cancel.Cancel();
        Should.Throw<OperationCanceledException>(() => Time.Await(ReadAsync(consumer, 1, cancel.Token)));

        Read(consumer, 4).Select(record => record.Offset).ShouldBe([2L, 3, 4, 5]);
    });

    [Fact]
    public void Batch_that_cannot_be_decoded_is_not_stepped_over() => Run(() =>
    {
        using RecordBatchBuilder builder = new();
        builder.Add(Time.Now.ToUnixTimeMilliseconds(), default, new byte[10_000]);
        AppendBatch(builder.Build(new RecordBatchOptions { Codec = CompressionCodec.Gzip }).ToArray());
        Append(0, 1);
        Consumer consumer = NewConsumer(ConsumerStart.Earliest, new ConsumerOptions { DecompressedBytesMax = 1000 });
        Should.Throw<StreamHouseException>(() => Read(consumer, 1));

        Task<List<ConsumedRecord>> more = ReadAsync(consumer, 1);
        Time.Advance(TimeSpan.FromSeconds(1));
        more.IsCompleted.ShouldBeFalse();
        consumer.Position(Topic, 0).ShouldBe(0);
    });

    [Fact]
    public void Pause_after_a_reset_to_the_end_skips_nothing() => Run(() =>
    {
        Append(0, [.. Enumerable.Repeat(2, 10)]);
        DeleteRecords(before: 8);
        Consumer consumer = NewConsumer(ConsumerStart.At(3), new ConsumerOptions { OffsetReset = OffsetReset.Latest });
        Time.Advance(TimeSpan.FromSeconds(1));
        consumer.Position(Topic, 0).ShouldBe(20);

        consumer.Pause(Topic);
        Append(0, 1);
        consumer.Resume(Topic);
        Read(consumer, 1)[0].Offset.ShouldBe(20);
    });

    [Fact]
    public void Records_come_in_order_from_the_beginning_and_then_as_they_are_written() => Run(() =>
    {
        Append(0, 3, 4);
        Consumer consumer = NewConsumer(ConsumerStart.Earliest);
        List<ConsumedRecord> read = Read(consumer, 7);
        read.Select(record => record.Offset).ShouldBe(Enumerable.Range(0, 7).Select(i => (long)i));
        read.Select(Text).ShouldBe(Enumerable.Range(0, 7).Select(i => $"0-{i}"));
        read.ShouldAllBe(record => record.Key == null);
        consumer.Position(Topic, 0).ShouldBe(7);

        Task<List<ConsumedRecord>> more = ReadAsync(consumer, 2);
        Time.Settle();
        more.IsCompleted.ShouldBeFalse();
        Append(0, 2);
        Time.Await(more).Select(Text).ShouldBe(["0-7", "0-8"]);
    });

    [Theory]
    [InlineData(ReadConsistency.Linearizable)]
    [InlineData(ReadConsistency.Strong)]
    public void Where_reading_begins_is_asked_for_at_the_wanted_level(ReadConsistency consistency) => Run(() =>
    {
        Append(0, 3);
        Consumer consumer = NewConsumer(ConsumerStart.Latest, new ConsumerOptions { StartConsistency = consistency });
        Task<List<ConsumedRecord>> read = ReadAsync(consumer, 1);
        Time.Settle();
        Append(0, 1);
        Time.Await(read).Select(record => record.Offset).ShouldBe([3L]);
        ((int)Network.Requests.OfType<Messages.ListOffsetsRequest>().ShouldHaveSingleItem().Consistency).ShouldBe((int)consistency);
    });

    [Fact]
    public void An_error_for_one_partition_is_asked_away_while_it_is_retriable() => Run(() =>
    {
        Messages.PartitionOffset moved = new() { Offset = -1, Error = new() { Code = Messages.ErrorCode.NotLeader, Retriable = true } };
        Network.AfterCall = (_, response) =>
        {
            if (Network.Requests.Count <= 3)
            {
                ((Messages.ListOffsetsResponse)response).Offsets[0] = moved;
            }
        };
        Time.Await(NewAdmin().ListOffsetsAsync(Topic, OffsetSpec.Latest, [0])).ShouldHaveSingleItem().Offset.ShouldBe(0);
        Network.Requests.Count.ShouldBe(4);

        Task<IReadOnlyList<OffsetInfo>> refused = NewAdmin().ListOffsetsAsync(Topic, OffsetSpec.Latest, [1]);
        Time.Settle();
        refused.Exception!.InnerException.ShouldBeOfType<StreamHouseException>().Code.ShouldBe(StreamHouseErrorCode.UnknownPartition);
    });

    [Fact]
    public void Position_inside_a_batch_skips_the_records_before_it() => Run(() =>
    {
        Append(0, 10);
        Consumer consumer = NewConsumer(ConsumerStart.At(4));
        Read(consumer, 6).Select(record => record.Offset).ShouldBe([4L, 5, 6, 7, 8, 9]);
    });

    [Fact]
    public void Broken_stream_goes_on_where_it_was_without_repeating_or_skipping() => Run(() =>
    {
        Append(0, 3, 3, 3);
        Consumer consumer = NewConsumer(ConsumerStart.Earliest);
        List<long> offsets = [.. Read(consumer, 4).Select(record => record.Offset)];
        for (int round = 0; round < 20; round++)
        {
            Network.BreakSubscriptions();
            Append(0, 3);
            offsets.AddRange(Read(consumer, 3).Select(record => record.Offset));
        }
        offsets.AddRange(Read(consumer, 5).Select(record => record.Offset));

        offsets.ShouldBe(Enumerable.Range(0, 69).Select(i => (long)i));
        Network.OpenSubscriptions.ShouldBe(1);
    });

    [Fact]
    public void Latest_means_what_is_written_after_the_start_even_if_the_stream_breaks_at_once() => Run(() =>
    {
        Append(0, 5);
        Consumer consumer = NewConsumer(ConsumerStart.Latest);
        Time.Settle();
        Network.BreakSubscriptions();
        Append(0, 2);

        Read(consumer, 2).Select(record => record.Offset).ShouldBe([5L, 6]);
    });

    [Fact]
    public void Start_by_time_begins_with_the_batch_of_that_time_or_at_the_end() => Run(() =>
    {
        Append(0, 2);
        Time.Advance(TimeSpan.FromMinutes(1));
        DateTimeOffset time = Time.Now;
        Append(0, 2);
        Consumer consumer = NewConsumer(ConsumerStart.At(time));
        Read(consumer, 1)[0].Offset.ShouldBe(2);

        consumer.Assign(Topic, ConsumerStart.At(time + TimeSpan.FromHours(1)));
        Time.Settle();
        Append(0, 1);
        Read(consumer, 1)[0].Offset.ShouldBe(4);
    });

    [Fact]
    public void Seek_discards_what_was_read_ahead() => Run(() =>
    {
        Append(0, 5, 5, 5);
        Consumer consumer = NewConsumer(ConsumerStart.Earliest);
        Read(consumer, 2);

        consumer.Seek(Topic, 0, ConsumerStart.At(12));
        Read(consumer, 3).Select(record => record.Offset).ShouldBe([12L, 13, 14]);
        consumer.Seek(Topic, 0, ConsumerStart.Earliest);
        Read(consumer, 1)[0].Offset.ShouldBe(0);
    });

    [Fact]
    public void Paused_partition_keeps_its_position_while_the_others_go_on() => Run(partitions: 2, () =>
    {
        Append(0, 5);
        Append(1, 5);
        Consumer consumer = NewConsumer(ConsumerStart.Earliest);
        Time.Settle();
        consumer.Pause(Topic, [0]);
        Read(consumer, 5).ShouldAllBe(record => record.Partition == 1);
        Task<List<ConsumedRecord>> more = ReadAsync(consumer, 5);
        Time.Advance(TimeSpan.FromSeconds(1));
        more.IsCompleted.ShouldBeFalse();

        consumer.Resume(Topic);
        Time.Await(more).Select(record => (record.Partition, record.Offset)).ShouldBe([(0, 0), (0, 1), (0, 2), (0, 3), (0, 4)]);
    });

    [Fact]
    public void Partition_with_a_passing_error_does_not_stop_the_others() => Run(partitions: 2, () =>
    {
        StreamHouseException error = new(StreamHouseErrorCode.StorageFailed, "The object store is away.", isRetriable: true) { IsResponse = true };
        Network.OnDelivery = read => read.Partition == 1 ? new Delivery(read) { Partition = 1, Error = error } : read;
        Append(0, 1, 1, 1);
        Append(1, 1);
        Consumer consumer = NewConsumer(ConsumerStart.Earliest);
        Read(consumer, 3).Select(record => (record.Partition, record.Offset)).ShouldBe([(0, 0), (0, 1), (0, 2)]);
        Time.Advance(TimeSpan.FromSeconds(10));
        Network.Requests.OfType<Messages.SubscribeRequest>().Count().ShouldBeInRange(5, 10, "the error is retried with a backoff");

        Network.OnDelivery = null;
        Read(consumer, 1)[0].Partition.ShouldBe(1);
    });

    [Fact]
    public void Reading_ahead_is_bounded() => Run(() =>
    {
        Append(0, [.. Enumerable.Repeat(1, 200)]);
        Consumer consumer = NewConsumer(ConsumerStart.Earliest, new ConsumerOptions { PrefetchBytesMax = 500 });
        Time.Settle();
        consumer.PrefetchedBytes.ShouldBeInRange(500, 600);

        Read(consumer, 200).Select(record => record.Offset).ShouldBe(Enumerable.Range(0, 200).Select(i => (long)i));
        Time.Settle();
        consumer.PrefetchedBytes.ShouldBe(0);
    });

    [Theory]
    [InlineData(OffsetReset.Earliest, 8)]
    [InlineData(OffsetReset.Latest, 20)]
    public void Removed_records_are_stepped_over_as_asked(OffsetReset reset, long expected) => Run(() =>
    {
        Append(0, [.. Enumerable.Repeat(2, 10)]);
        DeleteRecords(before: 8);
        Consumer consumer = NewConsumer(ConsumerStart.At(3), new ConsumerOptions { OffsetReset = reset });
        Task<List<ConsumedRecord>> read = ReadAsync(consumer, 1);
        Time.Advance(TimeSpan.FromSeconds(1));
        Append(0, 1);

        Time.Await(read)[0].Offset.ShouldBe(expected);
    });

    [Fact]
    public void Removed_records_fail_the_consumer_that_wants_them() => Run(() =>
    {
        Append(0, 10);
        DeleteRecords(before: 5);
        Consumer consumer = NewConsumer(ConsumerStart.At(3), new ConsumerOptions { OffsetReset = OffsetReset.Fail });
        Should.Throw<StreamHouseException>(() => Read(consumer, 1)).Code.ShouldBe(StreamHouseErrorCode.OffsetOutOfRange);

        consumer.Seek(Topic, 0, ConsumerStart.At(6));
        Read(consumer, 1)[0].Offset.ShouldBe(6);
    });

    [Fact]
    public void Damaged_batch_is_never_handed_out() => Run(() =>
    {
        Append(0, 2, 2);
        Network.OnDelivery = read =>
        {
            MemoryMarshal.AsMemory(read.Batches).Span[^1] ^= (byte)(read.NextOffset == 4 ? 1 : 0);
            return read;
        };
        Consumer consumer = NewConsumer(ConsumerStart.Earliest);
        Read(consumer, 2).Count.ShouldBe(2);

        StreamHouseException error = Should.Throw<StreamHouseException>(() => Read(consumer, 1));
        error.Code.ShouldBe(StreamHouseErrorCode.CorruptBatch);
        error.Partition.ShouldBe(0);
        consumer.Position(Topic, 0).ShouldBe(2);
    });

    [Fact]
    public void Unknown_topic_is_told_and_read_once_it_exists() => Run(() =>
    {
        Consumer consumer = NewConsumer(ConsumerStart.Earliest, topic: "later");
        Should.Throw<StreamHouseException>(() => Read(consumer, 1)).Code.ShouldBe(StreamHouseErrorCode.UnknownTopic);

        CreateTopic(1, "later");
        AppendBatch(EngineRig.Batch(["v"]), topic: "later");
        Task<List<ConsumedRecord>> read = ReadUntilAsync(consumer);
        Time.Await(read)[0].Topic.ShouldBe("later");
    });

    [Fact]
    public void Batches_are_handed_out_whole_and_records_of_a_half_read_one_are_not_lost() => Run(() =>
    {
        Append(0, 4, 4);
        Consumer consumer = NewConsumer(ConsumerStart.Earliest);
        Read(consumer, 2);

        List<long> offsets = [];
        Time.Await(ReadBatchesAsync(consumer, offsets, 6));
        offsets.ShouldBe([2L, 3, 4, 5, 6, 7]);
        consumer.Position(Topic, 0).ShouldBe(8);
    });

    [Fact]
    public void Group_goes_on_where_it_committed() => Run(() =>
    {
        Append(0, 10);
        ConsumerOptions options = new() { Group = "billing" };
        Consumer first = NewConsumer(ConsumerStart.Committed, options);
        Read(first, 4);
        Time.Await(first.CommitAsync());
        Committed("billing").ShouldBe(4);
        Time.Await(first.DisposeAsync().AsTask());

        Consumer second = NewConsumer(ConsumerStart.Committed, options);
        Read(second, 1)[0].Offset.ShouldBe(4);
    });

    [Fact]
    public void New_partitions_are_read_from_their_beginning() => Run(() =>
    {
        Consumer consumer = NewConsumer(ConsumerStart.Latest, new ConsumerOptions { MetadataAgeMax = TimeSpan.FromSeconds(1) });
        Time.Settle();
        GrowTopic(2);
        Append(1, 2);
        Time.Advance(TimeSpan.FromSeconds(2));
        Append(0, 1);

        Read(consumer, 3).Select(record => (record.Partition, record.Offset)).ShouldBe([(0, 0), (1, 0), (1, 1)], ignoreOrder: true);
    });

    [Fact]
    public void Reading_continues_while_no_server_can_tell_the_number_of_partitions() => Run(() =>
    {
        Consumer consumer = NewConsumer(ConsumerStart.Earliest, new ConsumerOptions { MetadataAgeMax = TimeSpan.FromSeconds(1) });
        Time.Settle();
        Network.CallError = new StreamHouseException(StreamHouseErrorCode.StorageFailed, "PostgreSQL does not respond.", isRetriable: true);
        for (int i = 0; i < 20; i++)
        {
            Time.Advance(TimeSpan.FromSeconds(2));
            Append(0, 1);
            Time.Await(ReadAsync(consumer, 1), secondsMax: 1)[0].Offset.ShouldBe(i);
        }
    });

    [Fact]
    public void Only_one_may_enumerate_and_none_after_the_end() => Run(() =>
    {
        Append(0, 1);
        Consumer consumer = NewConsumer(ConsumerStart.Earliest);
        using CancellationTokenSource cancel = new();
        Task<List<ConsumedRecord>> read = ReadAsync(consumer, 2, cancel.Token);
        Time.Settle();
        Should.Throw<InvalidOperationException>(() => Read(consumer, 1));

        cancel.Cancel();
        Should.Throw<OperationCanceledException>(() => Time.Await(read));
        Time.Await(consumer.DisposeAsync().AsTask());
        Network.OpenSubscriptions.ShouldBe(0);
        Should.Throw<ObjectDisposedException>(() => Read(consumer, 1));
    });

    private Consumer NewConsumer(ConsumerStart start, ConsumerOptions? options = null, string topic = Topic)
    {
        Consumer consumer = NewConsumer(options);
        consumer.Assign(topic, start);
        return consumer;
    }

    private void DeleteRecords(long before) => Time.Await(NewAdmin().DeleteRecordsAsync(Topic, new Dictionary<int, long> { [0] = before }));

    private static async Task<List<ConsumedRecord>> ReadUntilAsync(Consumer consumer)
    {
        while (true)
        {
            try
            {
                return await ReadAsync(consumer, 1);
            }
            catch (StreamHouseException)
            {
                // The error arrived once more before the topic existed.
            }
        }
    }

    private static async Task ReadBatchesAsync(Consumer consumer, List<long> offsets, int count)
    {
        await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync())
        {
            foreach (ref readonly StreamHouse.Records.Record record in batch)
            {
                offsets.Add(record.Offset);
            }
            if (offsets.Count >= count)
            {
                return;
            }
        }
    }

    private static string Text(ConsumedRecord record) => Encoding.UTF8.GetString(record.Value!.Value.Span);
}
