extern alias storage;

using System.Text;
using Microsoft.Win32.SafeHandles;
using storage::StreamHouse.Storage.Files.Systems;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Objects;

public sealed class FolderObjectStoreTests : ObjectStoreContract, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-objects-").FullName;
    private readonly FolderObjectStore _store;

    public FolderObjectStoreTests() => _store = Open();

    protected override IObjectStore Store => _store;

    [Fact]
    public async Task A_write_that_was_killed_before_its_rename_is_invisible_and_cleaned_up_at_the_next_start()
    {
        string left = Path.Combine(_folder, ".tmp", $"{Guid.NewGuid():N}");
        File.WriteAllBytes(left, Generate(100));

        (await Store.ListAsync("", null, 10, default)).ShouldBeEmpty();
        using FolderObjectStore next = Open();
        File.Exists(left).ShouldBeFalse();
    }

    [Fact]
    public void A_file_that_another_process_is_writing_survives_a_start()
    {
        string busy = Path.Combine(_folder, ".tmp", $"{Guid.NewGuid():N}");
        using SafeFileHandle writing = File.OpenHandle(busy, FileMode.CreateNew, FileAccess.Write, FileShare.None);
        using FolderObjectStore next = Open();
        File.Exists(busy).ShouldBeTrue();
    }

    [Fact]
    public async Task Nothing_temporary_is_left_by_writes_that_succeed_or_are_refused()
    {
        await PutAsync("a/b", [Generate(3_000_000)]);
        await Should.ThrowAsync<ObjectExistsException>(PutAsync("a/b", [Generate(1)]));
        Directory.GetFiles(Path.Combine(_folder, ".tmp")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Folders_that_become_empty_go_even_while_others_write_into_them()
    {
        await Parallel.ForEachAsync(Enumerable.Range(0, 200), async (i, ct) =>
        {
            await Store.PutAsync($"topic/{i % 3}/{i}", [Generate(10)], ct);
            await Store.DeleteAsync($"topic/{i % 3}/{i}", ct);
        });
        Directory.Exists(Path.Combine(_folder, "topic")).ShouldBeFalse();
    }

    [Fact]
    public async Task A_folder_that_cannot_be_used_is_named()
    {
        string file = Path.Combine(_folder, "file");
        File.WriteAllText(file, "");
        ObjectStoreException e = Should.Throw<ObjectStoreException>(() => new FolderObjectStore(new FolderStoreOptions { Path = file }));
        e.Message.ShouldContain(file);

        Directory.Delete(Path.Combine(_folder, ".tmp"), true);
        await Should.ThrowAsync<ObjectStoreException>(Store.CheckAsync(default));
    }

    [Fact]
    public async Task A_full_disk_is_a_retriable_error_and_leaves_nothing_behind()
    {
        // Filling a small file system needs the right to mount one. /dev/full returns the same error number.
        IOException full = Should.Throw<IOException>(() => File.WriteAllBytes("/dev/full", [1]));
        Should.Throw<ObjectStoreFullException>(() => FolderErrors.Wrap<int>("store", "k", () => throw full)).Message.ShouldContain("no space");
        await Store.CheckAsync(default);
    }

    [Theory]
    [InlineData(0, 1 << 20)]
    [InlineData(4096, 300_001)]
    [InlineData(1, 1 << 20)]
    [InlineData(2 << 20, 1 << 20)]
    [InlineData(4 << 20, 1 << 20)]
    public async Task Aligned_memory_is_filled_from_any_position_up_to_the_end(int position, int bytes)
    {
        byte[] content = Generate(3_000_000);
        Memory<byte> memory = AlignedMemory.Allocate(bytes);
        await PutAsync("a/b", [content]);

        int read = await Store.ReadAsync("a/b", position, memory, default);

        read.ShouldBe(Math.Clamp(content.Length - position, 0, bytes));
        memory.Span[..read].SequenceEqual(content.AsSpan(Math.Min(position, content.Length), read)).ShouldBeTrue();
        await Should.ThrowAsync<ObjectNotFoundException>(Store.ReadAsync("a/c", position, memory, default));
    }

    [Fact]
    [Full]
    public async Task Blocks_of_the_pool_can_be_read_past_the_page_cache()
    {
        const int Bytes = 1 << 20;
        await PutAsync("a", [Generate(Bytes)]);
        string path = Path.Combine(_folder, "a");
        var files = DurableFiles.ForThisSystem();
        using SafeFileHandle? file = files.TryOpenDirect(path, FileAccess.Read);
        Assert.SkipWhen(file is null || files.TryReadDirect(file, AlignedMemory.Allocate(Bytes), 0) == 0, "This file system has no direct reads.");

        Span<byte> block = new BufferPool(0).Rent(Bytes).Span;
        files.TryReadDirect(file, block[..DirectFile.CountReadable(0, block)], 0).ShouldBe(Bytes);
    }

    [Fact]
    public async Task A_repaired_or_deleted_object_is_not_read_from_its_open_file()
    {
        Memory<byte> block = AlignedMemory.Allocate(4096);
        await PutAsync("a", [new byte[8192]]);
        await PutAsync("sound", [Enumerable.Repeat((byte)1, 8192).ToArray()]);
        await Store.ReadAsync("a", 0, block, default);

        File.Move(Path.Combine(_folder, "sound"), Path.Combine(_folder, "a"), overwrite: true);
        Store.ReportDamage("a");
        await Store.ReadAsync("a", 0, block, default);
        block.ToArray().ShouldAllBe(b => b == 1);

        Task reading = Task.WhenAll(Enumerable.Range(0, 50).Select(_ => Store.ReadAsync("a", 0, AlignedMemory.Allocate(4096), default)));
        await Store.DeleteAsync("a", default);
        await Should.ThrowAsync<ObjectNotFoundException>(Store.ReadAsync("a", 0, block, default));
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Theory]
    [InlineData(1, "9 0 3", false)]
    [InlineData(8, "9 0 3", true)]
    [InlineData(8, "9 7000000 3", false)]
    public void A_slow_disk_is_noticed_and_measured_again_after_a_minute(int millisecondsPerMegabyte, string schedule, bool isSlow)
    {
        ManualTimeProvider clock = new();
        DiskSpeed disk = new(clock);
        for (int i = 0; i < 1000; i++)
        {
            disk.Add(1_000_000, TimeSpan.FromMilliseconds(millisecondsPerMegabyte), CoreWait.Parse(Encoding.ASCII.GetBytes(schedule)));
        }

        disk.IsSlow.ShouldBe(isSlow);
        clock.Advance(TimeSpan.FromMinutes(1));
        disk.IsSlow.ShouldBeFalse();
    }

    [Theory]
    [InlineData(65_536)]
    [InlineData(70_001)]
    public async Task Objects_of_any_size_in_pieces_of_any_size_are_stored_as_they_are(int chunkBytes)
    {
        using FolderObjectStore store = new(new FolderStoreOptions { Path = _folder, WriteChunkBytes = chunkBytes });
        foreach (int bytes in new[] { 0, 1, 4095, 4096, 4097, 65_535, 65_536, 65_537, 70_001, 131_072, 200_000 })
        {
            foreach (int pieceBytes in new[] { 4096, 10_007, 300_000 })
            {
                byte[] content = Generate(bytes);
                string key = $"sizes/{bytes}/{pieceBytes}";
                await store.PutAsync(key, [.. content.Chunk(pieceBytes).Select(c => new ReadOnlyMemory<byte>(c))], default);

                byte[] read = new byte[bytes + 1];
                (await store.ReadAsync(key, 0, read, default)).ShouldBe(bytes);
                read.AsSpan(0, bytes).SequenceEqual(content).ShouldBeTrue(key);
            }
        }
    }

    [Fact]
    public void Options_out_of_range_are_all_told()
    {
        new FolderStoreOptions { Path = " ", ReadThreads = 0, WriteThreads = 17, WriteChunkBytes = 1, QueuedCallsMax = 0 }.Validate().Count
            .ShouldBe(5);
        new FolderStoreOptions { Path = "/x" }.Validate().ShouldBeEmpty();
    }

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_folder, true);
    }

    private FolderObjectStore Open() => new(new FolderStoreOptions { Path = _folder });
}
