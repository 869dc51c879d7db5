using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Segments;

/// <summary>Readers fill the manifest cache while a slice is replaced.</summary>
public sealed class ManifestCacheTests
{
    private static readonly TopicPartition Partition = new(new TopicId(Guid.NewGuid()), 0);

    [Fact]
    public async Task A_listing_is_cached_unless_its_own_partition_is_forgotten_meanwhile()
    {
        TaskCompletionSource<IReadOnlyList<SegmentRow>> first = new(), second = new();
        TopicPartition other = Partition with { Partition = 1 };
        ManifestCache cache = CacheOver(partition => partition == Partition ? first.Task : second.Task);
        ValueTask<SegmentRow?> forgotten = cache.FindAsync(Partition, 0, default);
        ValueTask<SegmentRow?> kept = cache.FindAsync(other, 0, default);

        cache.Forget(Partition);
        first.SetResult([Slice(Partition, 1)]);
        second.SetResult([Slice(other, 1)]);

        (await forgotten).ShouldNotBeNull();
        (await kept).ShouldNotBeNull();
        cache.FindCached(Partition, 0).ShouldBeNull();
        cache.FindCached(other, 0).ShouldNotBeNull();
    }

    [Fact]
    public async Task No_thread_brings_a_replaced_slice_back()
    {
        long newest = 1;
        ManifestCache cache = CacheOver(async partition =>
        {
            SegmentRow row = Slice(partition, Volatile.Read(ref newest));
            await Task.Yield();
            return [row];
        });

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(async () =>
        {
            for (int round = 0; round < 2000; round++)
            {
                long end = Interlocked.Increment(ref newest);
                cache.Forget(Partition);
                await Task.Yield();
                (await cache.FindAsync(Partition, 0, default))!.EndOffset.ShouldBeGreaterThanOrEqualTo(end);
            }
        })));
    }

    private static ManifestCache CacheOver(Func<TopicPartition, Task<IReadOnlyList<SegmentRow>>> list)
    {
        IManifestStore store = Proxy.Of<IManifestStore>((_, args) => list((TopicPartition)args[0]!));
        return new ManifestCache(store, new ManifestCacheOptions(), TimeProvider.System, _ => null);
    }

    private static SegmentRow Slice(TopicPartition partition, long end) => new(partition, 0, end, 1, Guid.Empty, "key", 100, 0, 100, 0, end, default);
}
