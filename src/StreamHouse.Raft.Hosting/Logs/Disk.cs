using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>Syncs files and folders, and reports every failure. <see cref="RandomAccess.FlushToDisk"/> ignores some errors on Linux.</summary>
internal static partial class Disk
{
    private const int ReadOnlyAndCloseOnExec = 0x80000;

    public static void Sync(SafeFileHandle file, string path)
    {
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.FlushToDisk(file);
        }
        else if (DataSync(file) != 0)
        {
            throw Failure(path);
        }
    }

    /// <summary>Creates a folder and its missing parents, and makes their names durable.</summary>
    public static void CreateFolder(string path)
    {
        string parent = Path.GetDirectoryName(path) ?? path;
        if (parent != path && !Directory.Exists(parent))
        {
            CreateFolder(parent);
        }
        Directory.CreateDirectory(path);
        SyncFolder(parent);
    }

    /// <summary>Makes the names in a folder durable. This works only on Linux, and does nothing elsewhere.</summary>
    public static void SyncFolder(string path)
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }
        int descriptor = Open(path, ReadOnlyAndCloseOnExec);
        using SafeFileHandle folder = descriptor >= 0 ? new(descriptor, ownsHandle: true) : throw Failure(path);
        if (FileSync(folder) != 0)
        {
            throw Failure(path);
        }
    }

    private static IOException Failure(string path) => new($"The sync of {path} failed: {Marshal.GetLastPInvokeErrorMessage()}.");

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int DataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FileSync(SafeFileHandle file);
}
