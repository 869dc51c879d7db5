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

    private static byte[] BatchAt(long offset) => Batch(offset, 1, 0, valueBytes: 1000);

    private static async Task<SegmentRow> PutAsync(SegmentWorld world, int number, int batches) =>
        (await world.PutAsync(Build(number, world.Slice(0, 1, null, [.. Enumerable.Range(0, batches).Select(i => BatchAt(i))]))))[0];
}
