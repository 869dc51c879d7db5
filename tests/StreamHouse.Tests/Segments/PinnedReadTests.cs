using System.Buffers.Binary;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Segments;

/// <summary>One slice of twelve batches, with two records each.</summary>
public sealed class PinnedReadTests : IDisposable
{
    private readonly byte[][] _batches = [.. Enumerable.Range(0, 12).Select(i => SegmentWorld.Batch(2 * i, 2, 0, valueBytes: 50_000))];
    private readonly PinnedObjects _files = new();
    private readonly HookedObjectStore _memory = new() { IsLocal = true };
    private readonly ManualTimeProvider _clock = new();
    private readonly BrokerMetrics _metrics = new();
    private readonly SegmentWorld _world;
    private readonly PinnedReader _pinned;
    private readonly SegmentReader _reader;
    private SegmentRow _row = null!;

    public PinnedReadTests()
    {
        _memory.Pinned = _files;
        _world = new(store: _memory);
        _pinned = new(_world.Store, _world.Pool, _metrics, _clock);
        _reader = new(_world.Cache, _world.Pool, new SegmentCacheOptions(), 1 << 20) { Pinned = _pinned };
    }

    private int BatchBytes => _batches[0].Length;

    [Theory]
    [InlineData(1, 0)]
    [InlineData(1, 30)]
    [InlineData(3, -1)]
    [InlineData(5, 61)]
    [InlineData(20, 0)]
    public async Task Reader_gets_every_batch_without_a_block_and_each_is_pinned_once(int batches, int moreBytes)
    {
        await PutAsync();
        List<byte> all = [];
        int reads = 0;

        for (long offset = 0; offset < _row.EndOffset; reads++)
        {
            using FetchResult result = await ReadAsync(offset, (batches * BatchBytes) + moreBytes);
            result.Partitions[0].Bytes.ShouldBeLessThanOrEqualTo((batches * BatchBytes) + moreBytes);
            all.AddRange(BytesOf(result));
            offset = 2 * (all.Count / BatchBytes);
        }

        all.ToArray().AsSpan().SequenceEqual([.. _batches.SelectMany(batch => batch)]).ShouldBeTrue();
        (_memory.Reads, _files.Pins, _files.Open).ShouldBe((0, reads, 0));
    }

    [Fact]
    public async Task Prepared_batches_obey_the_limits_of_the_read_that_takes_them()
    {
        await PutAsync();
        (await ReadAsync(0, 3 * BatchBytes)).Dispose();

        using (FetchResult smaller = await ReadAsync(6, BatchBytes))
        {
            BytesOf(smaller).ShouldBe(_batches[3]);
        }
        (await ReadAsync(0, 3 * BatchBytes)).Dispose();
        using FetchResult earlier = await ReadAsync(6, 3 * BatchBytes, end: 8);

        BytesOf(earlier).ShouldBe(_batches[3]);
        earlier.Partitions[0].Pinned.ShouldHaveSingleItem();
    }

    [Theory]
    [InlineData(false, 10, 0)]
    [InlineData(false, 1000, 0)]
    [InlineData(true, 10, 1)]
    public async Task Batch_above_the_limit_is_sent_only_as_the_first_of_a_response(bool isFirst, int bytesMax, int batches)
    {
        await PutAsync();

        using FetchResult result = await ReadAsync(0, bytesMax, isFirst: isFirst);

        (result.Partitions[0].Bytes, _memory.Reads > 0).ShouldBe((batches * BatchBytes, isFirst));
    }

