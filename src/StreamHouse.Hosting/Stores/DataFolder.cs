using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting.Stores;

/// <summary>
/// The data folder. The process holds an exclusive lock on its <c>.lock</c> file. The kernel releases the lock when the process ends, even after
/// a crash. The file stays and contains the process id of the last holder.
/// </summary>
internal sealed partial class DataFolder : IDisposable
{
    // Linux's values. They are the same on every architecture that .NET supports.
    private const int ReadWriteCreateCloseOnExec = 0x2 | 0x40 | 0x80000;
    private const int OwnerReadsAndWritesOthersRead = 0b110_100_100;
    private const int LockExclusiveNonBlocking = 2 | 4;
    private const int WouldBlock = 11;
    private const int NoSpace = 28;
    private const int NotConnected = 107;
    private const int QuotaExceeded = 122;
    private const int StaleHandle = 116;
    private const int HostDown = 112;

    private readonly SafeFileHandle _lock;

    private DataFolder(string path, SafeFileHandle handle)
    {
        Path = path;
        _lock = handle;
    }

    /// <summary>Absolute path of the folder.</summary>
    public string Path { get; }

    /// <summary>Creates the folder if it is missing, and locks it.</summary>
    /// <exception cref="StartupException">The folder cannot be created or written, or another process has locked it.</exception>
    public static DataFolder Open(string path)
    {
        string full = System.IO.Path.GetFullPath(path);
        SafeFileHandle? handle = null;
        try
        {
            Directory.CreateDirectory(full);
            handle = OpenLockFile(System.IO.Path.Combine(full, ".lock"));
            if (FLock(handle, LockExclusiveNonBlocking) != 0)
            {
                int error = Marshal.GetLastPInvokeError();
                throw error == WouldBlock
                    ? new StartupException(
                        ExitCode.DataFolderInUse,
                        $"The data folder '{full}' is in use by another streamhouse process{DescribeHolder(handle)}. Stop it, or choose another folder with --data-dir.")
                    {
                        Retry = StartRetry.WhileAnotherProcessStops,
                    }
                    : new StartupException(
                        ExitCode.DataFolderUnusable,
                        $"The data folder '{full}' cannot be locked ({Marshal.GetPInvokeErrorMessage(error)}). "
                            + "Choose a folder on a file system that supports flock (--data-dir).");
            }
            RandomAccess.SetLength(handle, 0);
            RandomAccess.Write(handle, Encoding.ASCII.GetBytes(Environment.ProcessId.ToString(CultureInfo.InvariantCulture) + "\n"), 0);
            DataFolder folder = new(full, handle);
            handle = null;
            return folder;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(
                ExitCode.DataFolderUnusable,
                $"The data folder '{full}' cannot be used: {e.Message} Choose a folder that this user can write to (--data-dir).",
                e)
            {
                Retry = e is IOException && CanPass(e.HResult) ? StartRetry.WhileStorageRecovers : StartRetry.Never,
            };
        }
        finally
        {
            handle?.Dispose();
        }
    }

    /// <summary>Absolute path of a file or folder in the data folder.</summary>
    public string PathOf(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Releases the lock.</summary>
    public void Dispose() => _lock.Dispose();

    // Besides a full disk, these are the errors of a network file system that is not connected yet.
    private static bool CanPass(int error) => error is NoSpace or QuotaExceeded or NotConnected or StaleHandle or HostDown;

    // FileStream would take a lock of its own. That lock conflicts with ours, and an environment variable can disable it.
    private static SafeFileHandle OpenLockFile(string path)
    {
        SafeFileHandle handle = Open(path, ReadWriteCreateCloseOnExec, OwnerReadsAndWritesOthersRead);
        if (!handle.IsInvalid)
        {
            return handle;
        }
        int error = Marshal.GetLastPInvokeError();
        handle.Dispose();
        throw new IOException($"{Marshal.GetPInvokeErrorMessage(error)}: '{path}'.", error);
    }

    private static string DescribeHolder(SafeFileHandle handle)
    {
        Span<byte> text = stackalloc byte[16];
        int length = RandomAccess.Read(handle, text, 0);
        return int.TryParse(Encoding.ASCII.GetString(text[..length]), NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture, out int pid)
            ? string.Create(CultureInfo.InvariantCulture, $" (pid {pid})") : "";
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial SafeFileHandle Open(string path, int flags, int mode);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int FLock(SafeFileHandle handle, int operation);
}
