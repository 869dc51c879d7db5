using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace StreamHouse.Storage.Files.Systems;

/// <summary>The calls that Linux and macOS share. The virtual numbers are those of Linux.</summary>
/// <remarks>
/// <see cref="RandomAccess.FlushToDisk"/> hides failed syncs on Unix. <see cref="File.Move(string, string)"/> can overwrite a file that appears
/// during the call. <see cref="Directory.CreateDirectory(string)"/> also creates missing parents, which then would not be synced.
/// </remarks>
internal partial class PosixFiles : DurableFiles
{
    protected const int Interrupted = 4;
    protected const int InvalidArgument = 22;

    private const int NoEntry = 2;
    private const int Exists = 17;
    private const uint OwnerMayAccess = 0x1C0; // 0700

    protected override int NoSpace => 28;

    protected override int Locked => 11;

    protected virtual int QuotaExceeded => 122;

    protected virtual int CloseOnExec => 0x80000;

    public override bool IsFull(IOException error) => error.HResult == NoSpace || error.HResult == QuotaExceeded;

    public override void Sync(SafeFileHandle file, string path)
    {
        int error;
        do
        {
            error = ErrorOf(fsync(file));
        }
        while (error == Interrupted);
        if (error != 0)
        {
            throw SyncFailure(path, error);
        }
    }

    public override bool TrySyncFolder(string path)
    {
        int descriptor;
        int error;
        do
        {
            descriptor = open(path, CloseOnExec);
            error = ErrorOf(descriptor);
        }
        while (error == Interrupted);
        if (error != 0)
        {
            return error == NoEntry ? false : throw Failure($"Cannot open {path}", error);
        }
        using SafeFileHandle folder = new(descriptor, ownsHandle: true);
        Sync(folder, path);
        return true;
    }

    public override bool TryCreateFolder(string path) => ErrorOf(mkdir(path, OwnerMayAccess)) switch
    {
        0 or Exists => true,
        NoEntry => false,
        int error => throw Failure($"Cannot create {path}", error),
    };

    public override bool TryRemoveFolder(string path) => rmdir(path) == 0;

    // A link never overwrites, and is atomic for readers too.
    public override MoveResult MoveNew(string from, string to) => ResultOfMove(ErrorOf(link(from, to) == 0 ? unlink(from) : -1), to);

    /// <summary>Returns the error of the call that has just returned this result, or 0.</summary>
    protected static int ErrorOf(int result) => result < 0 ? Marshal.GetLastPInvokeError() : 0;

    protected static MoveResult ResultOfMove(int error, string to) => error switch
    {
        0 => MoveResult.Moved,
        Exists => MoveResult.Exists,
        NoEntry => MoveResult.Missing,
        _ => throw Failure($"Cannot rename a file to {to}", error),
    };

    // Apple's processors pass optional arguments differently, so this declaration has none.
    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int link(string from, string to);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int unlink(string path);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int mkdir(string path, uint mode);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rmdir(string path);
}
