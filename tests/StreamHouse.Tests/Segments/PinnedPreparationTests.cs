using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Segments;

/// <summary>What prepared batches do to other reads. One slice of 260 batches, with two records each.</summary>
public sealed class PinnedPreparationTests : IDisposable
{
    private readonly byte[][] _batches = [.. Enumerable.Range(0, 260).Select(i => SegmentWorld.Batch(2 * i, 2, 0, valueBytes: 50_000))];
    private readonly PinnedObjects _files = new();
    private readonly HookedObjectStore _memory = new() { IsLocal = true };
    private readonly BrokerMetrics _metrics = new();
    private readonly SegmentWorld _world;
    private readonly PinnedReader _pinned;
    private readonly SegmentReader _reader;
    private SegmentRow _row = null!;

    public PinnedPreparationTests()
    {
        _memory.Pinned = _files;
        _world = new(store: _memory);
        _pinned = new(_world.Store, _world.Pool, _metrics, new ManualTimeProvider());
        _reader = new(_world.Cache, _world.Pool, new SegmentCacheOptions(), 1 << 20) { Pinned = _pinned };
    }

    private int BatchBytes => _batches[0].Length;

    [Theory]
    [InlineData(false, 17 << 20, 0)]
    [InlineData(true, 15 << 20, 0)]
    [InlineData(true, 17 << 20, 0)]
    [InlineData(true, 1 << 20, 31)]
    [InlineData(true, 1 << 20, 32)]
    public async Task Blocks_of_an_object_that_is_not_cached_are_read_ahead(bool takesPinned, int bytesMax, int preparedForOthers)
    {
        await PutAsync();
        Prepare(preparedForOthers, BatchBytes);
        _files.IsCached = _ => false;
        FetchResult result = await ReadAsync(0, bytesMax, takesPinned);
        int before = _memory.Reads;

        result.Dispose();

        (_memory.Reads - before).ShouldBe(new SegmentCacheOptions().ReadAheadBlocks);
    }

    [Theory]
    [InlineData(1 << 20)]
    [InlineData(512 << 10)]
    public async Task Prepared_batches_leave_pipes_for_responses(int bytesMax)
    {
        await PutAsync();
        Prepare(32, bytesMax);

        using FetchResult result = await ReadAsync(0, bytesMax);

        result.Partitions[0].PinnedBytes.ShouldBePositive();
    }

    [Fact]
    public async Task Preparation_for_a_small_reader_does_not_shorten_the_response_of_a_large_one()
    {
        await PutAsync();
        (await ReadAsync(0, 3 * BatchBytes)).Dispose();

        using FetchResult result = await ReadAsync(6, 40 * BatchBytes);

        (result.Partitions[0].Bytes / BatchBytes).ShouldBe(40);
    }

    public void Dispose()
    {
        _pinned.Dispose();
        _world.Dispose();
        _metrics.Dispose();
        _files.Dispose();
    }

    private void Prepare(int readers, int bytesMax)
    {
        for (int batch = 200; batch < 200 + readers; batch++)
        {
            _pinned.TryPrepare(_row, new SegmentIndexEntry((uint)(2 * batch), (uint)_batches.Take(batch).Sum(b => b.Length), default), bytesMax, 0);
        }
    }

    private async Task PutAsync() => _row = (await _world.PutAsync(SegmentWorld.Build(1, _world.Slice(0, 1, null, _batches))))[0];

    private async Task<FetchResult> ReadAsync(long offset, int bytesMax, bool takesPinned = true)
    {
        PartitionFetch fetch = new() { Partition = _row.Partition, TakesPinned = takesPinned };
        await _reader.ReadAsync(_row, offset, bytesMax, true, fetch, Ct);
        return new FetchResult([fetch]);
    }
}
