using Microsoft.Win32.SafeHandles;
using StreamHouse.Contracts;
using StreamHouse.Storage.Files;

namespace StreamHouse.Storage.Caching;

/// <summary>The files of a cache. Methods block, and may throw <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.</summary>
internal interface IBlockFiles : IDisposable
{
    /// <summary>Takes the folder for this process, and lists its blocks with the times of their last reads.</summary>
    IEnumerable<(BlockId Block, DateTimeOffset ReadAt)> Open();

    /// <summary>Reads a file. Returns false if it is too short. Thread-safe.</summary>
    bool TryRead(BlockId block, Span<byte> header, Span<byte> content);

    void Write(BlockId block, ReadOnlySpan<byte> header, ReadOnlySpan<byte> content, DateTimeOffset now);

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

    public bool TryRead(BlockId block, Span<byte> header, Span<byte> content)
    {
        using FileStream file = new(PathOf(block), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        return file.ReadAtLeast(header, header.Length, throwOnEndOfStream: false) == header.Length
            && file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false) == content.Length;
    }

    public void Write(BlockId block, ReadOnlySpan<byte> header, ReadOnlySpan<byte> content, DateTimeOffset now)
    {
        // An operator may have emptied the folder.
        CreateBlocksFolder();
        Directory.CreateDirectory(Path.Combine(_blocks, block.FolderName));
        using SafeFileHandle handle = File.OpenHandle(PathOf(block), FileMode.Create, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        RandomAccess.Write(handle, header, 0);
        RandomAccess.Write(handle, content, header.Length);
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
    private void CreateBlocksFolder() => PrivateFiles.CreateFolder(_blocks);
}
