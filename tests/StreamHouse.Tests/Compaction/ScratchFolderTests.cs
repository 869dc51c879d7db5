using StreamHouse.Broker.Compaction.Spilling;
using StreamHouse.Storage.Scratch;

namespace StreamHouse.Tests.Compaction;

public sealed class ScratchFolderTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_file_has_no_name_that_could_outlive_the_process()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "scratch"), "");
        byte[] read = new byte[3];

        await using IScratchFile file = await ScratchFolder.Own(_folder.Path, keptFreeBytes: 0).CreateAsync(default);
        await file.WriteAsync(5000, "far"u8.ToArray(), default);
        await file.WriteAsync(0, "near"u8.ToArray(), default);
        await file.ReadAsync(5000, read, default);

        read.ShouldBe("far"u8.ToArray());
        Directory.GetFileSystemEntries(_folder.Path).ShouldBeEmpty();
        file.BytesMax.ShouldBeInRange(1, new DriveInfo(_folder.Path).TotalSize / 4);
        await Should.ThrowAsync<IOException>(() => file.ReadAsync(5001, read, default));
    }

    [Fact]
    public async Task A_file_leaves_the_reserve_of_the_disk_alone()
    {
        await using IScratchFile file = await ScratchFolder.Own(_folder.Path, new DriveInfo(_folder.Path).TotalSize).CreateAsync(default);

        file.BytesMax.ShouldBe(0);
        await Should.ThrowAsync<IOException>(() => file.WriteAsync(0, new byte[1], default));
    }

    [Fact]
    public async Task A_missing_temporary_folder_is_reported_with_its_variable()
    {
        ScratchFolder missing = ScratchFolder.Shared(Path.Combine(_folder.Path, "missing"), keptFreeBytes: 0);

        (await Should.ThrowAsync<IOException>(() => missing.CreateAsync(default))).Message.ShouldContain("TMPDIR");
    }

    [Fact]
    public async Task A_temporary_folder_in_memory_is_refused()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Directory.Exists("/dev/shm"), "This system has no folder in memory.");

        (await Should.ThrowAsync<IOException>(() => ScratchFolder.Shared("/dev/shm", 0).CreateAsync(default))).Message.ShouldContain("memory");
    }
}
