using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

public class IdempotenceTests
{
    [Fact]
    public void A_duplicate_of_a_pending_batch_waits_for_the_same_sync_and_gets_the_original_offset() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.AppendAsync(topic, "before");
        rig.Log.Close();
        byte[] batch = EngineRig.Batch(["a", "b"], producer: 5, sequence: 0);

        Task<AppendResult> first = rig.Append(topic, [.. batch]);
        Task<AppendResult> again = rig.Append(topic, [.. batch]);
        await OneThread.PassAsync(50);
        again.IsCompleted.ShouldBeFalse();
        rig.Log.Open();

        (await first).BaseOffset.ShouldBe(1);
        (await again).BaseOffset.ShouldBe(1);
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:before", "1:a", "2:b"]);
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Duplicates_are_recognised_after_a_crash_from_the_log_and_from_the_snapshot(bool tierFirst, bool tierSecond)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        byte[] first = EngineRig.Batch(["a", "b"], producer: 5, sequence: 0);
        byte[] second = EngineRig.Batch(["c"], producer: 5, sequence: 2);
        (await rig.Append(topic, [.. first])).Error.ShouldBe(BrokerErrorCode.None);
        if (tierFirst)
        {
            await rig.TierAsync(topic);
        }
        (await rig.Append(topic, [.. second])).Error.ShouldBe(BrokerErrorCode.None);
        if (tierSecond)
        {
            await rig.TierAsync(topic);
        }

        await rig.CrashAsync();

        (await rig.Append(topic, [.. second]).WaitAsync(Eventually.Limit)).BaseOffset.ShouldBe(2);
        (await rig.Append(topic, [.. first]).WaitAsync(Eventually.Limit)).BaseOffset.ShouldBe(0);
        (await rig.Append(topic, EngineRig.Batch(["e"], producer: 5, sequence: 4)).WaitAsync(Eventually.Limit))
            .Error.ShouldBe(BrokerErrorCode.OutOfOrderSequence);
        (await rig.Append(topic, EngineRig.Batch(["d"], producer: 5, sequence: 3)).WaitAsync(Eventually.Limit)).BaseOffset.ShouldBe(3);
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:a", "1:b", "2:c", "3:d"]);
    }

    [Fact]
    public async Task State_survives_when_only_plain_batches_were_tiered_since()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        byte[] batch = EngineRig.Batch(["a"], producer: 5, sequence: 0);
        await rig.Append(topic, [.. batch]);
        await rig.TierAsync(topic);
        await rig.CrashAsync();
        await rig.AppendAsync(topic, "plain");
        await rig.TierAsync(topic);
        await rig.CrashAsync();

        (await rig.Append(topic, [.. batch]).WaitAsync(Eventually.Limit)).BaseOffset.ShouldBe(0);
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:a", "1:plain"]);
    }

    [Fact]
    public async Task An_old_epoch_is_refused_and_a_new_one_starts_at_zero()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.Append(topic, EngineRig.Batch(["a"], producer: 5, sequence: 0, epoch: 1));

        (await rig.Append(topic, EngineRig.Batch(["x"], producer: 5, sequence: 1, epoch: 0))).Error.ShouldBe(BrokerErrorCode.InvalidProducerEpoch);
        (await rig.Append(topic, EngineRig.Batch(["x"], producer: 5, sequence: 1, epoch: 2))).Error.ShouldBe(BrokerErrorCode.OutOfOrderSequence);
        (await rig.Append(topic, EngineRig.Batch(["b"], producer: 5, sequence: 0, epoch: 2))).BaseOffset.ShouldBe(1);
    }

    [Fact]
    public async Task A_producer_without_an_id_is_never_compared()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();

        (await rig.AppendAsync(topic, "a")).ShouldBe(0);
        (await rig.AppendAsync(topic, "a")).ShouldBe(1);
    }

    [Fact]
    public async Task Producer_ids_are_never_given_out_twice()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        HashSet<long> ids = [];
        for (int start = 0; start < 3; start++)
        {
            for (int i = 0; i < 1500; i++)
            {
                ids.Add(await rig.Broker.Partitions.NewProducerIdAsync(CancellationToken.None)).ShouldBeTrue();
            }
            await rig.RestartAsync();
        }
    }

    [Fact]
    [Full]
    public async Task A_producer_that_was_idle_for_a_day_is_forgotten_without_a_restart()
    {
        ManualTimeProvider clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(clock: clock);
        TopicDescription topic = await rig.CreateTopicAsync(config: ("retention.ms", "-1"));
        (await rig.Append(topic, EngineRig.Batch(["a"], producer: 5, sequence: 0)).WaitAsync(Eventually.Limit)).Error.ShouldBe(BrokerErrorCode.None);
        await rig.TierAsync(topic);

        clock.Advance(TimeSpan.FromHours(25));
        await rig.AppendAsync(topic, "plain");
        await rig.TierAsync(topic);

        (await rig.Append(topic, EngineRig.Batch(["b"], producer: 5, sequence: 7)).WaitAsync(Eventually.Limit)).Error.ShouldBe(BrokerErrorCode.None);
    }

    [Fact]
    [Full]
    public async Task Producers_of_an_idle_partition_are_forgotten_too()
    {
        ManualTimeProvider clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(clock: clock);
        TopicDescription topic = await rig.CreateTopicAsync(config: ("retention.ms", "-1"));
        (await rig.Append(topic, EngineRig.Batch(["a"], producer: 5, sequence: 0)).WaitAsync(Eventually.Limit)).Error.ShouldBe(BrokerErrorCode.None);
        await rig.TierAsync(topic);

        clock.Advance(TimeSpan.FromHours(25));
        rig.Broker.FreeIdleMemory();

        (await rig.Append(topic, EngineRig.Batch(["b"], producer: 5, sequence: 7)).WaitAsync(Eventually.Limit)).Error.ShouldBe(BrokerErrorCode.None);
        await rig.TierAsync(topic);
        await rig.CrashAsync();
        (await rig.Broker.Partitions.ListProducersAsync(new TopicPartition(topic.Id, 0), CancellationToken.None))
            .ShouldHaveSingleItem().Batches.ShouldHaveSingleItem().FirstSequence.ShouldBe(7);
    }

    [Fact]
    public async Task Restored_state_is_read_although_the_wall_clock_was_set_back()
    {
        ManualTimeProvider clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(clock: clock);
        TopicDescription topic = await rig.CreateTopicAsync(config: ("retention.ms", "-1"));
        byte[] batch = EngineRig.Batch(["a"], producer: 5, sequence: 0);
        await rig.Append(topic, [.. batch]).WaitAsync(Eventually.Limit);
        await rig.TierAsync(topic);
        string key = rig.Segments().ShouldHaveSingleItem();
        byte[] lost = rig.Stored[key];
        await rig.Stored.DeleteAsync(key, CancellationToken.None);
        await rig.CrashAsync();
        (await rig.Append(topic, [.. batch]).WaitAsync(Eventually.Limit)).Error.ShouldBe(BrokerErrorCode.DataDamaged);

        rig.Stored[key] = lost;
        clock.JumpWallClock(TimeSpan.FromHours(-1));
        clock.Advance(TimeSpan.FromSeconds(10));

        await Eventually.TrueAsync(async () => (await rig.Append(topic, [.. batch]).WaitAsync(Eventually.Limit)).Error == BrokerErrorCode.None);
    }
}
