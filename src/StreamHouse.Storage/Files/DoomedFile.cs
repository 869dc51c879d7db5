using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace StreamHouse.Storage.Files;

/// <summary>
/// Keeps a large file open while it is deleted, and then frees its space in steps between the node log's syncs. With the mount option <c>discard</c>,
/// freeing it at once would delay those syncs. Only for Linux. Blocking; for one caller.
/// </summary>
internal sealed unsafe partial class DoomedFile(SafeFileHandle file) : IDisposable
{
    private const int StepBytes = 1 << 20;

    // Merges write each byte about three times, so deletions must free that much more than the log takes.
    private const int Lead = 4;

    private const int SetSignal = 10;
    private const int IgnoredSignal = 23;
    private const int SetLease = 1024;
    private const int GetLease = 1025;
    private const int WriteLease = 1;
    private const int EmptyPath = 0x1000;
    private const uint LinksField = 4;

    /// <summary>Returns null if the file cannot be opened. Its deletion then reports any fault.</summary>
    public static DoomedFile? TryOpen(string path)
    {
        try
        {
            return new FileInfo(path) is { Exists: true, Length: > StepBytes }
                ? new(File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete))
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Cuts the deleted file while the log is in use, unless somebody can still see its bytes. <see cref="Dispose"/> frees the rest.</summary>
    /// <returns>The bytes that were freed.</returns>
    public long Shrink(DiskTurns turns, CancellationToken ct)
    {
        long freed = 0;
        try
        {
            long length = RandomAccess.GetLength(file);
            if (HasName() || !TryLease() || !PageCache.TryEvict(file, length))
            {
                return 0;
            }
            for (long logged = turns.LoggedBytes; freed < length && turns.IsPacing && !ct.IsCancellationRequested;)
            {
                turns.WaitForTurn(turns.LoggedBytes + 1);
                if (fcntl(file, GetLease, 0) != WriteLease)
                {
                    break;
                }

                // A cut within a block would read and write that block.
                long now = turns.LoggedBytes;
                long rest = Math.Max(0, length - freed - Math.Max(1, Lead * (now - logged))) / StepBytes * StepBytes;
                RandomAccess.SetLength(file, rest);
                (freed, logged) = (length - rest, now);
            }
        }
        catch (Exception e) when (e is IOException or EntryPointNotFoundException)
        {
            // The steps only spare the log. The file is deleted either way.
        }
        return freed;
    }

    public void Dispose() => file.Dispose();

    [LibraryImport("libc")]
    private static partial int fcntl(SafeFileHandle file, int command, int argument);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(SafeFileHandle file, string path, int flags, uint fields, uint* status);

    // A backup may have made a hard link.
    private bool HasName()
    {
        const int Fields = 0, Links = 4;
        uint* status = stackalloc uint[64];
        return statx(file, "", EmptyPath, LinksField, status) != 0 || (status[Fields] & LinksField) == 0 || status[Links] > 0;
    }

    // Linux grants this lease only on the last descriptor of a file. A late open breaks it, and the usual signal for that would end the process.
    private bool TryLease() => fcntl(file, SetSignal, IgnoredSignal) == 0 && fcntl(file, SetLease, WriteLease) == 0;
}
