using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Metadata;

namespace StreamHouse.Tests.Lifecycle;

/// <summary>Retention from the manifest to the log start that readers see.</summary>
public class RetentionWorkerTests
{
    private static readonly TopicConfig OneMinute = TopicConfig.Default.With("retention.ms", "60000");

    [Fact]
    public async Task Expired_slices_move_the_log_start_and_their_rows_go()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await RunAsync(rig, 0, 10, 20, 30);
        Directory logs = new(Led(lease, OneMinute, 30));

        rig.Clock.Advance(TimeSpan.FromMinutes(2));
        await Worker(rig, logs).RunOnceAsync(LifecycleRig.Ct);

        logs.Told.ShouldBe([(lease.Partition, 30)]);
        (await rig.Metadata.ListLeasesAsync(LifecycleRig.Ct))[0].LogStartOffset.ShouldBe(30);
        (await rig.Metadata.ListSegmentsAsync(lease.Partition, 0, 9, LifecycleRig.Ct)).ShouldHaveSingleItem().BaseOffset.ShouldBe(20);
        rig.Log.Lines.ShouldContain(line => line.Text.Contains("the log start of t/0 from 0 to 30"));
    }

    [Fact]
    public async Task Among_many_partitions_only_those_with_an_expired_slice_lose_records()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        List<LedPartition> led = [];
        for (int i = 0; i < 6; i++)
        {
            led.Add(Led(await RunAsync(rig, $"t{i}", 0, 10), i % 2 == 0 ? OneMinute : TopicConfig.Default, 10));
        }
        Directory logs = new([.. led]);

        rig.Clock.Advance(TimeSpan.FromMinutes(2));
        await Worker(rig, logs).RunOnceAsync(LifecycleRig.Ct);

        logs.Told.ShouldBe([(led[0].Partition, 10), (led[2].Partition, 10), (led[4].Partition, 10)]);
    }

    [Fact]
    public async Task A_pass_logs_one_line_for_all_partitions()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        List<LedPartition> led = [];
        foreach (string topic in new[] { "a", "b", "c" })
        {
            led.Add(Led(await RunAsync(rig, topic, 0, 10), OneMinute, 10));
        }

        rig.Clock.Advance(TimeSpan.FromMinutes(2));
        await Worker(rig, new Directory([.. led])).RunOnceAsync(LifecycleRig.Ct);

        rig.Log.Lines.Where(line => line.Level > LogLevel.Debug).ShouldHaveSingleItem().Text.ShouldContain("30 records from 3 partitions");
    }

    [Fact]
    public async Task A_wall_clock_that_jumps_expires_nothing_until_it_has_been_steady_for_an_hour()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await RunAsync(rig, 0, 10, 20, 30);
        Directory logs = new(Led(lease, TopicConfig.Default, 30));
        RetentionWorker worker = Worker(rig, logs);

        rig.Clock.JumpWallClock(TimeSpan.FromDays(365));
        await worker.RunOnceAsync(LifecycleRig.Ct);
        rig.Clock.Advance(TimeSpan.FromMinutes(59));
        await worker.RunOnceAsync(LifecycleRig.Ct);
        logs.Told.ShouldBeEmpty();

        rig.Clock.Advance(TimeSpan.FromMinutes(1));
        await worker.RunOnceAsync(LifecycleRig.Ct);
        logs.Told.ShouldBe([(lease.Partition, 30)]);
    }

    /// <summary>The clock may have jumped while the server was stopped, or shortly before.</summary>
    [Theory]
    [InlineData(2, true)]
    [InlineData(0.5, false)]
    public async Task After_a_restart_nothing_expires_for_an_hour_if_the_server_was_last_seen_days_ago(double days, bool waits)
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await RunAsync(rig, 0, 10, 20, 30);
        Directory logs = new(Led(lease, OneMinute, 30));
        DateTimeOffset lastSeen = rig.Clock.GetUtcNow();
        rig.Clock.JumpWallClock(TimeSpan.FromDays(days));
        TrustedClock clock = new(rig.Clock);
        clock.Expect(lastSeen, wasSuspected: false);
        RetentionWorker worker = new(logs, rig.Metadata, rig.Options, clock, rig.Metrics, new Logger<RetentionWorker>(rig.Log));

        await worker.RunOnceAsync(LifecycleRig.Ct);
        logs.Told.Count.ShouldBe(waits ? 0 : 1);

        rig.Clock.Advance(TimeSpan.FromHours(1));
        await worker.RunOnceAsync(LifecycleRig.Ct);
        logs.Told.ShouldContain((lease.Partition, 30));
    }

    [Fact]
    public async Task A_wall_clock_that_is_set_back_after_a_jump_expires_records_at_once()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await RunAsync(rig, 0, 10, 20, 30);
        Directory logs = new(Led(lease, OneMinute, 30));
        RetentionWorker worker = Worker(rig, logs);

        rig.Clock.Advance(TimeSpan.FromSeconds(30));
        rig.Clock.JumpWallClock(TimeSpan.FromDays(1));
        await worker.RunOnceAsync(LifecycleRig.Ct);
        logs.Told.ShouldBeEmpty();

        rig.Clock.JumpWallClock(TimeSpan.FromDays(-1));
        rig.Clock.Advance(TimeSpan.FromSeconds(40));
        await worker.RunOnceAsync(LifecycleRig.Ct);
        logs.Told.ShouldBe([(lease.Partition, 30)]);
    }

    [Fact]
    public async Task Size_alone_moves_it_too_and_young_slices_stay()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await RunAsync(rig, 0, 10, 20, 30);
        long bytes = (await rig.Metadata.FindLastSegmentAsync(lease.Partition, LifecycleRig.Ct))!.Length;
        Directory logs = new(Led(lease, TopicConfig.Default.With("retention.ms", "-1").With("retention.bytes", $"{2 * bytes}"), 30));

        await Worker(rig, logs).RunOnceAsync(LifecycleRig.Ct);
        logs.Told.ShouldBe([(lease.Partition, 10)]);
    }

    [Fact]
    public async Task Fenced_leader_moves_nothing_and_is_told_nothing()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await RunAsync(rig, 0, 10, 20);
        Directory logs = new(Led(lease, OneMinute, 20));
        (await rig.NextEpochAsync(lease)).Epoch.ShouldBe(lease.Epoch + 1);

        rig.Clock.Advance(TimeSpan.FromMinutes(2));
        await Worker(rig, logs).RunOnceAsync(LifecycleRig.Ct);

        logs.Told.ShouldBeEmpty();
        (await rig.Metadata.ListLeasesAsync(LifecycleRig.Ct))[0].LogStartOffset.ShouldBe(0);
    }

    [Fact]
    public async Task Log_start_that_is_already_further_is_told_as_it_is()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await RunAsync(rig, 0, 10, 20, 30);
        Directory logs = new(Led(lease, OneMinute, 15));
        await rig.Metadata.AdvanceLogStartAsync(lease.Partition, LifecycleRig.Me, lease.Epoch, 25, LifecycleRig.Ct);

        rig.Clock.Advance(TimeSpan.FromMinutes(2));
        await Worker(rig, logs).RunOnceAsync(LifecycleRig.Ct);

        logs.Told.ShouldBe([(lease.Partition, 25)]);
    }

    [Fact]
    public async Task Nothing_to_retire_asks_for_one_row_and_tells_nothing()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await RunAsync(rig, 0, 10, 20);
        Directory logs = new(Led(lease, OneMinute, 20));

        await Worker(rig, logs).RunOnceAsync(LifecycleRig.Ct);

        logs.Told.ShouldBeEmpty();
    }

    /// <summary>Thousands of slices can expire at once. They must not be in memory together, and an interrupted pass must have had an effect.</summary>
    [Fact]
    public async Task Long_backlog_expires_page_by_page()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        long[] offsets = [.. Enumerable.Range(0, 2050).Select(i => (long)i)];
        Lease lease = await RunAsync(rig, offsets);
        Directory logs = new(Led(lease, OneMinute, 2049));

        rig.Clock.Advance(TimeSpan.FromMinutes(2));
        await Worker(rig, logs).RunOnceAsync(LifecycleRig.Ct);

        logs.Told.ShouldBe([(lease.Partition, 1000), (lease.Partition, 2000), (lease.Partition, 2049)]);
    }

    [Fact]
    public async Task One_pass_prunes_only_so_many_rows()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync(new LifecycleOptions { PruneRowsMax = 3, PruneBatchesMax = 2 });
        Lease lease = await RunAsync(rig, [.. Enumerable.Range(0, 11).Select(i => (long)i)]);
        Directory logs = new(Led(lease, OneMinute, 10));
        RetentionWorker worker = Worker(rig, logs);

        rig.Clock.Advance(TimeSpan.FromMinutes(2));
        await worker.RunOnceAsync(LifecycleRig.Ct);
        (await rig.Metadata.ListSegmentsAsync(lease.Partition, 0, 99, LifecycleRig.Ct)).Count.ShouldBe(4);
        await worker.RunOnceAsync(LifecycleRig.Ct);
        (await rig.Metadata.ListSegmentsAsync(lease.Partition, 0, 99, LifecycleRig.Ct)).Count.ShouldBe(1);
    }

    [Fact]
    public async Task A_merge_between_two_pages_of_the_manifest_does_not_count_bytes_twice()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await RunAsync(rig, [.. Enumerable.Range(0, 1003).Select(i => (long)i)]);
        IReadOnlyList<SegmentRow> rows = await rig.Metadata.ListSegmentsAsync(lease.Partition, 901, 100, LifecycleRig.Ct);
        SliceCommit merged = new(lease.Partition, lease.Epoch, 901, 1001, 64, 100 * rows[0].Length, 0, 100, []);
        FaultyMetadata metadata = FaultyMetadata.Over(rig.Metadata);
        metadata.AfterList = () => rig.Metadata.CommitMergeAsync(new(Guid.NewGuid(), "m", 1, MergeLevel.First, [new(merged, rows)]), LifecycleRig.Ct);
        Directory logs = new(Led(lease, TopicConfig.Default.With("retention.ms", "-1").With("retention.bytes", $"{1000 * rows[0].Length}"), 1002));

        await new RetentionWorker(logs, (IMetadataStore)(object)metadata, rig.Options, rig.Clock, rig.Metrics, new Logger<RetentionWorker>(rig.Log))
            .RunOnceAsync(LifecycleRig.Ct);

        logs.Told.ShouldBe([(lease.Partition, 2)]);
    }

    private static Task<Lease> RunAsync(LifecycleRig rig, params long[] offsets) => RunAsync(rig, "t", offsets);

    private static async Task<Lease> RunAsync(LifecycleRig rig, string topic, params long[] offsets)
    {
        Lease lease = await rig.LedAsync(topic);
        for (int i = 1; i < offsets.Length; i++)
        {
            SliceCommit slice = new(
                lease.Partition, lease.Epoch, offsets[i - 1], offsets[i], 64, 500, rig.Clock.GetUtcNow().ToUnixTimeMilliseconds(),
                offsets[i] - offsets[i - 1], []);
            await rig.Metadata.CommitAsync(new ObjectCommit(Guid.NewGuid(), $"{topic}{i}", 1000, LifecycleRig.Me, [slice]), LifecycleRig.Ct);
        }
        return lease;
    }

    private static LedPartition Led(Lease lease, TopicConfig config, long highWatermark) =>
        new(lease.Partition, "t", config, LifecycleRig.Me, lease.Epoch, highWatermark, 0);

    private static RetentionWorker Worker(LifecycleRig rig, Directory logs) =>
        new(logs, rig.Metadata, rig.Options, rig.Clock, rig.Metrics, new Logger<RetentionWorker>(rig.Log));

    private sealed class Directory(params LedPartition[] led) : ILogDirectory
    {
        public List<(TopicPartition Partition, long LogStart)> Told { get; } = [];

        public IReadOnlyList<LedPartition> LedPartitions { get; } = led;

        public void LogStartAdvanced(TopicPartition partition, long logStart) => Told.Add((partition, logStart));
    }
}
