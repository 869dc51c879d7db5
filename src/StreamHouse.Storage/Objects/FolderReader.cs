using Microsoft.Win32.SafeHandles;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Storage.Objects;

/// <summary>
/// Reads for the folder store. It bypasses the page cache, because filling cache pages costs more than reading a fast disk again. While the disk is
/// slow, it uses the page cache (ADR 11). Blocking; safe for concurrent use.
/// </summary>
internal sealed class FolderReader(DurableFiles files, string root, TimeProvider clock)
{
    private readonly DiskSpeed _disk = new(clock);

    /// <summary>See <see cref="IObjectStore.ReadAsync"/>.</summary>
    public int Read(string key, long position, Span<byte> destination)
    {
        string path = Path.Join(root, key);
        long began = clock.GetTimestamp();
        int done = _disk.IsSlow ? 0 : DirectFile.TryRead(files, path, position, destination);
        if (done > 0)
        {
            _disk.Add(done, clock.GetElapsedTime(began));
        }
        try
        {
            return done > 0 && done == destination.Length ? done : ReadRest(path, position, destination, done);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ObjectNotFoundException(key, e);
        }
    }

    private static int ReadRest(string path, long position, Span<byte> destination, int done)
    {
        using SafeFileHandle file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        while (done < destination.Length && RandomAccess.Read(file, destination[done..], position + done) is > 0 and var read)
        {
            done += read;
        }
        return done;
    }
}
