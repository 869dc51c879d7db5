using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Insight;

/// <summary>The real engine on a clock that moves only inside the steps, so each step must get exactly its time.</summary>
public sealed class AppendTimingTests
{
    private readonly ManualTimeProvider _clock = new();

    [Fact]
    public async Task Batch_that_arrives_during_a_sync_spends_it_in_the_queue_and_then_has_its_own()
    {
        await using EngineRig rig = await EngineRig.StartAsync(clock: _clock);
        TopicDescription topic = await rig.CreateTopicAsync();
        TaskCompletionSource<Task<AppendResult>> late = new();
        rig.Log.BeforeWrite = written =>
        {
            if (written.Span.IndexOf("first"u8) >= 0)
            {
                late.SetResult(rig.Append(topic, EngineRig.Batch(["second", "third"])));
                Pass(5);
            }
            else if (written.Span.IndexOf("second"u8) >= 0)
            {
                Pass(7);
            }
        };

        AppendResult first = await rig.Append(topic, EngineRig.Batch(["first"]));
        AppendResult second = await await late.Task;
        Pass(2);
        second.Timing!.Answered();
        first.Timing!.Answered();

        Slowest(rig).Select(a => (a.Topic, a.Offset, a.Records, a.Durability, a.Steps)).ShouldBe(
        [
            ("t", 1, 2, AckDurability.Local, new AppendSteps(Queue: 5000, LogSync: 7000, 0, 0, Answer: 2000)),
            ("t", 0, 1, AckDurability.Local, new AppendSteps(Queue: 0, LogSync: 5000, 0, 0, Answer: 9000)),
        ]);
    }

    [Fact]
    public async Task Batch_of_an_object_topic_has_an_upload_and_a_commit_and_its_duplicate_does_not_count()
    {
        await using EngineRig rig = await EngineRig.StartAsync(clock: _clock);
        TopicDescription topic = await rig.CreateTopicAsync(durability: Durability.Object);
        byte[] batch = EngineRig.Batch(["a"], producer: 1, sequence: 0);
        Task<AppendResult>? duplicate = null;
        rig.Objects.BeforePut = (_, _) => PassAsync(30);
        rig.Metadata.BeforeCommit = _ =>
        {
            duplicate = rig.Append(topic, batch);
            return PassAsync(4);
        };

        AppendResult result = await rig.Append(topic, batch);
        Pass(1);
        result.Timing!.Answered();
        (await duplicate!).Timing!.Answered();

        SlowAppend append = Slowest(rig).ShouldHaveSingleItem();
        (append.Durability, append.Bytes).ShouldBe((AckDurability.Object, batch.Length));
        append.Steps.ShouldBe(new AppendSteps(0, 0, Upload: 30_000, Commit: 4000, Answer: 1000));
    }

    [Fact]
    public async Task Producer_that_does_not_wait_for_the_sync_is_not_charged_with_it()
    {
        await using EngineRig rig = await EngineRig.StartAsync(clock: _clock);
        TopicDescription topic = await rig.CreateTopicAsync();
        rig.Log.BeforeWrite = written =>
        {
            if (written.Span.IndexOf("first"u8) >= 0)
            {
                Pass(5);
            }
        };

        AppendResult result = await rig.Append(topic, EngineRig.Batch(["first"]), acks: Acks.Leader);
        await Eventually.TrueAsync(() => rig.Status(topic).HighWatermark == 1);
        result.Timing!.Answered();

        SlowAppend append = Slowest(rig).ShouldHaveSingleItem();
        (append.Durability, append.Steps).ShouldBe((AckDurability.Eventual, new AppendSteps(0, 0, 0, 0, Answer: 5000)));
    }

    [Fact]
    public void Counting_allocates_nothing_and_keeps_the_slowest_of_each_durability()
    {
        ActivityLedger ledger = new();
        TopicPartition partition = new(new TopicId(Guid.NewGuid()), 0);
        Count(0);

        CountMany();
        ledger.TakeLatency().Slowest.Select(a => a.Steps.Total).ShouldBe([998, 996, 994, 999, 997, 995]);
        ledger.TakeLatency().Slowest.ShouldBeEmpty();
        ledger.TakeTraffic().ShouldHaveSingleItem().Value.ShouldBe(new Traffic(1001, 100_100, 2002, 200_200));
        Allocations.Of(CountMany).ShouldBe(0);

        void CountMany()
        {
            for (int i = 1; i <= 1000; i++)
            {
                Count(i * 7 % 1000);
            }
        }

        void Count(int microseconds)
        {
            ledger.CountAppended(partition.Topic, 1, 100);
            ledger.CountRead(partition.Topic, 2, 200);
            AckDurability durability = microseconds % 2 == 0 ? AckDurability.Local : AckDurability.Object;
            ledger.CountAnswered(new TimedAppend(partition, 0, 1, 100, durability, new AppendSteps(microseconds, 0, 0, 0, 0), 0));
        }
    }

    [Fact]
    public void Percentiles_are_within_an_eighth_of_the_exact_ones_at_every_scale()
    {
        Random random = new(16);
        long[] times = [.. Enumerable.Range(0, 10_000).Select(_ => (long)Math.Pow(10, random.NextDouble() * 8)).Order()];
        LatencyHistogram histogram = new();
        Array.ForEach(times, t => histogram.Add(AckDurability.Local, new AppendSteps(0, t, 0, 0, 0)));
        LatencyBucket[] buckets = histogram.Take();

        for (int percentile = 1; percentile <= 100; percentile++)
        {
            long exact = times[(percentile * 100) - 1];
            ((double)LatencyHistogram.At(buckets, percentile)!.Value.Total).ShouldBe(exact, exact / 8.0);
        }
        LatencyHistogram.At(histogram.Take(), 50).ShouldBeNull();
    }

    [Fact]
    public void Percentile_shows_the_steps_of_its_own_appends()
    {
        LatencyHistogram histogram = new();
        for (int i = 0; i < 998; i++)
        {
            histogram.Add(AckDurability.Local, new AppendSteps(100, 900, 0, 0, 0));
        }
        histogram.Add(AckDurability.Object, new AppendSteps(0, 0, 50_000, 10, 0));
        histogram.Add(AckDurability.Object, new AppendSteps(long.MaxValue / 4, 0, 0, 0, 0));
        LatencyBucket[] buckets = histogram.Take();

        LatencyHistogram.At(buckets, 99).ShouldBe(new AppendSteps(100, 900, 0, 0, 0));
        LatencyHistogram.At(buckets, 99.9).ShouldBe(new AppendSteps(0, 0, 50_000, 10, 0));
    }

    private void Pass(int ms) => _clock.Advance(TimeSpan.FromMilliseconds(ms));

    private Task PassAsync(int ms)
    {
        Pass(ms);
        return Task.CompletedTask;
    }

    private IReadOnlyList<SlowAppend> Slowest(EngineRig rig)
    {
        Pass(2000);
        return rig.Broker.Server.ReadActivity(0).Samples.ShouldHaveSingleItem().Slowest;
    }
}
