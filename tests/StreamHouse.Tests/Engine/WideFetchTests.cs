using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;
using StreamHouse.Tests.Transactions;

namespace StreamHouse.Tests.Engine;

/// <summary>A fetch of many partitions reads object by object, and prepares the next one.</summary>
public sealed class WideFetchTests
{
    private const int Partitions = 64;
    private const int BlockBytes = 64 << 10;
    private const int ValueBytes = 3900;

    private readonly List<string>[] _written = [.. Enumerable.Range(0, Partitions).Select(_ => new List<string>())];
    private readonly List<string>[] _read = [.. Enumerable.Range(0, Partitions).Select(_ => new List<string>())];
    private readonly CountingBudget _budget = new() { GrantMax = 4 * BlockBytes };
    private EngineRig _rig = null!;
    private TopicDescription _topic = null!;

    [Fact]
    public void A_reader_that_does_not_rotate_needs_a_fetch_for_each_object_and_loads_each_block_once() => Run(objects: 8, async () =>
    {
        int before = _rig.Stored.Reads;
        List<string> lists = [];
        _rig.Metadata.OnCall = lists.Add;

        (await ReadAllAsync()).ShouldBeLessThanOrEqualTo(8);

        (_rig.Stored.Reads - before).ShouldBe(8 * 4);
        lists.Where(call => call.StartsWith("ListSegment", StringComparison.Ordinal)).ShouldBe([nameof(IManifestStore.ListSegmentPagesAsync)]);
    });

    [Fact]
    public void Small_batches_of_the_tail_count_with_their_size_and_not_with_their_slabs() => Run(objects: 0, async () =>
    {
        for (int i = 0; i < 16; i++)
        {
            await WriteAsync(ValueBytes);
        }
        _budget.GrantMax = 2 << 20;

        using (FetchResult first = await FetchAsync())
        {
            _read[0].ShouldBe(_written[0]);
            _budget.Held.ShouldBeLessThanOrEqualTo(3 << 20, "the batches of that partition lie in four slabs");
        }

        (await ReadAllAsync()).ShouldBeLessThanOrEqualTo(2);
    });

    [Fact]
    public void A_partition_stops_at_a_slice_that_does_not_fit_although_the_next_one_would() => Run(objects: 0, async () =>
    {
        foreach (int bytes in (int[])[10, 500, 10])
        {
            await WriteAsync(bytes);
            await _rig.TierAsync(_topic);
        }

        using FetchResult result = await FetchAsync(partitionBytesMax: 300);

        _read.ShouldAllBe(records => records.Count == 1);
    });

    [Fact]
    public void An_aborted_transaction_of_a_later_round_is_listed() => Run(objects: 0, async () =>
    {
        await WriteAsync(10);
        await _rig.TierAsync(_topic);
        TestTransactor producer = await new TestTransactor(() => _rig.Broker, "p").InitAsync();
        await producer.SendAsync(new TopicPartition(_topic.Id, 0), "k=v");
        await producer.EndAsync(false);
        await OneThread.UntilAsync(() => _rig.Status(_topic).LastStableOffset == 3);
        await _rig.TierAsync(_topic);

        using FetchResult result = await FetchAsync(isolation: IsolationLevel.ReadCommitted);

        result.Partitions[0].Aborted.ShouldHaveSingleItem().FirstOffset.ShouldBe(1);
    });

    [Fact]
    public void The_next_fetch_finds_its_blocks_loaded() => Run(objects: 3, async () =>
    {
        (await FetchAsync(partitionBytesMax: 4000)).Dispose();
        await Task.Delay(TimeSpan.FromMilliseconds(1), OneThread.Clock!);
        _rig.Objects.BeforeRead = () => throw new IOException("The store is away.");

        (await FetchAsync(partitionBytesMax: 4000)).Dispose();

        _read.ShouldAllBe(records => records.Count == 2);
    });

    [Fact]
    public void Damage_in_a_prepared_slice_is_reported_and_spares_its_neighbours() => Run(objects: 2, async () =>
    {
        SegmentRow row = (await _rig.Store.ListSegmentsAsync(new TopicPartition(_topic.Id, 40), 1, 1, default))[0];
        _rig.Stored[row.Key][row.Position + 1000] ^= 1;
        (await FetchAsync()).Dispose();

        // The damaged block is loaded again, so the response holds one more.
        _budget.GrantMax += 2 * BlockBytes;
        using FetchResult result = await FetchAsync();

        result.Partitions[40].Error.ShouldBe(BrokerErrorCode.DataDamaged);
        _read.Count(records => records.Count == 2).ShouldBe(Partitions - 1);
    });

    [Fact]
    public void A_leader_of_an_older_version_is_asked_for_each_partition() => Run(objects: 2, async () =>
    {
        int singleLists = 0;
        _rig.Metadata.OnCall = call =>
        {
            singleLists += call == nameof(IManifestStore.ListSegmentsAsync) ? 1 : 0;
            if (call == nameof(IManifestStore.ListSegmentPagesAsync))
            {
                throw new BrokerException(BrokerErrorCode.InvalidRequest, "It does not know the method.");
            }
        };

        await ReadAllAsync();

        singleLists.ShouldBe(Partitions);
    });

    private void Run(int objects, Func<Task> test) => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = _rig = await EngineRig.StartAsync(EngineRig.Options with
        {
            Tail = new() { RetainedBytesMax = 0 },
            SegmentCache = new() { BytesMax = 32 * BlockBytes, BlockBytes = BlockBytes },
        });
        _topic = await rig.CreateTopicAsync(partitions: Partitions);
        for (int i = 0; i < objects; i++)
        {
            await WriteAsync(ValueBytes);
            await rig.TierAsync(_topic);
        }
        await test();
        _budget.Held.ShouldBe(0);
    });

    private async Task WriteAsync(int bytes) => await TaskWaits.AllAsync(_written.Select((records, partition) =>
    {
        string value = $"{partition}-{records.Count}".PadRight(bytes);
        records.Add($"{records.Count}:{value}");
        return _rig.Append(_topic, EngineRig.Batch([value]), partition);
    }));

    // Returns the number of fetches.
    private async Task<int> ReadAllAsync()
    {
        int fetches = 0;
        for (; fetches < 100 && _read.Sum(r => r.Count) < _written.Sum(w => w.Count); fetches++)
        {
            (await FetchAsync()).Dispose();
        }
        _read.SelectMany(r => r).ShouldBe(_written.SelectMany(w => w));
        return fetches;
    }

    private async Task<FetchResult> FetchAsync(int partitionBytesMax = 1 << 20, IsolationLevel isolation = default)
    {
        FetchPartition[] wanted = [.. _read.Select((records, p) => new FetchPartition(new(_topic.Id, p), records.Count, partitionBytesMax))];
        FetchResult result = await _rig.Broker.Partitions.FetchAsync(
            new FetchRequest(wanted, 1, 50 << 20, TimeSpan.Zero) { Budget = _budget, Isolation = isolation }, default);
        foreach ((PartitionFetch fetch, List<string> records) in result.Partitions.Zip(_read))
        {
            EngineRig.Decode(fetch, records.Count, records);
        }
        return result;
    }
}
