using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Storage.Objects;

/// <summary>Writes and deletes for the folder store. Blocking.</summary>
internal sealed class FolderWriter(DurableFiles files, string root, int stepBytes, DiskTurns turns)
{
    /// <summary>In the object folder, so that a rename never crosses file systems. Keys cannot begin with a dot.</summary>
    private const string TemporaryFolder = ".tmp";
    private const int KnownFoldersMax = 65_536;
    private const int FolderRacesMax = 16;
    private const int CheckBytes = 64 * 1024;

    private readonly string _temporary = Path.Join(root, TemporaryFolder);

    // Idle write buffers. Each write takes one.
    private readonly ConcurrentBag<Memory<byte>> _steps = [];

    // Folders known to be durable, including all their parents. A folder created by a killed process may not be durable and is not listed here.
    private readonly ConcurrentDictionary<string, bool> _known = new(StringComparer.Ordinal);

    /// <summary>Creates the folders and removes stale temporary files.</summary>
    public void Prepare()
    {
        PrivateFiles.CreateFolder(root);
        PrivateFiles.TryRestrict(PrivateFiles.CreateFolder(_temporary).FullName);
        files.SyncFolder(root);
        if (Path.GetDirectoryName(root) is { } parent)
        {
            files.SyncFolder(parent);
        }
        foreach (string path in Directory.EnumerateFiles(_temporary).Where(path => Guid.TryParseExact(Path.GetFileName(path), "N", out _)))
        {
            RemoveIfStale(path);
        }
    }

    public void Put(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CachedFiles? cached, CancellationToken ct)
    {
        string target = Path.Join(root, key);
        if (File.Exists(target))
        {
            throw new ObjectExistsException(key);
        }
        string temporary = Path.Join(_temporary, Guid.NewGuid().ToString("N"));
        try
        {
            long total = content.Sum(static piece => (long)piece.Length);
            Write(temporary, content, total, progress, cached is null ? null : () => cached.TryAdd(target, total), ct);
            MoveIntoPlace(key, temporary, target);
        }
        catch
        {
            File.Delete(temporary);
            throw;
        }
        files.SyncFolder(Path.GetDirectoryName(target)!);
    }

    public void Delete(string key)
    {
        string path = Path.Join(root, key);
        try
        {
            File.Delete(path);
        }
        catch (DirectoryNotFoundException)
        {
            return;
        }

        // Remove empty folders, because those of deleted topics would accumulate. A concurrent put creates its folder again.
        for (string folder = Path.GetDirectoryName(path)!; folder.Length > root.Length; folder = Path.GetDirectoryName(folder)!)
        {
            _known.TryRemove(folder, out _);
            if (!files.TryRemoveFolder(folder))
            {
                break;
            }
        }
    }

    /// <summary>Writes, syncs and removes a file. It is not empty, because a full disk still accepts empty files.</summary>
    public void Check()
    {
        string path = Path.Join(_temporary, Guid.NewGuid().ToString("N"));
        using SafeFileHandle file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose);
        RandomAccess.Write(file, new byte[CheckBytes], 0);
        files.SyncData(file, path);
    }

    private void Write(string path, IReadOnlyList<ReadOnlyMemory<byte>> content, long total, IProgress<long>? progress, Func<bool>? cache, CancellationToken ct)
    {
        Memory<byte> step = _steps.TryTake(out Memory<byte> idle) ? idle : MemoryPages.AllocateForDisk(stepBytes);
        try
        {
            using ObjectFile file = new(files, path, total, step)
            {
                Pace = total > stepBytes ? new PacedTransfer(turns) : null,
                TryMakeRoom = cache,
            };
            foreach (ReadOnlyMemory<byte> piece in content)
            {
                file.Append(piece, ct);
                progress?.Report(piece.Length);
            }
            file.Finish();
        }
        finally
        {
            _steps.Add(step);
        }
    }

    private void MoveIntoPlace(string key, string temporary, string target)
    {
        string folder = Path.GetDirectoryName(target)!;
        for (int attempt = 1; ; attempt++)
        {
            switch (TryMakeFolder(folder) ? files.MoveNew(temporary, target) : MoveResult.Missing)
            {
                case MoveResult.Moved:
                    return;
                case MoveResult.Exists:
                    throw new ObjectExistsException(key);
                case MoveResult.Missing when attempt < FolderRacesMax:
                    // A concurrent delete removed the empty folder, or one above it.
                    _known.Clear();
                    break;
                default:
                    throw new DirectoryNotFoundException($"Cannot rename {temporary} to {target}: no such file or folder.");
            }
        }
    }

    private bool TryMakeFolder(string folder)
    {
        if (folder.Length <= root.Length || _known.ContainsKey(folder))
        {
            return true;
        }
        string parent = Path.GetDirectoryName(folder)!;
        if (!TryMakeFolder(parent) || !files.TryCreateFolder(folder) || !files.TrySyncFolder(parent))
        {
            return false;
        }

        // The root of a backup can hold other people's files, so it stays as it is. An earlier release has left the folders in it open.
        if (parent == Path.TrimEndingDirectorySeparator(root))
        {
            PrivateFiles.TryRestrict(folder);
        }
        if (_known.Count >= KnownFoldersMax)
        {
            _known.Clear();
        }
        _known[folder] = true;
        return true;
    }

    private static void RemoveIfStale(string path)
    {
        try
        {
            // Windows cannot delete a locked file by its name.
            File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose).Dispose();
        }
        catch (IOException)
        {
            // Another process is writing the file or has just renamed it.
        }
    }
}