    [Theory]
    [InlineData(RecordBatchLayout.Records + 60_000)]
    [InlineData(7)]
    [InlineData(8)]
    [InlineData(12)]
    [InlineData(16)]
    public async Task Damage_is_never_pinned_and_is_reported_after_the_batches_before_it(int position)
    {
        await PutAsync();
        _memory[_row.Key][_row.Position + (2 * BatchBytes) + position] ^= 0x40;

        using FetchResult result = await ReadAsync(0, 1 << 20);

        BytesOf(result).ShouldBe([.. _batches[0], .. _batches[1]]);
        (await Should.ThrowAsync<BrokerException>(ReadAsync(4, 1 << 20))).Code.ShouldBe(BrokerErrorCode.DataDamaged);
        _files.Open.ShouldBe(0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task File_that_changes_after_the_preparation_is_not_sent(bool isCut)
    {
        await PutAsync();
        (await ReadAsync(0, BatchBytes)).Dispose();
        _files.Open.ShouldBe(1);

        await using (FileStream file = File.OpenWrite(_files.PathOf(_row.Key, [])))
        {
            file.Position = _row.Position + BatchBytes + 100;
            file.WriteByte(0);
            file.SetLength(isCut ? file.Position : file.Length);
        }
        using FetchResult result = await ReadAsync(2, BatchBytes);

        BytesOf(result).ShouldBe(_batches[1]);
        result.Partitions[0].Pinned.ShouldBeEmpty();
    }

    [Fact]
    public async Task Reader_that_begins_within_a_slice_needs_blocks_only_once()
    {
        await PutAsync();

        (await ReadAsync(5, BatchBytes)).Dispose();
        using FetchResult second = await ReadAsync(6, BatchBytes);

        BytesOf(second).ShouldBe(_batches[3]);
        second.Partitions[0].Pinned.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Blocks_are_read_ahead_where_the_page_cache_ends()
    {
        await PutAsync();
        _files.IsCached = position => position == _row.Position;

        (await ReadAsync(0, 11 * BatchBytes)).Dispose();

        _memory.Reads.ShouldBe(1);
        using FetchResult rest = await ReadAsync(22, 1 << 20);
        BytesOf(rest).ShouldBe(_batches[11]);
        _memory.Reads.ShouldBe(1);
    }

    [Fact]
    public async Task Transactional_batches_are_in_blocks_because_the_front_end_reads_their_headers()
    {
        Span<byte> batch = _batches[1];
        batch[RecordBatchLayout.Attributes + 1] |= 0x10;
        BinaryPrimitives.WriteUInt32BigEndian(batch[(RecordBatchLayout.Attributes - 4)..], Crc32C.Compute(batch[RecordBatchLayout.Attributes..]));
        await PutAsync();

        using FetchResult result = await ReadAsync(0, 3 * BatchBytes);

        (result.Partitions[0].Bytes, result.Partitions[0].PinnedBytes).ShouldBe((3 * BatchBytes, 0));
    }

    [Fact]
    public async Task Reader_that_has_overtaken_its_preparation_leaves_nothing_pinned()
    {
        await PutAsync();
        FetchResult first = await ReadAsync(0, 6 * BatchBytes);
        FetchResult second = await ReadAsync(12, 6 * BatchBytes);

        first.Dispose();
        second.Dispose();

        (_files.Pins, _files.Open).ShouldBe((2, 0));
    }

    [Fact]
    public async Task Batches_whose_reader_has_left_are_dropped_after_a_while_or_at_the_stop()
    {
        await PutAsync();
        (await ReadAsync(0, BatchBytes)).Dispose();
        _pinned.DropIdle();
        _files.Open.ShouldBe(1);

        _clock.Advance(TimeSpan.FromSeconds(2));
        _pinned.DropIdle();
        _files.Open.ShouldBe(0);

        (await ReadAsync(0, BatchBytes)).Dispose();
        FetchResult late = await ReadAsync(0, 2 * BatchBytes);
        _pinned.Dispose();
        late.Dispose();
        _files.Open.ShouldBe(0);
    }

    public void Dispose()
    {
        _pinned.Dispose();
        _world.Dispose();
        _metrics.Dispose();
        _files.Dispose();
    }

    private static byte[] BytesOf(FetchResult result)
    {
        if (result.Partitions[0].Pinned is not [PinnedPiece piece])
        {
            return [.. result.Partitions[0].Slices.SelectMany(slice => slice.Span.ToArray())];
        }
        byte[] bytes = new byte[piece.Bytes];
        piece.Range.TryRead(0, bytes).ShouldBeTrue();
        return bytes;
    }

    private async Task PutAsync() => _row = (await _world.PutAsync(SegmentWorld.Build(1, _world.Slice(0, 1, null, _batches))))[0];

    private async Task<FetchResult> ReadAsync(long offset, int bytesMax, bool isFirst = true, long end = long.MaxValue)
    {
        PartitionFetch fetch = new() { Partition = _row.Partition, TakesPinned = true };
        await _reader.ReadAsync(_row, offset, bytesMax, isFirst, fetch, Ct, end);
        return new FetchResult([fetch]);
    }
}
