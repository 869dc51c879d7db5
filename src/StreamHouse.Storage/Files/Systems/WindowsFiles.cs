using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace StreamHouse.Storage.Files.Systems;

/// <summary>Windows. Syncs call <c>FlushFileBuffers</c> directly, because .NET ignores one of its errors and cannot open a folder.</summary>
internal sealed partial class WindowsFiles : DurableFiles
{
    private const uint GenericWrite = 0x4000_0000;
    private const uint OpenExisting = 3;
    private const uint BackupSemantics = 0x0200_0000;

    private const int InvalidFunction = 1;
    private const int FileNotFound = 2;
    private const int PathNotFound = 3;
    private const int AccessDenied = 5;
    private const int SharingViolation = 32;
    private const int HandleDiskFull = 39;
    private const int NotSupported = 50;
    private const int FileExists = 80;
    private const int DiskFull = 112;
    private const int AlreadyExists = 183;
    private const int QuotaExceeded = 1295;

    // An HResult is this prefix and the error number.
    private const int SystemError = unchecked((int)0x80070000);

    protected override int NoSpace => SystemError | DiskFull;

    protected override int Locked => SystemError | SharingViolation;

    public override bool IsFull(IOException error) => (error.HResult ^ SystemError) is DiskFull or HandleDiskFull or QuotaExceeded;

    public override void Sync(SafeFileHandle file, string path)
    {
        if (ErrorOf(FlushFileBuffers(file)) is not 0 and int error)
        {
            throw SyncFailure(path, error);
        }
    }

    public override bool TrySyncFolder(string path)
    {
        using SafeFileHandle folder = CreateFileW(Long(path), GenericWrite, FileShare.ReadWrite | FileShare.Delete, 0, OpenExisting, BackupSemantics, 0);
        return ErrorOf(!folder.IsInvalid && FlushFileBuffers(folder)) switch
        {
            // Network shares cannot sync a folder. A user also cannot sync a folder of others, such as the one above the data folder.
            0 or InvalidFunction or NotSupported or AccessDenied => true,
            FileNotFound or PathNotFound => false,
            int error => throw SyncFailure(path, error),
        };
    }

    public override bool TryCreateFolder(string path) => ErrorOf(CreateDirectoryW(Long(path), 0)) switch
    {
        0 or AlreadyExists => true,
        PathNotFound => false,
        int error => throw Failure($"Cannot create {path}", error),
    };

    public override bool TryRemoveFolder(string path) => RemoveDirectoryW(Long(path));

    public override MoveResult MoveNew(string from, string to) => ErrorOf(MoveFileExW(Long(from), Long(to), 0)) switch
    {
        0 => MoveResult.Moved,
        AlreadyExists or FileExists => MoveResult.Exists,
        FileNotFound or PathNotFound => MoveResult.Missing,
        int error => throw Failure($"Cannot rename a file to {to}", error),
    };

    private static int ErrorOf(bool succeeded) => succeeded ? 0 : Marshal.GetLastPInvokeError();

    // Paths above 260 characters need a prefix. Such a path must be absolute, with backslashes only.
    private static string Long(string path) => Path.GetFullPath(path) switch
    {
        ['\\', '\\', '?' or '.', '\\', ..] and string device => device,
        ['\\', '\\', .. string share] => @"\\?\UNC\" + share,
        string local => @"\\?\" + local,
    };

    [LibraryImport("kernel32.dll", StringMarshalling = StringMarshalling.Utf16, SetLastError = true)]
    private static partial SafeFileHandle CreateFileW(string path, uint access, FileShare share, nint security, uint mode, uint flags, nint template);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeFileHandle file);

    [LibraryImport("kernel32.dll", StringMarshalling = StringMarshalling.Utf16, SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool CreateDirectoryW(string path, nint security);

    [LibraryImport("kernel32.dll", StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool RemoveDirectoryW(string path);

    [LibraryImport("kernel32.dll", StringMarshalling = StringMarshalling.Utf16, SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool MoveFileExW(string from, string to, uint flags);
}
