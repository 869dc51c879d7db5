using StreamHouse.Broker.Compaction.Spilling;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Storage.Scratch;

/// <summary>
/// Creates scratch files, one at a time. A file loses its name before it gets any content. So the operating system frees it when it is closed, also
/// after a crash or a loss of power.
/// </summary>
internal sealed class ScratchFolder : IScratchSpace
{
    // A store that loses half of its room within 30 s counts as nearly full. The copies of a pass need room too.
    private const int RoomShares = 4;

    private readonly string _folder;
    private readonly bool _isOwn;
    private readonly long _keptFreeBytes;

    private ScratchFolder(string folder, bool isOwn, long keptFreeBytes) => (_folder, _isOwn, _keptFreeBytes) = (folder, isOwn, keptFreeBytes);

    /// <summary>Uses a folder that this process has locked. A file gets a quarter of the room above <paramref name="keptFreeBytes"/>.</summary>
    public static ScratchFolder Own(string folder, long keptFreeBytes) => new(folder, isOwn: true, keptFreeBytes);

    /// <summary>Does the same in a temporary folder that other processes use too. It refuses a folder that is in memory.</summary>
    public static ScratchFolder Shared(string folder, long keptFreeBytes) => new(folder, isOwn: false, keptFreeBytes);

    public async Task<IScratchFile> CreateAsync(CancellationToken ct)
    {
        FolderThreads thread = new("scratch", threads: 1, queuedCallsMax: 1);
        try
        {
            return await thread.RunAsync(() => Create(thread), ct);
        }
        catch (Exception e)
        {
            thread.Dispose();
            if (e is not (IOException or UnauthorizedAccessException))
            {
                throw;
            }
            throw new IOException($"The folder '{_folder}' cannot be used: {e.Message}{(_isOwn ? "" : " Set TMPDIR to a folder on a disk.")}", e);
        }
    }

    private ScratchFile Create(FolderThreads thread)
    {
        DriveInfo disk = new(_folder);
        long room = Math.Max(0, disk.AvailableFreeSpace - _keptFreeBytes);
        if (!_isOwn && disk.DriveFormat is "tmpfs" or "ramfs")
        {
            throw new IOException("Its files would count as the server's memory.");
        }

        // A crash between the next two steps leaves an empty file. In the own folder, the next call removes it.
        string path = Path.Combine(_folder, _isOwn ? "scratch" : $"streamhouse-{Guid.NewGuid():N}");
        File.Delete(path);
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Share = FileShare.Delete, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }
        FileStream file = new(path, options);
        try
        {
            File.Delete(path);
            return new ScratchFile(file, thread, room / RoomShares, () => disk.AvailableFreeSpace - _keptFreeBytes);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
