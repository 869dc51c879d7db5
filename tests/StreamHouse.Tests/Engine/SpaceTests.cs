using StreamHouse.Broker;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Leases;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>Appends without enough space: in the node log, in memory, in the object store, in the metadata.</summary>
public class SpaceTests
{
    private static readonly NodeLogOptions TinyLog = new() { FileBytes = 256 << 10, FilesMax = 3 };

    private static readonly TailOptions LittleMemory =
        new() { UntieredBytesMax = 256 << 10, RetainedBytesMax = 0, WaitTimeout = TimeSpan.FromMilliseconds(200) };

    [Fact]
    public void A_record_larger_than_the_node_log_takes_is_refused_even_behind_a_waiting_append() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { NodeLog = TinyLog });
        TopicDescription topic = await rig.CreateTopicAsync();
        byte[] tooLarge = EngineRig.Batch([new string('x', 400_000)]);
        (await rig.Append(topic, tooLarge)).Error.ShouldBe(BrokerErrorCode.BatchTooLarge);
        rig.Objects.Close();
        Task<AppendResult> waiting = await FillAsync(rig, topic);

        AppendResult refused = await rig.Append(topic, tooLarge);

        refused.Error.ShouldBe(BrokerErrorCode.BatchTooLarge);
        refused.Message!.ShouldContain("NodeLog:FileBytes");
        rig.Objects.Open();
        (await waiting).Error.ShouldBe(BrokerErrorCode.None);
        rig.Broker.Failed.IsCompleted.ShouldBeFalse();
        (await rig.AppendAsync(topic, "goes on")).ShouldBeGreaterThan(0);
    });

    [Fact]
    public async Task A_topic_may_allow_any_batch_size_and_the_servers_own_limit_is_named_when_it_is_exceeded()
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { NodeLog = TinyLog });
        (string, string) any = ("max.message.bytes", "2147483647");
        byte[] large = EngineRig.Batch([new string('x', 280_000)]);
        TopicDescription local = await rig.CreateTopicAsync("local", config: any);
        TopicDescription objects = await rig.CreateTopicAsync("objects", durability: Durability.Object, config: any);

        AppendResult refused = await rig.Append(local, large).WaitAsync(Eventually.Limit);
        AppendResult stored = await rig.Append(objects, large).WaitAsync(Eventually.Limit);

        refused.Error.ShouldBe(BrokerErrorCode.BatchTooLarge);
        refused.Message!.ShouldContain("NodeLog:FileBytes");
        stored.Error.ShouldBe(BrokerErrorCode.None);
    }

    [Fact]
    public async Task A_batch_larger_than_any_read_buffer_is_refused_although_object_topics_have_no_node_log()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(durability: Durability.Object, config: ("max.message.bytes", "2147483647"));
        SharedBuffer batch = new(new BufferPool(0), EngineRig.Batch([new string('x', BufferPool.RentBytesMax)]));
        batch.Activate();

        AppendResult refused = await rig.Broker.Partitions.Append(
            new AppendRequest(new TopicPartition(topic.Id, 0), new BufferSlice(batch, 0, batch.Capacity), Acks.All)).WaitAsync(Eventually.Limit);

        refused.Error.ShouldBe(BrokerErrorCode.BatchTooLarge);
        refused.Message!.ShouldContain($"at most {BufferPool.RentBytesMax}");
    }

    [Fact]
    public async Task Everything_the_running_server_accepted_can_be_recovered()
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with
        {
            NodeLog = new NodeLogOptions { FileBytes = 32 << 20 },
            Tail = new TailOptions { UntieredBytesMax = 16 << 20 },
        });
        TopicDescription topic = await rig.CreateTopicAsync(config: ("max.message.bytes", "16777216"));
        rig.Objects.Close();
        for (int i = 0; i < 15; i++)
        {
            await rig.AppendAsync(topic, new string((char)('a' + i), 1_000_000));
        }
        await rig.AppendAsync(topic, new string('z', 8_000_000));

        await rig.CrashAsync();

        rig.Status(topic).HighWatermark.ShouldBe(16);
        (await rig.ReadAllAsync(topic, 15)).ShouldHaveSingleItem().Length.ShouldBe(8_000_003);
    }

    [Fact]
    public void However_many_are_admitted_at_once_only_the_last_exceeds_the_limit()
    {
        TailMemory memory = new(new TailOptions { UntieredBytesMax = 100 });

        memory.TryAdmit(60).ShouldBeTrue();
        memory.TryAdmit(60).ShouldBeTrue("there is some space left");
        memory.TryAdmit(1).ShouldBeFalse("the two are on their way");
        memory.Entered(60);
        memory.TryAdmit(1).ShouldBeTrue();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_append_that_waited_too_long_is_refused_with_the_error_that_kept_it_waiting(bool full) => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Tail = LittleMemory });
        TopicDescription topic = await rig.CreateTopicAsync();
        rig.Objects.Failing = (full ? new ObjectStoreFullException("disk full, says the test")
            : new ObjectStoreException("503, says the test"), false);

        AppendResult refused = await (await FillAsync(rig, topic));

        refused.Error.ShouldBe(full ? BrokerErrorCode.NoSpace : BrokerErrorCode.Overloaded);
        refused.Message!.ShouldContain("says the test");
        rig.Read("streamhouse.append.waiting").ShouldBe(0);
        rig.Objects.Failing = null;
        await OneThread.UntilAsync(async () => (await rig.Append(topic, EngineRig.Batch(["more"]))).Error == BrokerErrorCode.None);
    });

    [Fact]
    public void A_full_metadata_store_is_named_to_producers_that_waited_too_long() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Tail = LittleMemory });
        TopicDescription topic = await rig.CreateTopicAsync();
        rig.Metadata.BeforeCommit = _ => throw new BrokerException(BrokerErrorCode.NoSpace, "metadata full, says the test");

        AppendResult refused = await (await FillAsync(rig, topic));

        refused.Error.ShouldBe(BrokerErrorCode.NoSpace);
        refused.Message!.ShouldContain("metadata full, says the test");
        rig.Metadata.BeforeCommit = null;
        await OneThread.UntilAsync(async () => (await rig.Append(topic, EngineRig.Batch(["more"]))).Error == BrokerErrorCode.None);
    });

    [Fact]
    public void A_store_that_is_only_slow_lets_appends_wait_no_longer_than_allowed() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Tail = LittleMemory });
        TopicDescription topic = await rig.CreateTopicAsync();
        rig.Objects.Close();

        AppendResult refused = await (await FillAsync(rig, topic));

        refused.Error.ShouldBe(BrokerErrorCode.Overloaded);
        refused.Message!.ShouldContain("0.2 s");
    });

    [Fact]
    public void Producers_of_object_topics_hear_that_uploads_fail_and_what_was_taken_on_is_kept_once() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync(
            EngineRig.Options with { Tail = new TailOptions { WaitTimeout = TimeSpan.FromMilliseconds(200) } });
        TopicDescription topic = await rig.CreateTopicAsync(durability: Durability.Object);
        rig.Objects.Failing = (new ObjectStoreFullException("bucket full, says the test"), false);
        byte[] first = EngineRig.Batch(["a"], producer: 7, sequence: 0);

        AppendResult unknown = await rig.Append(topic, [.. first]);
        AppendResult again = await rig.Append(topic, [.. first]);
        // Longer than the allowed wait. From now on the partition admits no batches.
        await OneThread.PassAsync(300);
        AppendResult next = await rig.Append(topic, EngineRig.Batch(["b"], producer: 7, sequence: 1));

        unknown.Error.ShouldBe(BrokerErrorCode.TimedOut);
        unknown.Message!.ShouldContain("bucket full, says the test");
        again.Error.ShouldBe(BrokerErrorCode.TimedOut);
        next.Error.ShouldBe(BrokerErrorCode.NoSpace);
        rig.Objects.Failing = null;
        await OneThread.UntilAsync(async () => await rig.Append(topic, [.. first]) is { Error: BrokerErrorCode.None, BaseOffset: 0 });
        (await rig.Append(topic, EngineRig.Batch(["b"], producer: 7, sequence: 1))).BaseOffset.ShouldBe(1);
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:a", "1:b"]);
    });

    [Fact]
    public async Task A_tiny_log_of_small_frames_is_tiered_before_appends_stall()
    {
        // The clock stands still. So no regular upload comes, and a stall would never end.
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { NodeLog = TinyLog }, new ManualTimeProvider());
        TopicDescription topic = await rig.CreateTopicAsync();

        for (int i = 0; i < 600; i++)
        {
            (await rig.AppendAsync(topic, $"{i}")).ShouldBe(i);
        }

        rig.Status(topic).TieredEndOffset.ShouldBeGreaterThan(0, "The log cannot hold all frames.");
    }

    [Fact]
    public void Local_uploads_begin_before_the_log_is_full()
    {
        BrokerOptions options = new() { NodeLog = TinyLog, LocalUploads = UploadOptions.ForLocal };

        options.LocalUploadsInForce.FlushBytes.ShouldBe(3 * (256 << 10) / 4);
        new BrokerOptions().LocalUploadsInForce.FlushBytes.ShouldBe(UploadOptions.ForLocal.FlushBytes);
    }

    /// <summary>Appends until an append has to wait, and returns its pending answer.</summary>
    private static async Task<Task<AppendResult>> FillAsync(EngineRig rig, TopicDescription topic)
    {
        string[] record = [new('x', 40_000)];
        for (int i = 0; i < 100; i++)
        {
            Task<AppendResult> answer = rig.Append(topic, EngineRig.Batch(record));
            await OneThread.PassAsync(100);
            if (!answer.IsCompleted)
            {
                return answer;
            }
        }
        throw new InvalidOperationException("Nothing had to wait.");
    }

    [Fact]
    public void A_producer_waits_no_longer_because_another_began_before() => SharedRig.Run(async rig =>
    {
        TopicPartition partition = await rig.LeadAsync();
        rig.Objects.Failing = (new ObjectStoreException("503, says the test"), false);
        Task<AppendResult> first = rig.Append(partition);
        await Task.Delay(TimeSpan.FromMilliseconds(200), rig.Time);
        long started = rig.Time.GetTimestamp();

        AppendResult second = await rig.Append(partition);

        TimeSpan waited = rig.Time.GetElapsedTime(started);
        rig.Objects.Failing = null;
        ((await first).Error, second.Error).ShouldBe((BrokerErrorCode.TimedOut, BrokerErrorCode.TimedOut));
        // The engine looks for overdue appends every 20 ms.
        waited.ShouldBeLessThanOrEqualTo(EngineRig.Options.Tail.WaitTimeout + TimeSpan.FromMilliseconds(20));
    });
}
