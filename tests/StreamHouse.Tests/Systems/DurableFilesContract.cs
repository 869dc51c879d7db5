extern alias storage;

using Microsoft.Win32.SafeHandles;
using storage::StreamHouse.Storage.Files.Systems;
using StreamHouse.Contracts;
using StreamHouse.Storage.Files;

namespace StreamHouse.Tests.Systems;

public sealed class NativeFilesTests() : DurableFilesContract(Platform.Native);

public sealed class PortableFilesTests() : DurableFilesContract(Platform.Portable);

/// <summary>What the node log, the folder store and the data folder expect of every system's files and locks.</summary>
public abstract class DurableFilesContract(Platform platform) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-files-").FullName;
    private readonly DurableFiles _files = platform.Files();

    [Fact]
    public void Only_the_native_platform_uses_the_calls_of_Linux() =>
        (_files is LinuxFiles).ShouldBe(platform == Platform.Native && OperatingSystem.IsLinux());

    [Fact]
    public void A_reserved_file_replaces_an_old_one_with_zeros()
    {
        File.WriteAllText(PathOf("a"), "old");

        using SafeFileHandle file = _files.CreateReserved(PathOf("a"), 10_000);

        Read("a").ShouldBe(new byte[10_000]);
    }

    [Fact]
    public void An_open_file_can_be_read_renamed_and_deleted()
    {
        using SafeFileHandle file = _files.CreateReserved(PathOf("a"), 4);
        File.Move(PathOf("a"), PathOf("b"), overwrite: true);

        _files.Write(file, [1, 2], 1, "b");
        _files.WriteBack(file, 1, 2, "b");
        _files.SyncData(file, "b");
        _files.Sync(file, "b");

        Read("b").ShouldBe([0, 1, 2, 0]);
        File.Delete(PathOf("b"));
        Directory.GetFiles(_folder).ShouldBeEmpty();
    }

    [Fact]
    public void A_file_that_is_being_created_is_locked_and_never_replaces_another()
    {
        using (_files.CreateLocked(PathOf("a"), 100))
        {
            Should.Throw<IOException>(() => File.OpenHandle(PathOf("a"), FileMode.Open, FileAccess.Write, FileShare.None));
        }

        _files.IsFull(Should.Throw<IOException>(() => _files.CreateLocked(PathOf("a"), 100))).ShouldBeFalse();
    }

    [Fact]
    public void Of_many_moves_to_one_name_exactly_one_succeeds()
    {
        const int Threads = 4;
        const int Rounds = 50;
        var results = new MoveResult[Rounds, Threads];
        using Barrier together = new(Threads);
        Thread[] threads = [.. Enumerable.Range(0, Threads).Select(number => new Thread(() =>
        {
            for (int round = 0; round < Rounds; round++)
            {
                File.WriteAllBytes(PathOf($"{round}-{number}"), [(byte)number]);
                together.SignalAndWait();
                results[round, number] = _files.MoveNew(PathOf($"{round}-{number}"), PathOf($"{round}"));
            }
        }))];
        Array.ForEach(threads, thread => thread.Start());
        Array.ForEach(threads, thread => thread.Join());

        for (int round = 0; round < Rounds; round++)
        {
            int winner = Read($"{round}")[0];
            for (int number = 0; number < Threads; number++)
            {
                results[round, number].ShouldBe(number == winner ? MoveResult.Moved : MoveResult.Exists);
                File.Exists(PathOf($"{round}-{number}")).ShouldBe(number != winner);
            }
        }
    }

    [Fact]
    public void A_missing_folder_is_reported_and_not_created()
    {
        File.WriteAllText(PathOf("a"), "");

        _files.MoveNew(PathOf("a"), PathOf("missing/a")).ShouldBe(MoveResult.Missing);
        _files.TryCreateFolder(PathOf("missing/inner")).ShouldBeFalse();
        _files.TrySyncFolder(PathOf("missing")).ShouldBeFalse();
        Should.Throw<IOException>(() => _files.SyncFolder(PathOf("missing")));
        Directory.GetDirectories(_folder).ShouldBeEmpty();
    }

    [Fact]
    public void Only_empty_folders_are_removed()
    {
        _files.TryCreateFolder(PathOf("a")).ShouldBeTrue();
        _files.TryCreateFolder(PathOf("a")).ShouldBeTrue();
        _files.TryCreateFolder(PathOf("a/b")).ShouldBeTrue();
        _files.TrySyncFolder(PathOf("a")).ShouldBeTrue();

        _files.TryRemoveFolder(PathOf("a")).ShouldBeFalse();
        _files.TryRemoveFolder(PathOf("a/b")).ShouldBeTrue();
        _files.TryRemoveFolder(PathOf("a")).ShouldBeTrue();
    }

    [Fact]
    public void A_file_that_cannot_be_opened_is_named()
    {
        Should.Throw<IOException>(() => _files.Open(PathOf("missing"), FileMode.Open, FileAccess.Read)).Message.ShouldContain(PathOf("missing"));
        Should.Throw<IOException>(() => _files.Open(_folder, FileMode.Open, FileAccess.ReadWrite)).Message.ShouldContain(_folder);
    }

    [Fact]
    public void A_full_disk_and_a_failed_sync_are_reported()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux has a device that is always full and cannot be synced.");
        using SafeFileHandle full = _files.Open("/dev/full", FileMode.Open, FileAccess.ReadWrite);

        _files.IsFull(Should.Throw<IOException>(() => _files.Write(full, [1], 0, "full"))).ShouldBeTrue();
        Should.Throw<IOException>(() => _files.Sync(full, "full")).Message.ShouldContain("may not be on disk");
        _files.IsFull(Should.Throw<IOException>(() => _files.SyncData(full, "full"))).ShouldBeFalse();
    }

    [Theory]
    [InlineData(Platform.Native)]
    [InlineData(Platform.Portable)]
    public void A_locked_folder_keeps_out_servers_of_either_platform(Platform other)
    {
        using (FolderLock held = FolderLock.TryTake(_folder, platform).ShouldNotBeNull())
        {
            held.WriteProcessId();
            FolderLock.TryTake(_folder, other).ShouldBeNull();
            FolderLock.ReadProcessId(_folder, other).ShouldBe(other.Files() is LinuxFiles ? Environment.ProcessId : null);

            // The failed attempts have not freed the lock.
            FolderLock.TryTake(_folder, other).ShouldBeNull();
        }

        using FolderLock next = FolderLock.TryTake(_folder, other).ShouldNotBeNull();
    }

    public void Dispose()
    {
        Directory.Delete(_folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    private string PathOf(string name) => Path.Join(_folder, name);

    private byte[] Read(string name)
    {
        using SafeFileHandle file = _files.Open(PathOf(name), FileMode.Open, FileAccess.Read);
        byte[] content = new byte[RandomAccess.GetLength(file)];
        RandomAccess.Read(file, content, 0).ShouldBe(content.Length);
        return content;
    }
}
