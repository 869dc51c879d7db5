using StreamHouse.Broker.Elasticity.Balancing;
using StreamHouse.Client;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Services.Metrics;

namespace StreamHouse.Tests.Balancing;

public sealed class HotPartitionTests : MeasuredServer
{
    [Fact]
    public async Task A_partition_is_hot_after_a_minute_above_the_rate_and_a_calm_interval_starts_the_minute_anew()
    {
        TopicDescription topic = await Rig.CreateTopicAsync();
        byte[] batch = KeyedBatches.Of(KeyedBatches.Keys(percentOfOne: 30));

        (await LoadAsync(topic, batch, 1)).ShouldBe(new(new("t", 0), "unified", batch.Length / 30, null, null));
        (await LoadAsync(topic, KeyedBatches.Of(["k"]), 1)).HotSince.ShouldBeNull();
        (await LoadAsync(topic, batch, 1)).HotSince.ShouldBeNull();
        (await LoadAsync(topic, batch, 1)).HotSince.ShouldBe(Clock.GetUtcNow());
        (await LoadAsync(topic, batch, 2)).HotSince.ShouldBe(Clock.GetUtcNow().AddMinutes(-1));

        Log.All.Count(line => line.Contains("t/0 is hot", StringComparison.Ordinal)).ShouldBe(1);
        using MetricsCollector collector = new(Rig.Metrics);
        collector.Collect().Select(family => family.Name).ShouldContain("streamhouse_hot_partition_load_bytes_per_second");
        (await EndIntervalAsync()).Partitions.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task The_largest_keys_share_is_found_with_each_codec(CompressionCodec codec)
    {
        TopicDescription topic = await Rig.CreateTopicAsync();
        byte[] batch = KeyedBatches.Of(KeyedBatches.Keys(percentOfOne: 30), codec: codec);
        LoadsInfo? report = null;
        for (int interval = 0; interval < 2; interval++)
        {
            await Task.WhenAll(Enumerable.Range(0, (40_000 / batch.Length) + 1).Select(_ => AppendAsync(topic, batch)));
            report = await EndIntervalAsync();
        }

        report!.Partitions.ShouldHaveSingleItem().LargestKeyShare!.Value.ShouldBe(0.3, tolerance: 0.01);
    }

    [Fact]
    public async Task The_share_counts_bytes_and_follows_a_change_of_the_keys()
    {
        TopicDescription topic = await Rig.CreateTopicAsync();
        for (int interval = 0; interval < 2; interval++)
        {
            await AppendAsync(topic, KeyedBatches.Of(["large"], valueBytes: 300_000));
            await LoadAsync(topic, KeyedBatches.Of(KeyedBatches.Keys(0)), 1);
        }
        (await Rig.Broker.Loads.DescribeAsync(Ct)).Partitions[0].LargestKeyShare!.Value.ShouldBe(0.75, tolerance: 0.01);

        (await LoadAsync(topic, KeyedBatches.Of(new string?[100]), 10)).LargestKeyShare!.Value.ShouldBeLessThan(0.01);
    }

    [Fact]
    public async Task Keys_are_sampled_from_objects_when_memory_has_no_batch()
    {
        TopicDescription topic = await Rig.CreateTopicAsync(durability: Durability.Object);
        LoadsInfo? report = null;
        for (int interval = 0; interval < 2; interval++)
        {
            await AppendAsync(topic, KeyedBatches.Of(KeyedBatches.Keys(percentOfOne: 60)));
            await Rig.TierAsync(topic);
            Enumerable.Range(0, 10).ToList().ForEach(_ => Rig.Broker.FreeIdleMemory());
            Rig.Broker.Engine.Core.Memory.TotalBytes.ShouldBe(0);
            report = await EndIntervalAsync();
        }

        report!.Partitions[0].LargestKeyShare!.Value.ShouldBe(0.6, tolerance: 0.01);
    }

    [Fact]
    public async Task A_report_lists_the_32_busiest_partitions_and_its_total_has_all()
    {
        TopicDescription topic = await Rig.CreateTopicAsync(partitions: 40);
        byte[][] batches = [.. Enumerable.Range(1, 40).Select(size => KeyedBatches.Of(["k"], valueBytes: size * 300))];
        await Task.WhenAll(batches.Select((batch, partition) => AppendAsync(topic, batch, partition)));

        LoadsInfo report = await EndIntervalAsync();

        report.Partitions.Select(p => p.Partition.Partition).ShouldBe(Enumerable.Range(8, 32).Reverse());
        long rate = batches.Sum(batch => batch.Length / 30);
        report.Agents.ShouldBe([new AgentLoadInfo("unified", rate, 0, rate, Clock.GetUtcNow())]);
        (await Rig.Broker.Loads.PlanAsync(Ct)).Summary.ShouldContain("runs alone");
    }

    [Fact]
    public async Task No_byte_is_lost_or_counted_twice_while_threads_append_upload_and_sample()
    {
        TopicDescription topic = await Rig.CreateTopicAsync();
        byte[] batch = KeyedBatches.Of(KeyedBatches.Keys(percentOfOne: 30));
        (long bytes, int intervals) = (0, 0);
        Task appends = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(
            async () =>
            {
                for (int i = 0; i < 50; i++)
                {
                    (await Rig.Append(topic, batch, acks: Acks.All)).RecordCount.ShouldBe(100);
                    Rig.Broker.Uploads.Flush();
                    Rig.Broker.FreeIdleMemory();
                }
            },
            Ct)));

        // The clock stands still, so each interval counts as one millisecond.
        for (bool isLast = false; !isLast; intervals++)
        {
            isLast = appends.IsCompleted;
            await Rig.Broker.Engine.Balance.Board.ReportAsync(Ct);
            bytes += (long)Math.Round((await Rig.Broker.Loads.DescribeAsync(Ct)).Agents[0].BytesPerSecond / 1000.0);
            await Task.Yield();
        }

        await appends;
        bytes.ShouldBe(200L * batch.Length, $"in {intervals} intervals");
        Rig.Broker.Failed.IsCompleted.ShouldBeFalse();
    }

    [Fact]
    public void A_sample_ends_at_its_limits()
    {
        (KeyCounts many, KeyCounts large) = (new(), new());
        using RecordBatchReader reader = new(1 << 20);
        IEnumerable<string> keys = Enumerable.Range(0, KeyCounts.RecordsMax).Select(i => $"{i}").Concat(Enumerable.Repeat("late", 20_000));

        many.Add(KeyedBatches.Of(keys, valueBytes: 1), reader).ShouldBeFalse();
        large.Add(KeyedBatches.Of(["bomb"], valueBytes: 2 << 20, CompressionCodec.Zstd), reader).ShouldBeFalse();

        many.EndSample();
        large.EndSample();
        many.LargestShare!.Value.ShouldBeLessThan(0.001);
        large.LargestShare.ShouldBeNull();
    }
}
