using System.ComponentModel;
using System.Runtime.InteropServices;
using StreamHouse.Broker.NodeLogs;

namespace StreamHouse.Storage.Files;

/// <summary>
/// System calls for durable files. They report every error. <see cref="RandomAccess.FlushToDisk"/> hides some that mean the data is not on disk.
/// </summary>
internal static partial class NativeFile
{
    public const int ReadOnly = 0;
    public const int ReadWrite = 2;
    public const int Create = 0x40;
    public const int CloseOnExec = 0x80000;
    public const int Truncate = 0x200;

    public const int Interrupted = 4;
    public const int InvalidArgument = 22;

    private const int LockExclusiveNonBlocking = 2 | 4;
    private const int Unlock = 8;

    private const int InputOutput = 5;
    private const int WouldBlock = 11;
    private const int FileTooLarge = 27;
    private const int NoSpace = 28;
    private const int NotSupported = 95;
    private const int QuotaExceeded = 122;

    /// <summary>O_DIRECT, or 0 if its value on this architecture is unknown.</summary>
    public static int Direct { get; } = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 or Architecture.X86 => 0x4000,
        Architecture.Arm64 or Architecture.Arm => 0x10000,
        _ => 0,
    };

    /// <summary>Opens a file. Returns a negative number if that fails.</summary>
    public static int TryOpen(string path, int flags, out int error)
    {
        int descriptor;
        do
        {
            descriptor = open(path, flags | CloseOnExec, 0x1A4 /* rw-r--r-- */);
            error = descriptor < 0 ? Marshal.GetLastPInvokeError() : 0;
        }
        while (error == Interrupted);
        return descriptor;
    }

    public static int Open(string path, int flags)
    {
        int descriptor = TryOpen(path, flags, out int error);
        return descriptor >= 0 ? descriptor : throw Failure($"Cannot open {path}", error);
    }

    /// <summary>Reads once. Returns the number of bytes, which is 0 after an error.</summary>
    public static unsafe int TryRead(int descriptor, byte* data, int bytes, long position) => Math.Max(0, (int)pread(descriptor, data, bytes, position));

    /// <summary>Writes all bytes. Returns 0 or the error number. After an error any part of the data may have been written.</summary>
    public static unsafe int Write(int descriptor, byte* data, nint bytes, long position)
    {
        while (bytes > 0)
        {
            nint written = pwrite(descriptor, data, bytes, position);
            if (written < 0)
            {
                int error = Marshal.GetLastPInvokeError();
                if (error != Interrupted)
                {
                    return error;
                }
                continue;
            }
            if (written == 0)
            {
                return InputOutput;
            }
            data += written;
            bytes -= written;
            position += written;
        }
        return 0;
    }

    /// <summary>Makes a file's data durable.</summary>
    /// <exception cref="IOException">The data may not be durable. Do not retry: a second sync can succeed although the data is lost.</exception>
    public static void SyncData(int descriptor, string path) => Sync(fdatasync(descriptor), path);

    /// <summary>Makes a file's data and size durable.</summary>
    public static void SyncAll(int descriptor, string path) => Sync(fsync(descriptor), path);

    /// <summary>Makes a folder's entries durable.</summary>
    public static void SyncFolder(string path)
    {
        int descriptor = Open(path, ReadOnly);
        try
        {
            Sync(fsync(descriptor), path);
        }
        finally
        {
            close(descriptor);
        }
    }

    /// <summary>Reserves disk space for a file.</summary>
    public static void Reserve(int descriptor, long bytes, string path)
    {
        int error;
        do
        {
            error = posix_fallocate(descriptor, 0, bytes);
        }
        while (error == Interrupted);
        if (error != 0)
        {
            throw Failure($"Cannot reserve {bytes} bytes for {path}", error);
        }
    }

    public static void Close(int descriptor) => close(descriptor);

    /// <summary>Takes the exclusive lock of a file. Returns false if another process holds it.</summary>
    public static bool TryLock(int descriptor, string path)
    {
        int error = flock(descriptor, LockExclusiveNonBlocking) == 0 ? 0 : Marshal.GetLastPInvokeError();
        return error is 0 or WouldBlock ? error == 0 : throw Failure($"Cannot lock {path}", error);
    }

    /// <summary>Closes a locked file. Closing alone would keep the lock while a starting child process has a copy of the descriptor.</summary>
    public static void UnlockAndClose(int descriptor)
    {
        _ = flock(descriptor, Unlock);
        Close(descriptor);
    }

    /// <summary>Creates the exception for an error number.</summary>
    public static IOException Failure(string what, int error)
    {
        string message = $"{what}: {new Win32Exception(error).Message} (errno {error})";
        return error switch
        {
            NoSpace or QuotaExceeded => new LogDeviceFullException(message),
            NotSupported => new IOException(message + ". The file system cannot reserve space; put the data directory on ext4, xfs, btrfs or tmpfs."),
            FileTooLarge => new IOException(message + ". The file size limit of the process (ulimit -f) is too low."),
            _ => new IOException(message),
        };
    }

    private static void Sync(int result, string path)
    {
        if (result != 0)
        {
            throw Failure($"Cannot sync {path}; the last writes may not be on disk", Marshal.GetLastPInvokeError());
        }
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int open(string path, int flags, int mode);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int close(int descriptor);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int flock(int descriptor, int operation);

    [LibraryImport("libc")]
    private static unsafe partial nint pread(int descriptor, byte* data, nint bytes, long position);

    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial nint pwrite(int descriptor, byte* data, nint bytes, long position);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(int descriptor);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(int descriptor);

    [LibraryImport("libc")]
    private static partial int posix_fallocate(int descriptor, long offset, long length);
}
