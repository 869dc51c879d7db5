using System.Diagnostics;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Objects;

/// <summary>The folder is beside the tests, because a temporary folder in memory never evicts a page.</summary>
public sealed class PacedDeletionTests : IDisposable
{
    private const int MiB = 1 << 20;

    private readonly string _folder = Directory.CreateDirectory(Path.Join(AppContext.BaseDirectory, $"pages-{Guid.NewGuid():N}")).FullName;
    private readonly byte[] _content = new byte[(7 * MiB) + 123];
    private readonly DiskTurns _turns = new(new ManualTimeProvider());

    public PacedDeletionTests()
    {
        new Random(1).NextBytes(_content);
        _turns.NoteSync(1);
    }

    private string FilePath => Path.Join(_folder, "a");

    [Theory]
    [InlineData(0, 8)]
    [InlineData(MiB, 2)]
    public void File_is_freed_in_steps_that_grow_with_the_intake(int bytesPerSync, int steps)
    {
        Write();
        int turns = 0;
        _turns.AreUploadsAwaited = () =>
        {
            turns++;
            _turns.NoteSync(bytesPerSync);
            return false;
        };

        Delete().ShouldBe(_content.Length);

        turns.ShouldBe(steps);
    }

    [Fact]
    public void Steps_end_when_appends_wait()
    {
        Write();
        int turns = 0;
        _turns.AreUploadsAwaited = () => ++turns > 3;

        Delete().ShouldBe((2 * MiB) + 123);
    }

    [Theory]
    [InlineData("-P")]
    [InlineData("-s")]
    public async Task File_with_another_name_keeps_its_bytes(string kind)
    {
        Write();
        string other = Path.Join(_folder, "other");
        File.Move(FilePath, other);
        using Process link = Process.Start("ln", [kind, other, FilePath]);
        await link.WaitForExitAsync(Ct);

        Delete().ShouldBe(0);

        File.Exists(FilePath).ShouldBeFalse();
        (await File.ReadAllBytesAsync(other, Ct)).AsSpan().SequenceEqual(_content).ShouldBeTrue();
    }

    [Fact]
    public void Reader_that_has_opened_the_file_gets_all_of_it()
    {
        Write();
        using SafeFileHandle reader = File.OpenHandle(FilePath, share: FileShare.ReadWrite | FileShare.Delete);

        Delete().ShouldBe(0);

        RandomAccess.GetLength(reader).ShouldBe(_content.Length);
    }

    // An open that has found the name before the deletion can end after it. The path in /proc does the same, but is easier to time.
    [Fact]
    [Full]
    public void Late_open_ends_the_steps_but_not_the_process()
    {
        Write();
        SafeFileHandle handle = File.OpenHandle(FilePath, access: FileAccess.ReadWrite);
        using DoomedFile file = new(handle);
        File.Delete(FilePath);
        _turns.AreUploadsAwaited = () =>
        {
            string[] arguments = [$"if=/proc/{Environment.ProcessId}/fd/{handle.DangerousGetHandle()}", "iflag=nonblock", "count=0"];
            using Process late = Process.Start(new ProcessStartInfo("dd", arguments) { RedirectStandardError = true })!;
            return !late.WaitForExit(Eventually.Limit);
        };

        file.Shrink(_turns, Ct).ShouldBe(0);
    }

    [Fact]
    public void Pages_that_still_wait_for_a_client_keep_their_bytes()
    {
        Write();
        PinnedRange range = PageCache.TryCreate(_folder)!.TryPin(FilePath, 0, MiB).ShouldNotBeNull();
        using FileStream waiting = new($"/proc/self/fd/{range.FindPipe(0).Pipe.DangerousGetHandle()}", FileMode.Open, FileAccess.ReadWrite);
        range.Dispose();

        Delete().ShouldBe(0);

        byte[] received = new byte[MiB];
        waiting.ReadExactly(received);
        received.AsSpan().SequenceEqual(_content.AsSpan(0, MiB)).ShouldBeTrue();
    }

    [Fact]
    public async Task Store_deletes_in_turns_and_serves_other_calls_meanwhile()
    {
        Write();
        using FolderObjectStore store = new(new FolderStoreOptions { Path = _folder });
        TaskCompletionSource isCutting = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using ManualResetEventSlim mayGoOn = new();
        store.Turns.AreUploadsAwaited = () => !File.Exists(FilePath) && isCutting.TrySetResult() && !mayGoOn.Wait(Eventually.Limit);
        using Timer log = new(_ => store.Turns.NoteSync(1), null, 1, 1);
        store.Turns.NoteSync(1);

        Task deletion = store.DeleteAsync("a", Ct);

        await isCutting.Task.WaitAsync(Eventually.Limit, Ct);
        await store.CheckAsync(Ct);
        (await store.ListAsync("", null, 10, Ct)).ShouldBeEmpty();
        deletion.IsCompleted.ShouldBeFalse();
        mayGoOn.Set();
        await deletion;
    }

    [Fact]
    public async Task Listing_keeps_all_other_objects_while_folders_are_deleted()
    {
        using FolderObjectStore store = new(new FolderStoreOptions { Path = _folder });
        string[] keys = [.. Enumerable.Range(0, 900).Select(i => $"d/{i / 30}/{i / 2}/{i}")];
        foreach (string key in keys.Append("z/kept"))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Join(_folder, key))!);
            await File.WriteAllBytesAsync(Path.Join(_folder, key), [1], Ct);
        }

        Task deletions = Task.Run(async () => await Task.WhenAll(keys.Chunk(30).Select(DeleteAsync)), Ct);

        while (!deletions.IsCompleted)
        {
            (await store.ListAsync("", null, 1000, Ct))[^1].Key.ShouldBe("z/kept");
        }
        await deletions;

        async Task DeleteAsync(string[] group)
        {
            foreach (string key in group)
            {
                await store.DeleteAsync(key, Ct);
            }
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private void Write()
    {
        Assert.SkipWhen(PageCache.TryCreate(_folder) is null || new DriveInfo(_folder).DriveType == DriveType.Ram, "This folder cannot evict pages.");
        using FileStream file = File.Create(FilePath);
        file.Write(_content);
        file.Flush(flushToDisk: true);
    }

    private long Delete()
    {
        using DoomedFile? file = DoomedFile.TryOpen(FilePath);
        File.Delete(FilePath);
        return file?.Shrink(_turns, Ct) ?? 0;
    }
}
