using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Monitoring;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metrics;

/// <summary>The engine counts what each topic uses, and prices it.</summary>
public sealed class CostTests
{
    [Fact]
    public async Task Topics_share_an_object_by_their_bytes_and_the_reader_pays_the_GET()
    {
        await using EngineRig rig = await EngineRig.StartAsync(clock: new ManualTimeProvider());
        TopicDescription large = await rig.CreateTopicAsync("large");
        TopicDescription small = await rig.CreateTopicAsync("small");
        foreach (TopicDescription topic in new[] { large, large, large, small })
        {
            await rig.AppendAsync(topic, "x");
        }
        await rig.TierAsync(small);
        await rig.Broker.Monitor.ReportUsageAsync(Ct);
        await rig.RestartAsync();
        await rig.ReadAllAsync(small);
        await rig.ReadAllAsync(small);

        CostInfo report = await rig.Broker.Server.MeasureCostAsync(1, Ct);

        long batch = EngineRig.Batch(["x"]).Length;
        report.Topics.Select(t => (t.Topic, t.Puts, t.Gets, t.StoredBytes)).ShouldBe([("large", 0.75, 0, 3 * batch), ("small", 0.25, 1, batch)]);
    }

    [Fact]
    public async Task Prices_apply_to_thirty_days_at_the_rate_since_the_cluster_began()
    {
        ManualTimeProvider clock = new();
        CostOptions prices = new() { PerMillionPuts = 2e6, PerMillionGets = 3e6, PerStoredGibMonth = 1 << 29, PerCrossZoneGib = 5 };
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Cost = prices }, clock);
        TopicDescription topic = await rig.CreateTopicAsync(config: ("retention.ms", "-1"));
        await rig.AppendAsync(topic, "x");
        await rig.TierAsync(topic);
        rig.Metrics.Usage.CountGet(topic.Id);
        rig.Metrics.Usage.CountCrossZone(topic.Id, 1 << 30);
        clock.JumpWallClock(TimeSpan.FromHours(1));

        TopicCostInfo cost = (await rig.Broker.Server.MeasureCostAsync(24, Ct)).Topics.ShouldHaveSingleItem();

        cost.Monthly.Puts.ShouldBe(720 * 2, 1e-6);
        cost.Monthly.Gets.ShouldBe(720 * 3, 1e-6);
        cost.Monthly.CrossZone.ShouldBe(720 * 5, 1e-6);
        cost.Monthly.Storage.ShouldBe(cost.StoredBytes / 2.0, 1e-6);
        (await Should.ThrowAsync<BrokerException>(rig.Broker.Server.MeasureCostAsync(745, Ct))).Message.ShouldContain("from 1 to 744");
    }

    [Fact]
    public async Task Clients_cannot_repeat_a_slow_scan_of_the_manifest()
    {
        ManualTimeProvider clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(clock: clock);
        int scans = 0;
        rig.Metadata.OnCall = call =>
        {
            if (call is nameof(IManifestStore.ReadSliceBytesAsync) or nameof(IManifestStore.MeasureObjectsAsync))
            {
                scans++;
                clock.Advance(TimeSpan.FromSeconds(1));
            }
        };

        await AskAsync(hours: 1);
        await AskAsync(hours: 2);
        scans.ShouldBe(3);

        clock.Advance(TimeSpan.FromSeconds(10));
        await AskAsync(hours: 1);
        scans.ShouldBe(6);

        async Task AskAsync(int hours)
        {
            await rig.Broker.Server.MeasureCostAsync(hours, Ct);
            await rig.Broker.Server.MeasureUsageAsync(Ct);
            await rig.Broker.Partitions.ReadTieredBytesAsync(Ct);
        }
    }

    [Fact]
    public async Task Concurrent_callers_share_a_scan_but_a_fast_or_failed_one_is_not_reused()
    {
        List<TaskCompletionSource<int>> runs = [];
        SharedScan<int> scan = new(_ => { runs.Add(new()); return runs[^1].Task; }, new ManualTimeProvider());

        Task<int>[] both = [scan.ReadAsync(Ct), scan.ReadAsync(Ct)];
        runs.ShouldHaveSingleItem().SetResult(7);
        (await Task.WhenAll(both)).ShouldBe([7, 7]);

        Task<int> failing = scan.ReadAsync(Ct);
        runs[1].SetException(new IOException());
        await Should.ThrowAsync<IOException>(failing);
        Task<int> next = scan.ReadAsync(Ct);
        runs[2].SetResult(8);
        (await next).ShouldBe(8);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Report_without_a_response_counts_once_and_an_idle_process_reports_nothing(bool wasStored)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        rig.Metrics.Usage.CountGet(topic.Id);
        (rig.Metadata.Unavailable, rig.Metadata.LosesReplyOf) = (!wasStored, wasStored ? nameof(IUsageStore.AddUsageAsync) : null);
        await Should.ThrowAsync<MetadataUnavailableException>(rig.Broker.Monitor.ReportUsageAsync(Ct));
        rig.Metadata.Unavailable = false;
        rig.Metrics.Usage.CountGet(topic.Id);

        (await rig.Broker.Server.MeasureCostAsync(1, Ct)).Topics[0].Gets.ShouldBe(2);

        rig.Metadata.Unavailable = true;
        await Should.NotThrowAsync(rig.Broker.Monitor.ReportUsageAsync(Ct));
        rig.Metadata.Unavailable = false;
    }

    [Theory]
    [InlineData(15, 1)]
    [InlineData(16, 4)]
    [InlineData(33, 7)]
    public void Upload_in_parts_counts_each_request(long mebibytes, int requests)
    {
        S3StoreOptions options = new() { Bucket = "events", AccessKeyId = "id", SecretAccessKey = "key" };
        using S3ObjectStore store = new(options, TimeProvider.System, NullLogger<S3ObjectStore>.Instance);

        store.RequestsToPut(mebibytes << 20).ShouldBe(requests);
    }
}
