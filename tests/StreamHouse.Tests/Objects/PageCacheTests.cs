using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Objects;

/// <summary>The folder is beside the tests, because a temporary folder in memory never evicts a page.</summary>
public sealed class PageCacheTests : IDisposable
{
    private const int MiB = 1 << 20;

    private readonly string _folder = Directory.CreateDirectory(Path.Join(AppContext.BaseDirectory, $"pages-{Guid.NewGuid():N}")).FullName;
    private readonly byte[] _content = new byte[(3 * MiB) + 123];
    private readonly FolderObjectStore _store;

    public PageCacheTests()
    {
        new Random(1).NextBytes(_content);
        _store = new(new FolderStoreOptions { Path = _folder }) { CachesWrites = true };
        _store.TryPin("earlier", 0, 1).ShouldBeNull();
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, MiB)]
    [InlineData(4095, MiB)]
    [InlineData(77, (3 * MiB) + 46)]
    public async Task Pipes_of_a_new_object_yield_its_bytes(int position, int length)
    {
        await PutAsync("a");

        using PinnedRange range = _store.TryPin("a", position, length).ShouldNotBeNull();

        Drain(range, length).AsSpan().SequenceEqual(_content.AsSpan(position, length)).ShouldBeTrue();
    }

    [Fact]
    public async Task Pinned_pages_survive_an_eviction_and_the_others_are_not_loaded_again()
    {
        await PutAsync("a");
        using PinnedRange range = _store.TryPin("a", 0, MiB).ShouldNotBeNull();

        PageCache.Evict(PathOf("a"));

        IsCached("a", 0, MiB).ShouldBeTrue();
        _store.TryPin("a", 0, _content.Length).ShouldBeNull();
        IsCached("a", 3 * MiB, 1).ShouldBeFalse();
    }

    [Theory]
    [InlineData(0, MiB, true)]
    [InlineData(4095, 2, true)]
    [InlineData(77, MiB - 77, true)]
    [InlineData(77, 3 * MiB, false)]
    [InlineData(2 * MiB, 1, false)]
    public async Task Count_and_mapping_agree_on_a_file_with_a_hole_in_the_cache(int position, int length, bool isCached)
    {
        await PutAsync("a");
        using PinnedRange start = _store.TryPin("a", 0, MiB).ShouldNotBeNull();
        using PinnedRange end = _store.TryPin("a", 3 * MiB, 123).ShouldNotBeNull();
        PageCache.Evict(PathOf("a"));
        using SafeFileHandle file = File.OpenHandle(PathOf("a"));
        bool mustCount = Environment.OSVersion.Version >= new Version(6, 5) && new DriveInfo(_folder).DriveFormat is "ext2" or "ext3" or "ext4" or "xfs";

        if (mustCount || !isCached)
        {
            CachedPages.AreAllCounted(file, position, length).ShouldBe(isCached);
        }
        CachedPages.AreAllMapped(file, position, length, cached: true).ShouldBe(isCached);
        CachedPages.AreAll(file, position, length).ShouldBe(isCached);
    }

    [Fact]
    public async Task Pinned_bytes_outlive_their_file()
    {
        await PutAsync("a");
        using PinnedRange range = _store.TryPin("a", 0, MiB).ShouldNotBeNull();
        range.HasChanged.ShouldBeFalse();

        await File.WriteAllBytesAsync(PathOf("a"), [], Ct);
        await _store.DeleteAsync("a", Ct);

        (range.HasChanged, range.TryRead(0, new byte[1])).ShouldBe((true, false));
        Drain(range, MiB).AsSpan().SequenceEqual(_content.AsSpan(0, MiB)).ShouldBeTrue();
    }

    [Fact]
    public async Task Nothing_is_pinned_of_a_missing_object_or_beyond_the_end()
    {
        await PutAsync("a");

        _store.TryPin("b", 0, 1).ShouldBeNull();
        _store.TryPin("a", _content.Length - 1, 2).ShouldBeNull();
        _store.TryPin("a", 1L << 40, 1).ShouldBeNull();
    }

    [Fact]
    public async Task Pins_are_limited_and_their_room_returns_also_between_threads()
    {
        await PutAsync("a");
        int before = CountPins();

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(CountPins, Ct)));

        before.ShouldBeInRange(1, 128);
        await Eventually.TrueAsync(() => CountPins() >= before);
    }

    [Theory]
    [InlineData("cold")]
    [InlineData("awaited")]
    [InlineData("tool")]
    [InlineData("no demand")]
    public async Task Other_writes_pass_the_page_cache_and_are_read_from_the_disk(string kind)
    {
        await PutAsync("usual");
        using FolderObjectStore store = new(new FolderStoreOptions { Path = _folder }) { CachesWrites = kind != "tool" };
        store.Turns.AreUploadsAwaited = () => kind == "awaited";
        if (kind != "no demand")
        {
            store.TryPin("earlier", 0, 1).ShouldBeNull();
        }

        await (kind == "cold" ? store.PutColdAsync("a", [_content], null, Ct) : store.PutAsync("a", [_content], Ct));

        Memory<byte> block = AlignedMemory.Allocate(MiB);
        (await store.ReadAsync("a", MiB, block, Ct)).ShouldBe(MiB);
        block.Span.SequenceEqual(_content.AsSpan(MiB, MiB)).ShouldBeTrue();
        store.TryPin("a", MiB, 1).ShouldBeNull();
    }

    [Fact]
    public async Task Object_that_is_awaited_for_some_steps_is_whole_on_the_disk()
    {
        int steps = 0;
        _store.Turns.AreUploadsAwaited = () => ++steps % 2 == 0;

        await _store.PutAsync("a", [.. _content.Chunk(70_001).Select(piece => (ReadOnlyMemory<byte>)piece)], Ct);

        if (OperatingSystem.IsLinux())
        {
            PageCache.Evict(PathOf("a"));
        }
        (await File.ReadAllBytesAsync(PathOf("a"), Ct)).AsSpan().SequenceEqual(_content).ShouldBeTrue();
    }

    [Theory]
    [InlineData(61, false)]
    [InlineData(61, true)]
    [InlineData(4096, false)]
    [InlineData(4095, false)]
    [InlineData(4095, true)]
    [InlineData(MiB + 1, false)]
    public async Task Pieces_of_any_size_keep_their_order(int pieceBytes, bool isAwaited)
    {
        _store.Turns.AreUploadsAwaited = () => isAwaited;
        ReadOnlyMemory<byte>[] pieces = [.. _content.Chunk(pieceBytes).SelectMany(piece => (ReadOnlyMemory<byte>[])[piece, default])];

        await _store.PutAsync("a", pieces, Ct);

        IsCached("a", 0, _content.Length).ShouldBe(!isAwaited);
        PageCache.Evict(PathOf("a"));
        (await File.ReadAllBytesAsync(PathOf("a"), Ct)).AsSpan().SequenceEqual(_content).ShouldBeTrue();
    }

    [Fact]
    public async Task Portable_platform_pins_nothing()
    {
        await PutAsync("a");
        using FolderObjectStore portable = new(new FolderStoreOptions { Path = _folder }, Platform.Portable) { CachesWrites = true };

        portable.TryPin("a", 0, 1).ShouldBeNull();
    }

    [Fact]
    public async Task New_files_take_the_pages_of_the_oldest()
    {
        CachedFiles cached = new(2L * _content.Length, new ManualTimeProvider());
        cached.NoteDemand();
        foreach (string key in (string[])["a", "b", "c"])
        {
            cached.TryAdd(PathOf(key), _content.Length).ShouldBeTrue();
            await PutAsync(key);
        }

        cached.TryAdd(PathOf("huge"), (2L * _content.Length) + 1).ShouldBeFalse();

        (IsCached("a", 0, 1), IsCached("b", 0, _content.Length), IsCached("c", 0, _content.Length)).ShouldBe((false, true, true));
    }

    [Fact]
    public void Caching_ends_ten_minutes_after_the_last_demand()
    {
        ManualTimeProvider clock = new();
        CachedFiles cached = new(MiB, clock);
        cached.NoteDemand();

        clock.Advance(TimeSpan.FromMinutes(10));
        cached.TryAdd(PathOf("a"), 1).ShouldBeTrue();

        clock.Advance(TimeSpan.FromSeconds(1));
        cached.TryAdd(PathOf("b"), 1).ShouldBeFalse();
    }

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static byte[] Drain(PinnedRange range, int length)
    {
        byte[] all = new byte[length];
        for (int done = 0; done < length;)
        {
            (SafeHandle pipe, int bytes) = range.FindPipe(done);
            using FileStream stream = new(new SafeFileHandle(pipe.DangerousGetHandle(), ownsHandle: false), FileAccess.Read, bufferSize: 0);
            stream.ReadExactly(all, done, bytes);
            done += bytes;
        }
        return all;
    }

    private int CountPins()
    {
        List<PinnedRange> ranges = [];
        while (ranges.Count < 1000 && _store.TryPin("a", 0, 1) is { } range)
        {
            ranges.Add(range);
        }
        ranges.ForEach(range => range.Dispose());
        return ranges.Count;
    }

    private string PathOf(string key) => Path.Join(_folder, key);

    private bool IsCached(string key, long position, int length) => PinnedObjects.AreCached(PathOf(key), position, length);

    private Task PutAsync(string key)
    {
        Assert.SkipWhen(PageCache.TryCreate(_folder) is null || new DriveInfo(_folder).DriveType == DriveType.Ram, "This folder has no page cache to pin.");
        return _store.PutAsync(key, [_content], Ct);
    }
}
