using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Objects;

/// <summary>Which objects stay in the page cache (ADR 11).</summary>
public sealed class CachedWriteTests : IDisposable
{
    private const int MiB = 1 << 20;

    private readonly string _folder = Directory.CreateDirectory(Path.Join(AppContext.BaseDirectory, $"pages-{Guid.NewGuid():N}")).FullName;

    public CachedWriteTests() =>
        Assert.SkipWhen(PageCache.TryCreate(_folder) is null || new DriveInfo(_folder).DriveType == DriveType.Ram, "This folder has no page cache to pin.");

    [Theory]
    [InlineData(MiB, false)]
    [InlineData(MiB + 1, true)]
    public async Task New_object_can_be_pinned_if_it_takes_several_writes(int bytes, bool isPinned)
    {
        using FolderObjectStore store = new(new FolderStoreOptions { Path = _folder }) { CachesWrites = true };
        store.TryPin("earlier", 0, 1).ShouldBeNull();

        await store.PutAsync("a", [new byte[bytes]], Ct);

        using PinnedRange? range = store.TryPin("a", 0, 256 << 10);
        (range is not null).ShouldBe(isPinned);
    }

    [Fact]
    public void Objects_that_pass_the_page_cache_evict_no_others()
    {
        DiskTurns turns = new(TimeProvider.System);
        FolderWriter writer = new(Platform.Native.Files(), _folder, MiB, turns);
        CachedFiles cached = new(4 * MiB, TimeProvider.System);
        cached.NoteDemand();
        writer.Prepare();
        writer.Put("a", [new byte[2 * MiB]], null, cached, Ct);
        IsCached("a").ShouldBeTrue();

        turns.AreUploadsAwaited = () => true;
        writer.Put("b", [new byte[2 * MiB]], null, cached, Ct);
        writer.Put("c", [new byte[2 * MiB]], null, cached, Ct);

        (IsCached("a"), IsCached("b"), IsCached("c")).ShouldBe((true, false, false));
    }

    [Fact]
    public async Task Merged_objects_pass_the_page_cache()
    {
        using FolderObjectStore store = new(new FolderStoreOptions { Path = _folder }) { CachesWrites = true };
        store.TryPin("earlier", 0, 1).ShouldBeNull();
        string merged = SegmentKeys.Merged(Guid.NewGuid(), DateTimeOffset.UnixEpoch, Guid.NewGuid());
        string uploaded = SegmentKeys.Mixed(Guid.NewGuid(), DateTimeOffset.UnixEpoch, Guid.NewGuid());

        await store.PutAsync(merged, [new byte[2 * MiB]], Ct);
        await store.PutAsync(uploaded, [new byte[2 * MiB]], Ct);

        (IsCached(merged), IsCached(uploaded)).ShouldBe((false, true));
    }

    [Theory]
    [InlineData(250_000, false)]
    [InlineData(270_000, true)]
    public async Task Upload_stays_cached_only_if_a_slice_can_be_pinned(int largestBytes, bool isCached)
    {
        using FolderObjectStore store = new(new FolderStoreOptions { Path = _folder }) { CachesWrites = true };
        store.TryPin("earlier", 0, 1).ShouldBeNull();
        BufferPool pool = new(16 * MiB);
        SegmentBuilder builder = new(Guid.NewGuid(), Guid.NewGuid(), Guid.NewGuid(), DateTimeOffset.UnixEpoch);
        for (int partition = 0; partition < 20; partition++)
        {
            byte[] batch = EngineRig.Batch([new string('x', partition == 7 ? largestBytes : 100_000)]);
            SharedBuffer buffer = pool.Rent(batch.Length);
            batch.CopyTo(buffer.Span);
            builder.AddSlice(new SliceInput
            {
                Partition = new(new(Guid.NewGuid()), partition), TopicName = "t", Epoch = 0, BaseOffset = 0, EndOffset = 1, LogStartOffset = 0,
                Batches = [new(buffer, 0, batch.Length)],
            });
        }

        await store.PutAsync("a", new TailContent(builder.Build(), []), Ct);

        IsCached("a").ShouldBe(isCached);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private bool IsCached(string key) => PinnedObjects.AreCached(Path.Join(_folder, key), 0, MiB);
}
