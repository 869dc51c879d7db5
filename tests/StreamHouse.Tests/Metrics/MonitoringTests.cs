using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Monitoring;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Engines;
using StreamHouse.Services.Metrics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metrics;

/// <summary>The metrics of lag, tails and load.</summary>
public sealed class MonitoringTests
{
    [Fact]
    public Task Lag_is_bounded_and_its_series_end_with_the_metadata_and_the_topic() => CheckLagAsync();

    [Full]
    [Fact]
    public async Task Promtool_accepts_the_series_of_lag() => (await PromTool.CheckAsync(await CheckLagAsync())).ShouldBeEmpty();

    [Fact]
    public async Task Status_and_history_count_the_lag_of_every_page_of_offsets()
    {
        const int Partitions = 100, Groups = 102;
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(partitions: Partitions);
        await rig.AppendAsync(topic, "a", "b", "c");
        await Task.WhenAll(Enumerable.Range(100, Groups).Select(group => rig.Store.CommitOffsetsAsync(
            $"g{group}", [.. Enumerable.Range(0, Partitions).Select(p => new GroupOffset(new(topic.Id, p), group == 201 ? 0 : 2, 0, null, default))], Ct)));
        (await rig.Store.ReadOffsetPageAsync("", Ct)).Next.ShouldNotBeNull();

        await rig.Broker.Monitor.MeasureLagAsync(Ct);

        (await rig.Broker.Server.MeasureUsageAsync(Ct)).Lag.ShouldBe(new GroupLag(Groups + 2, "g201", 3));
        ((string[])["g100", "g201"]).Select(group => rig.Broker.Server.ReadLagHistory(group, [], static _ => true).Total.Single()).ShouldBe([1, 3]);
    }

    private static async Task<string> CheckLagAsync()
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Metrics = new MetricsOptions { SeriesMax = 2 } });
        using MetricsCollector collector = new(rig.Metrics);
        TopicDescription topic = await rig.CreateTopicAsync(partitions: 3);
        await rig.AppendAsync(topic, "a", "b", "c", "d");
        foreach ((string group, long offset) in new[] { ("fast", 4), ("slow", 1), ("odd\"\n", 2) })
        {
            await rig.Broker.Groups.CommitOffsetsAsync(group, null, [new OffsetCommit(new TopicPartition(topic.Id, 0), offset)], Ct);
        }
        await rig.Broker.Monitor.MeasureLagAsync(Ct);
        rig.Metadata.Unavailable = true;

        Values(collector, "consumer_lag").ShouldBe([3, 2]);
        Values(collector, "consumer_offset").ShouldBe([1, 2]);
        Values(collector, "partition_leader_epoch").ShouldBe([1, 1]);
        Values(collector, "metrics_omitted_series").ShouldBe([7, 1, 0]);
        string page = PrometheusWriter.Write(collector.Collect());

        await Should.ThrowAsync<MetadataUnavailableException>(rig.Broker.Monitor.MeasureLagAsync(Ct));
        Values(collector, "consumer_lag").ShouldBeEmpty();

        rig.Metadata.Unavailable = false;
        await rig.Broker.Monitor.MeasureLagAsync(Ct);
        Values(collector, "consumer_lag").ShouldBe([3, 2]);
        await rig.Broker.TopicAdmin.DeleteAsync(topic.Id, Ct);
        PrometheusWriter.Write(collector.Collect()).ShouldNotContain("topic=");
        return page;
    }

    [Fact]
    public async Task Oldest_record_ages_and_loads_the_process_until_it_is_in_an_object()
    {
        ManualTimeProvider clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(clock: clock);
        using MetricsCollector collector = new(rig.Metrics);
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.AppendAsync(topic, "old");
        clock.Advance(TimeSpan.FromSeconds(7));
        await rig.AppendAsync(topic, "new");
        rig.Broker.Monitor.UploadLoad.ShouldBe(0);
        rig.Objects.Close();
        rig.Broker.Uploads.Flush();
        await Eventually.TrueAsync(() => rig.Broker.Monitor.UploadLoad > 0);

        Values(collector, "tail_age_seconds").ShouldBe([7]);
        rig.Broker.Monitor.TailLoad.ShouldBeGreaterThan(0);

        rig.Objects.Open();
        await Eventually.TrueAsync(() => rig.Broker.Monitor is { UploadLoad: 0, TailLoad: 0 });
        Values(collector, "tail_age_seconds").ShouldBe([0]);
    }

    [Theory]
    [InlineData(0.25, 0.1, 0.2, 0.5)]
    [InlineData(0.25, 0.75, 0.2, 0.75)]
    [InlineData(0, 0, 3, 1)]
    [InlineData(0.6, 0, 0, 1)]
    public void Load_is_the_fullest_resource_of_the_last_samples(double coresUsed, double tail, double uploads, double load)
    {
        ManualTimeProvider clock = new();
        using BrokerMetrics metrics = new();
        using MetricsCollector collector = new(metrics);
        LoadMeter meter = new(() => 0.5, clock);
        meter.Observe(metrics);
        meter.Add(TimeSpan.Zero, 1, 1);
        for (int second = 0; second < 20; second++)
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            meter.Add(TimeSpan.FromSeconds(100 + (coresUsed * second)), tail, uploads);
        }

        Values(collector, "load_ratio").ShouldBe([load]);
    }

    [Theory]
    [InlineData("0::/", 0.15, "cpu.max=15000 100000")]
    [InlineData("0::/", 4, "cpu.max=800000 100000")]
    [InlineData("0::/pod/server", 1.5, "pod/server/cpu.max=max 100000", "pod/cpu.max=150000 100000")]
    [InlineData("3:cpuset:/\n2:cpu,cpuacct:/docker/7", 0.5, "cpu/cpu.cfs_quota_us=25000", "cpu/cpu.cfs_period_us=50000")]
    [InlineData("1:cpu:/a", 4, "cpu/a/cpu.cfs_quota_us=-1", "cpu/a/cpu.cfs_period_us=100000")]
    public void Processor_limit_is_the_lowest_of_the_cgroups(string membership, double cores, params string[] files)
    {
        using TempFolder root = new();
        ProcessorLimit limit = new(root.Path, 4);
        limit.Read().ShouldBe(4);
        foreach (string[] file in files.Select(f => $"sys/fs/cgroup/{f}").Append($"proc/self/cgroup={membership}").Select(f => f.Split('=')))
        {
            string path = Path.Combine(root.Path, file[0]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, file[1] + "\n");
        }

        double found = limit.Read();

        (found, limit.Read()).ShouldBe((cores, cores));
    }

    private static double[] Values(MetricsCollector collector, string name) =>
        [.. collector.Collect().Single(f => f.Name == $"streamhouse_{name}").Series.Select(s => s.ReadValue())];
}
