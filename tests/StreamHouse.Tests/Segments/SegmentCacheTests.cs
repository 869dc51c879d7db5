using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Tests.Objects;

namespace StreamHouse.Tests.Segments;

public sealed class SegmentCacheTests
{
    private const int Block = 64 * 1024;

    [Fact]
    public async Task Many_readers_of_one_block_read_it_once()
    {
        using var world = new SegmentWorld();
        SegmentRow row = (await world.PutAsync(SegmentWorld.Build(1, world.Slice(0, 1, null, SegmentWorld.Batch(0, 3, 1000)))))[0];
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        world.Memory.BeforeRead = (_, _) => gate.Task;

        Task<(byte[] Bytes, long)>[] reads = [.. Enumerable.Range(0, 50).Select(_ => world.ReadAsync(row, 0, 100))];
        gate.SetResult();
        foreach ((byte[] bytes, _) in await Task.WhenAll(reads))
        {
            bytes.Length.ShouldBe((int)row.Length);
        }
        world.Memory.Reads.ShouldBe(1);
    }

    [Fact]
    public async Task Blocks_that_nobody_reads_are_dropped_after_a_while()
    {
        using var world = new SegmentWorld(new SegmentCacheOptions { BlockBytes = Block, BytesMax = 8 * Block, ReadAheadBlocks = 0 });
        SegmentRow row = (await world.PutAsync(SegmentWorld.Build(1, world.Slice(0, 1, null, SegmentWorld.Batch(0, 3, 1000)))))[0];
        await world.ReadAsync(row, 0, 100);
        for (int i = 0; i < 3; i++)
        {
            world.Cache.DropIdle();
        }
        world.Cache.Bytes.ShouldBeGreaterThan(0);
        await world.ReadAsync(row, 0, 100);
        world.Cache.DropIdle();
        world.Cache.Bytes.ShouldBeGreaterThan(0, "the block was just used");

        for (int i = 0; i < 3; i++)
        {
            world.Cache.DropIdle();
        }

        world.Cache.Bytes.ShouldBe(0);
    }

