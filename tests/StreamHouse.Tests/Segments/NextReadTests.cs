using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using static StreamHouse.Tests.Segments.SegmentWorld;

namespace StreamHouse.Tests.Segments;

/// <summary>What one read of a slice leaves to the next.</summary>
public sealed class NextReadTests
{
    private const int BlockBytes = 64 << 10;

    private static readonly SegmentCacheOptions Options = new() { BlockBytes = BlockBytes, BytesMax = 4 * BlockBytes, ReadAheadBlocks = 0 };

    [Fact]
    public async Task A_read_that_resumes_needs_no_index()
    {
        using SegmentWorld world = new(Options);
        SegmentRow row = await PutAsync(world, 1, batches: 1000);
        (_, long next) = await world.ReadAsync(row, 0, 5000);

        (byte[] bytes, _) = await world.ReadAsync(row, next, 1);

        bytes.ShouldBe(BatchAt(next));
        world.Memory.Reads.ShouldBe(1);
    }

    [Fact]
    public async Task A_verified_slice_that_ends_below_its_row_skips_no_offset()
    {
        using SegmentWorld world = new(Options);
        SegmentRow row = await PutAsync(world, 1, batches: 3) with { EndOffset = 9 };
        await world.ReadAsync(row, 0, BlockBytes);

        (await world.ReadAsync(row, 0, BlockBytes)).NextOffset.ShouldBe(3);
    }

    [Theory]
    [InlineData(300, 0)]
    [InlineData(2000, 1)]
    public async Task A_block_that_was_read_ahead_outlasts_a_few_turns_of_the_cache(int otherBatches, int furtherLoads)
    {
        using SegmentWorld world = new(Options);
        SegmentRow ahead = await PutAsync(world, 1, batches: 50);
        world.Reader.TryReadAhead(ahead).ShouldBeTrue();
        await world.ReadAsync(await PutAsync(world, 2, otherBatches), 0, int.MaxValue);
        int before = world.Memory.Reads;

        await world.ReadAsync(ahead, 0, 1);

        (world.Memory.Reads - before).ShouldBe(furtherLoads);
    }

    [Theory]
    [InlineData(true, 1, 2, 16)]
    [InlineData(true, 2, 17, 0)]
    [InlineData(false, 1, 17, 0)]
    public async Task Only_a_lone_reader_of_a_folder_reuses_the_memory_of_sent_blocks(bool isLocal, int passes, int blocksMax, int loadsAgainMax)
    {
        using SegmentWorld world = new(Options with { BytesMax = 32 * BlockBytes });
        world.Memory.IsLocal = isLocal;
        SegmentRow row = await PutAsync(world, 1, batches: 1000);
        for (int i = 0; i < passes; i++)
        {
            await ReadInStepsAsync(world, row);
        }
        int before = world.Memory.Reads;
        world.Cache.Bytes.ShouldBeLessThanOrEqualTo(blocksMax * BlockBytes);

        await ReadInStepsAsync(world, row);

        (world.Memory.Reads - before).ShouldBeLessThanOrEqualTo(loadsAgainMax);
    }

    [Fact]
    public async Task Blocks_whose_reader_has_left_do_not_end_the_reading_ahead_of_a_lone_reader()
    {
        using SegmentWorld world = new(Options with { BytesMax = 8 * BlockBytes });
        world.Memory.IsLocal = true;
        world.Cache.TryReadAhead(await PutAsync(world, 1, batches: 500), long.MaxValue, isScattered: false).ShouldBeFalse();

        await ReadInStepsAsync(world, await PutAsync(world, 2, batches: 2000));

        world.Reader.TryReadAhead(await PutAsync(world, 3, batches: 1)).ShouldBeTrue();
    }

    private static async Task ReadInStepsAsync(SegmentWorld world, SegmentRow row)
    {
        for (long offset = 0; offset < row.EndOffset;)
        {
            (_, offset) = await world.ReadAsync(row, offset, BlockBytes / 2);
        }
    }

    private static byte[] BatchAt(long offset) => Batch(offset, 1, 0, valueBytes: 1000);

    private static async Task<SegmentRow> PutAsync(SegmentWorld world, int number, int batches) =>
        (await world.PutAsync(Build(number, world.Slice(0, 1, null, [.. Enumerable.Range(0, batches).Select(i => BatchAt(i))]))))[0];
}
