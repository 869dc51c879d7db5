using Microsoft.Win32.SafeHandles;
using StreamHouse.Contracts;
using StreamHouse.Storage.Files;

namespace StreamHouse.Storage.Caching;

/// <summary>The files of a cache. Every method blocks, and may throw <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.</summary>
internal interface IBlockFiles : IDisposable
{
    /// <summary>Takes the folder for this process, and lists its blocks with the times of their last reads.</summary>
    IEnumerable<(BlockId Block, DateTimeOffset ReadAt)> Open();

    /// <summary>Reads a file from its start. Returns the number of bytes, which is 0 if the file is missing. Thread-safe.</summary>
    int Read(BlockId block, Span<byte> file);

    void Write(BlockId block, ReadOnlySpan<byte> file, DateTimeOffset now);

    /// <summary>Stores the time of a read, for the next start. Thread-safe.</summary>
    void Touch(BlockId block, DateTimeOffset now);

    void Delete(BlockId block);
}

/// <summary>Keeps each block in a file. It never syncs, because the checksum reveals a torn file. It leaves foreign files alone.</summary>
internal sealed class BlockFolder(string folder, Platform platform) : IBlockFiles
{
    private static readonly EnumerationOptions Listing = new() { RecurseSubdirectories = true, MaxRecursionDepth = 1 };

    private readonly string _blocks = Path.Combine(folder, "blocks");
    private FolderLock? _lock;

    public IEnumerable<(BlockId Block, DateTimeOffset ReadAt)> Open()
    {
        CreateBlocksFolder();
        _lock ??= FolderLock.TryTake(_blocks, platform) ?? throw new IOException("Another server uses the folder. Give each server its own.");
        foreach (FileInfo file in new DirectoryInfo(_blocks).EnumerateFiles("*", Listing))
        {
            if (BlockId.Parse(file.Name) is { } block && file.Directory?.Name == block.FolderName)
            {
                yield return (block, file.LastWriteTimeUtc);
            }
        }
    }

    public int Read(BlockId block, Span<byte> file)
    {
        try
        {
            using SafeFileHandle handle = File.OpenHandle(PathOf(block), share: FileShare.ReadWrite | FileShare.Delete);
            int length = 0;
            while (length < file.Length && RandomAccess.Read(handle, file[length..], length) is > 0 and int read)
            {
                length += read;
            }
            return length;
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return 0;
        }
    }

    public void Write(BlockId block, ReadOnlySpan<byte> file, DateTimeOffset now)
    {
        // An operator may have emptied the folder.
        CreateBlocksFolder();
        Directory.CreateDirectory(Path.Combine(_blocks, block.FolderName));
        using SafeFileHandle handle = File.OpenHandle(PathOf(block), FileMode.Create, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        RandomAccess.Write(handle, file, 0);
        File.SetLastWriteTimeUtc(handle, now.UtcDateTime);
    }

    public void Touch(BlockId block, DateTimeOffset now) => File.SetLastWriteTimeUtc(PathOf(block), now.UtcDateTime);

    public void Delete(BlockId block)
    {
        try
        {
            File.Delete(PathOf(block));
        }
        catch (DirectoryNotFoundException)
        {
            // The file is gone with its folder.
        }
    }

    public void Dispose() => Interlocked.Exchange(ref _lock, null)?.Dispose();

    private string PathOf(BlockId block) => Path.Combine(_blocks, block.FolderName, block.FileName);

    // The files hold records, so other users must not read them.
    private void CreateBlocksFolder() => _ = OperatingSystem.IsWindows()
        ? Directory.CreateDirectory(_blocks)
        : Directory.CreateDirectory(_blocks, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
}