    [Fact]
    public async Task Ten_thousand_slices_of_one_object_read_its_table_once()
    {
        using var world = new SegmentWorld();
        byte[] batch = SegmentWorld.Batch(0, 1, 1000);
        IReadOnlyList<SegmentRow> rows = await world.PutAsync(
            SegmentWorld.Build(1, [.. Enumerable.Range(0, 10_000).Select(p => world.Slice(p, 1, null, batch))]));
        int blocks = (int)((rows[0].ObjectBytes + (1 << 20) - 1) >> 20);

        foreach (SegmentRow row in rows)
        {
            (await world.Reader.ReadProducerSnapshotAsync(row, default)).Producers.ShouldBeEmpty();
        }
        world.Memory.Reads.ShouldBeLessThanOrEqualTo(blocks);
        SegmentTable table = await world.Reader.ReadTableAsync(rows[0].ObjectId, rows[0].Key, rows[0].ObjectBytes, default);
        table.ShouldBeSameAs(await world.Reader.ReadTableAsync(rows[0].ObjectId, rows[0].Key, rows[0].ObjectBytes, default));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Memory_stays_within_the_limit_and_what_readers_hold_is_never_overwritten(bool isLocal)
    {
        using var world = new SegmentWorld(
            new SegmentCacheOptions { BlockBytes = Block, BytesMax = 4 * Block, ReadAheadBlocks = 1 },
            new HookedObjectStore { IsLocal = isLocal });
        byte[][] batches = [.. Enumerable.Range(0, 400).Select(i => SegmentWorld.Batch(i * 3, 3, 1000, valueBytes: 1000))];
        SegmentRow row = (await world.PutAsync(SegmentWorld.Build(1, world.Slice(0, 1, null, batches))))[0];
        row.Length.ShouldBeGreaterThan(15 * Block);

        await Parallel.ForEachAsync(Enumerable.Range(0, 8), async (seed, ct) =>
        {
            var random = new Random(seed);
            var held = new Queue<(FetchResult Result, int First)>();
            for (int i = 0; i < 300; i++)
            {
                int first = random.Next(400);
                var fetch = new PartitionFetch { Partition = row.Partition };
                await world.Reader.ReadAsync(row, first * 3, random.Next(200_000), true, fetch, ct);
                held.Enqueue((new FetchResult([fetch]), first));
                world.Cache.Bytes.ShouldBeLessThanOrEqualTo(4 * Block + (4 * Block / 2));
                if (held.Count > 5)
                {
                    (FetchResult result, int from) = held.Dequeue();
                    byte[] bytes = [.. result.Partitions[0].Slices.SelectMany(s => s.Span.ToArray())];
                    int at = 0;
                    while (at < bytes.Length)
                    {
                        bytes.AsSpan(at, batches[from].Length).SequenceEqual(batches[from]).ShouldBeTrue();
                        at += batches[from++].Length;
                    }
                    result.Dispose();
                }
            }
        });
        world.Cache.Bytes.ShouldBeLessThanOrEqualTo(4 * Block);
    }

    [Fact]
    public async Task A_sequential_reader_finds_its_next_block_already_read_and_a_random_one_causes_no_extra_reads()
    {
        using var world = new SegmentWorld(new SegmentCacheOptions { BlockBytes = Block, BytesMax = 64 * Block, ReadAheadBlocks = 2 });
        byte[][] batches = [.. Enumerable.Range(0, 200).Select(i => SegmentWorld.Batch(i, 1, 1000, valueBytes: 8000))];
        SegmentRow row = (await world.PutAsync(SegmentWorld.Build(1, world.Slice(0, 1, null, batches))))[0];

        await world.ReadAsync(row, 0, 1);
        world.Memory.Reads.ShouldBe(3);

        // The offset is in the second block: one read for the index, and one more block read ahead.
        await world.ReadAsync(row, 12, 1);
        world.Memory.Reads.ShouldBe(5);

        using var random = new SegmentWorld(new SegmentCacheOptions { BlockBytes = Block, BytesMax = 64 * Block, ReadAheadBlocks = 2 }, world.Memory);
        int before = world.Memory.Reads;
        await random.ReadAsync(row, 100, 1);

        // One read for footer, table and index, and one for the block itself.
        (world.Memory.Reads - before).ShouldBeLessThanOrEqualTo(3);
    }

    [Fact]
    public async Task A_read_of_a_local_store_prepares_the_next_answer_only_after_its_own()
    {
        var store = new HookedObjectStore { IsLocal = true };
        using var world = new SegmentWorld(new SegmentCacheOptions { BlockBytes = Block, BytesMax = 64 * Block, ReadAheadBlocks = 2 }, store);
        byte[][] batches = [.. Enumerable.Range(0, 200).Select(i => SegmentWorld.Batch(i, 1, 1000, valueBytes: 8000))];
        SegmentRow row = (await world.PutAsync(SegmentWorld.Build(1, world.Slice(0, 1, null, batches))))[0];

        var fetch = new PartitionFetch { Partition = row.Partition };
        await world.Reader.ReadAsync(row, 0, 1, true, fetch, default);
        store.Reads.ShouldBe(1, "the answer must not wait for blocks that it does not contain");
        var result = new FetchResult([fetch]);
        result.ReleaseBuffers();
        store.Reads.ShouldBe(1, "other responses of the connection may be ready");
        result.Dispose();
        store.Reads.ShouldBe(3);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_next_batch_is_verified_before_its_reader_asks(bool isDamaged)
    {
        using var world = new SegmentWorld(new SegmentCacheOptions { BlockBytes = Block, BytesMax = 64 * Block });
        byte[][] batches = [.. Enumerable.Range(0, 3).Select(i => SegmentWorld.Batch(i, 1, 1000, valueBytes: 1000))];
        SegmentRow row = (await world.PutAsync(SegmentWorld.Build(1, world.Slice(0, 1, null, batches))))[0];
        long second = row.Position + batches[0].Length;
        var fetch = new PartitionFetch { Partition = row.Partition };
        await world.Reader.ReadAsync(row, 0, 1, true, fetch, default);
        SegmentBlock block = world.Cache.Peek(SegmentSource.Of(row), second)!;
        block.Buffer!.Span[(int)second + 500] ^= (byte)(isDamaged ? 1 : 0);

        new FetchResult([fetch]).Dispose();

        block.VerifiedEnd(second).ShouldBe(isDamaged ? second : second + batches[1].Length);
        block.Release();
    }

    [Fact]
    public async Task A_cancelled_reader_leaves_the_block_to_others()
    {
        using var world = new SegmentWorld();
        SegmentRow row = (await world.PutAsync(SegmentWorld.Build(1, world.Slice(0, 1, null, SegmentWorld.Batch(0, 3, 1000)))))[0];
        using var cancelled = new CancellationTokenSource();
        await cancelled.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(async () =>
            await world.Reader.ReadAsync(row, 0, 10, true, new PartitionFetch { Partition = row.Partition }, cancelled.Token));
        (await world.ReadAsync(row, 0, 10)).NextOffset.ShouldBe(3);
    }

    [Fact]
    public async Task Closing_gives_the_memory_back_and_fails_later_reads()
    {
        using var world = new SegmentWorld();
        SegmentRow row = (await world.PutAsync(SegmentWorld.Build(1, world.Slice(0, 1, null, SegmentWorld.Batch(0, 3, 1000)))))[0];
        await world.ReadAsync(row, 0, 10);
        world.Cache.Bytes.ShouldBeGreaterThan(0);
        world.Cache.Dispose();
        world.Cache.Bytes.ShouldBe(0);
        (await Should.ThrowAsync<BrokerException>(world.ReadAsync(row, 0, 10))).Code.ShouldBe(BrokerErrorCode.ShuttingDown);
    }

    [Fact]
    public async Task Closing_tells_running_and_waiting_reads_to_retry()
    {
        using var world = new SegmentWorld(new SegmentCacheOptions { LoadsInFlightMax = 1 });
        SegmentRow first = (await world.PutAsync(SegmentWorld.Build(1, world.Slice(0, 1, null, SegmentWorld.Batch(0, 3, 1000)))))[0];
        SegmentRow second = (await world.PutAsync(SegmentWorld.Build(2, world.Slice(1, 1, null, SegmentWorld.Batch(0, 3, 1000)))))[0];
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        world.Memory.BeforeRead = (_, _) => gate.Task;
        Task[] reads = [world.ReadAsync(first, 0, 10), world.ReadAsync(second, 0, 10)];

        world.Cache.Dispose();
        gate.SetResult();

        foreach (Task read in reads)
        {
            (await Should.ThrowAsync<BrokerException>(read)).Code.ShouldBe(BrokerErrorCode.ShuttingDown);
        }
    }

    [Fact]
    public void Options_out_of_range_are_all_told() =>
        new SegmentCacheOptions { BlockBytes = 100, BytesMax = 1, ReadAheadBlocks = -1, LoadsInFlightMax = 0, TableBytesMax = 0 }.Validate().Count.ShouldBe(5);
}
