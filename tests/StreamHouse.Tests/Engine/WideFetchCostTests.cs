using StreamHouse.Broker.Async;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>The GETs and the memory of wide fetches. The cache, the grant and the partitions' limit are a sixteenth of their defaults.</summary>
public sealed class WideFetchCostTests
{
    private const int BlockBytes = 64 << 10;

    [Theory]
    [InlineData(512, 4, 30_000, 1, true)]
    [InlineData(512, 4, 30_000, 1, false)]
    [InlineData(1000, 4, 15_000, 1, true)]
    [InlineData(256, 12, 15_000, 8, true)]
    [InlineData(64, 40, 15_000, 8, true)]
    [InlineData(64, 40, 15_000, 16, true)]
    [InlineData(64, 80, 4_000, 4, true)]
    [InlineData(64, 80, 4_000, 16, true)]
    [InlineData(128, 6, 60_000, 1, true)]
    public void Reading_ahead_adds_few_gets(int partitions, int objects, int bytes, int readers, bool rotates) => OneThread.Simulate(async () =>
    {
        (int plain, int ahead) = (await CountAsync(0), await CountAsync(4));
        TestContext.Current.TestOutputHelper?.WriteLine($"GETs {partitions} {objects} {bytes} {readers} {rotates}: {plain} plain, {ahead} ahead");
        ahead.ShouldBeLessThan(plain * 5 / 4);

        async Task<int> CountAsync(int blocksAhead)
        {
            await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with
            {
                Tail = new() { RetainedBytesMax = 0 },
                SegmentCache = new() { BytesMax = 64 * BlockBytes, BlockBytes = BlockBytes, ReadAheadBlocks = blocksAhead },
            });
            TopicDescription topic = await rig.CreateTopicAsync(partitions: partitions);
            for (int i = 0; i < objects; i++)
            {
                await WriteAsync(rig, topic, bytes);
                await rig.TierAsync(topic, partitions - 1);
            }
            rig.Objects.BeforeRead = () => Task.Delay(TimeSpan.FromMilliseconds(5), OneThread.Clock!);
            int before = rig.Stored.Reads;
            long[] offsets = new long[partitions];
            int[][] orders = [.. Enumerable.Range(0, partitions).Chunk(partitions / readers)];
            CountingBudget budget = new() { GrantMax = 16 * BlockBytes };
            for (int turn = 0; offsets.Min() < objects; turn++)
            {
                turn.ShouldBeLessThan(5000);
                int[] order = orders[turn % readers];
                using (FetchResult result = await FetchAsync(rig, order.Select(p => new FetchPartition(new(topic.Id, p), offsets[p], BlockBytes)), budget))
                {
                    foreach (PartitionFetch fetch in result.Partitions)
                    {
                        offsets[fetch.Partition.Partition] = EngineRig.Decode(fetch, offsets[fetch.Partition.Partition], []);
                    }
                    orders[turn % readers] = [.. result.Partitions.OrderBy(p => rotates && p.Bytes > 0).Select(p => p.Partition.Partition)];
                }
                await Task.Delay(TimeSpan.FromMilliseconds(10), OneThread.Clock!);
            }
            budget.Held.ShouldBe(0);
            return rig.Stored.Reads - before;
        }
    });

    [Fact]
    public void Near_blocks_of_all_partitions_load_while_a_response_is_sent_and_far_ones_after_it() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with
        {
            Tail = new() { RetainedBytesMax = 0 },
            SegmentCache = new() { BytesMax = 64 * BlockBytes, BlockBytes = BlockBytes },
        });
        rig.Stored.IsLocal = true;
        TopicDescription topic = await rig.CreateTopicAsync(partitions: 3);
        for (int i = 0; i < 500; i++)
        {
            await WriteAsync(rig, topic, 1000);
        }
        await rig.TierAsync(topic, 2);
        int before = rig.Stored.Reads;

        FetchPartition[] wanted = [.. Enumerable.Range(0, 3).Select(p => new FetchPartition(new(topic.Id, p), 0, 2000))];
        FetchResult result = await rig.Broker.Partitions.FetchAsync(new FetchRequest(wanted, 1, 50 << 20, TimeSpan.Zero), default);
        await Task.Delay(TimeSpan.FromMilliseconds(10), OneThread.Clock!);
        int whileSent = rig.Stored.Reads - before;
        result.Dispose();
        await Task.Delay(TimeSpan.FromMilliseconds(10), OneThread.Clock!);

        (whileSent, rig.Stored.Reads - before).ShouldBe((3 * 3, 3 * 5));
    });

    [Fact]
    public void Small_wide_responses_from_the_tail_hold_little_more_than_their_size() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(partitions: 64);
        await WriteAsync(rig, topic, 1000);
        CountingBudget budget = new();
        List<FetchResult> results = [];
        for (int i = 0; i < 50; i++)
        {
            results.Add(await FetchAsync(rig, Enumerable.Range(0, 64).Select(p => new FetchPartition(new(topic.Id, p), 0, 1 << 20)), budget));
        }
        (long held, long sent) = (budget.Held, results.Sum(r => r.Partitions.Sum(p => p.Bytes)));
        results.ForEach(r => r.Dispose());

        held.ShouldBeLessThan(4 * sent);
    });

    private static async Task WriteAsync(EngineRig rig, TopicDescription topic, int bytes) =>
        await TaskWaits.AllAsync(Enumerable.Range(0, topic.Partitions).Select(p => rig.Append(topic, EngineRig.Batch([new string('v', bytes)]), p)));

    private static ValueTask<FetchResult> FetchAsync(EngineRig rig, IEnumerable<FetchPartition> wanted, CountingBudget budget) =>
        rig.Broker.Partitions.FetchAsync(new FetchRequest([.. wanted], 1, 50 << 20, TimeSpan.Zero) { Budget = budget }, default);
}
