using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>How much a fetch reads from the objects in a folder, and from the manifest.</summary>
public sealed class FolderReadTests
{
    [Theory]
    [InlineData(true, 1, 128 << 10)]
    [InlineData(true, 2, 1 << 20)]
    [InlineData(false, 1, 1 << 20)]
    public void A_reader_that_skips_the_neighbours_of_a_partition_loads_small_blocks(bool isFolder, int partitions, int loaded) =>
        OneThread.Simulate(async () =>
        {
            await using EngineRig rig = await EngineRig.StartAsync();
            TopicDescription topic = await FillAsync(rig, partitions: 100, valueBytes: 30_000);
            rig.Stored.IsLocal = isFolder;

            using FetchResult result = await FetchAsync(rig, topic, Enumerable.Range(2, partitions));

            List<string> records = [];
            EngineRig.Decode(result.Partitions[0], 0, records);
            records.ShouldBe([$"0:{"2".PadRight(30_000)}"]);
            rig.Broker.Engine.Core.Cache.Bytes.ShouldBe(loaded);
        });

    [Theory]
    [InlineData(3, 6, 3, true)]
    [InlineData(6, 3, 3, true)]
    [InlineData(3, 9, 3, false)]
    [InlineData(3, 6, 1, false)]
    [InlineData(1, 2, 3, true)]
    [InlineData(1, 4, 100, false)]
    [InlineData(0, 100, 100, false)]
    public void Partitions_are_neighbours_if_their_leader_has_none_between_them(int one, int other, int servers, bool areNeighbours)
    {
        TopicId topic = new(Guid.NewGuid());

        Neighbours.Are(new(topic, one), new(topic, other), p => p.Partition % servers == 0 ? this : null).ShouldBe(areNeighbours);
    }

    [Theory]
    [InlineData(131_072, 0)]
    [InlineData(999, 1000)]
    public void The_manifest_of_a_thousand_partitions_stays_cached_within_the_limit(int rowsMax, int queries) => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Manifest = new() { RowsMax = rowsMax } });
        TopicDescription topic = await FillAsync(rig, partitions: 1000, valueBytes: 10);
        (await FetchAsync(rig, topic, Enumerable.Range(0, 1000))).Dispose();
        int listed = 0;
        rig.Metadata.OnCall = name => Interlocked.Add(ref listed, name == "ListSegmentsAsync" ? 1 : 0);

        using FetchResult again = await FetchAsync(rig, topic, Enumerable.Range(0, 1000));

        again.Partitions.ShouldAllBe(partition => partition.Bytes > 0);
        listed.ShouldBe(queries);
    });

    [Fact]
    public void Retention_asks_for_the_oldest_slices_of_many_partitions_together() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        await FillAsync(rig, partitions: 300, valueBytes: 10);
        List<string> calls = [];
        rig.Metadata.OnCall = calls.Add;

        await new RetentionWorker(
            new LocalLogDirectory(rig.Broker.Engine.Led), rig.Broker.Engine.Core.Ports.Metadata, new LifecycleOptions(), OneThread.Clock!,
            rig.Broker.Engine.Core.Ports.Metrics, NullLogger<RetentionWorker>.Instance).RunOnceAsync(default);

        calls.Where(call => call.StartsWith("ListSegment", StringComparison.Ordinal)).ShouldBe(["ListSegmentPagesAsync", "ListSegmentPagesAsync"]);
    });

    [Fact]
    public void A_full_response_loads_no_blocks_for_its_other_partitions() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await FillAsync(rig, partitions: 100, valueBytes: 30_000);
        rig.Stored.IsLocal = true;

        using FetchResult result = await FetchAsync(rig, topic, Enumerable.Range(0, 100), bytesMax: 100_000);

        result.Partitions.Count(partition => partition.Bytes > 0).ShouldBe(3);
        rig.Broker.Engine.Core.Cache.Bytes.ShouldBe(128 << 10);
    });

    [Fact]
    public void The_next_object_loads_before_a_reader_reaches_it() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await FillAsync(rig, partitions: 1, valueBytes: 600_000);
        await rig.AppendAsync(topic, new string('b', 600_000));
        await rig.TierAsync(topic);
        await rig.RestartAsync();

        (await rig.FetchAsync(topic, 0, bytesMax: 1000, ct: TestContext.Current.CancellationToken)).Dispose();

        await OneThread.UntilAsync(() => rig.Broker.Engine.Core.Cache.Bytes == 2 << 20);
    });

    [Fact]
    public void An_object_whose_records_the_tail_has_is_not_prepared() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await FillAsync(rig, partitions: 1, valueBytes: 600_000);
        await rig.AppendAsync(topic, new string('b', 600_000));
        await rig.TierAsync(topic);

        (await rig.FetchAsync(topic, 0, bytesMax: 1000, ct: TestContext.Current.CancellationToken)).Dispose();

        rig.Broker.Engine.Core.Cache.Bytes.ShouldBe(1 << 20);
    });

    [Fact]
    public void Each_partition_is_served_although_its_range_lies_in_two_blocks() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await FillAsync(rig, partitions: 8, valueBytes: 1_000_000);
        FetchPartition[] apart = [.. Enumerable.Range(0, 4).Select(p => new FetchPartition(new(topic.Id, (2 * p) + 1), 0, 1 << 20))];

        using FetchResult result = await rig.Broker.Partitions.FetchAsync(
            new FetchRequest(apart, 1, 50 << 20, TimeSpan.FromMinutes(1)) { Budget = new CountingBudget() }, TestContext.Current.CancellationToken);

        result.Partitions.ShouldAllBe(partition => partition.Bytes > 0);
    });

    private static async Task<TopicDescription> FillAsync(EngineRig rig, int partitions, int valueBytes)
    {
        TopicDescription topic = await rig.CreateTopicAsync(partitions: partitions);
        await TaskWaits.AllAsync(Enumerable.Range(0, partitions).Select(p => rig.Append(topic, EngineRig.Batch([$"{p}".PadRight(valueBytes)]), p)));
        await rig.TierAsync(topic, partitions - 1);
        await rig.RestartAsync();
        return topic;
    }

    private static ValueTask<FetchResult> FetchAsync(EngineRig rig, TopicDescription topic, IEnumerable<int> partitions, int bytesMax = 50 << 20) =>
        rig.Broker.Partitions.FetchAsync(
            new FetchRequest([.. partitions.Select(p => new FetchPartition(new(topic.Id, p), 0, 1 << 20))], 1, bytesMax, TimeSpan.FromMinutes(1)),
            TestContext.Current.CancellationToken);
}
