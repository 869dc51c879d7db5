using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace StreamHouse.Storage.Files.Systems;

/// <summary>Linux. It reserves space without writing, syncs without a file's times, and can bypass the page cache.</summary>
internal sealed partial class LinuxFiles : PosixFiles
{
    private const int ReadWrite = 2;
    private const int Create = 0x40;
    private const int Truncate = 0x200;
    private const int OwnerWritesAllRead = 0b110_100_100;

    private const int AtCurrentFolder = -100;
    private const uint RenameNoReplace = 1;
    private const uint WaitWriteWait = 1 | 2 | 4;
    private const int LockExclusiveNonBlocking = 2 | 4;
    private const int LockRelease = 8;

    private const int InputOutput = 5;
    private const int FileTooLarge = 27;
    private const int NoSuchCall = 38;
    private const int NotSupported = 95;

    // O_DIRECT, or 0 if its value on this architecture is unknown.
    private static readonly int Direct = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 or Architecture.X86 => 0x4000,
        Architecture.Arm64 or Architecture.Arm => 0x10000,
        _ => 0,
    };

    public override SafeFileHandle? TryOpenDirect(string path, FileAccess access) =>
        Direct == 0 ? null : TryOpen(path, FlagsOf(FileMode.Open, access) | Direct, out _);

    // File.OpenHandle would take a lock of its own. That lock conflicts with ours, and an environment variable can disable it.
    public override SafeFileHandle Open(string path, FileMode mode, FileAccess access) =>
        TryOpen(path, FlagsOf(mode, access), out int error) ?? throw Failure($"Cannot open {path}", error);

    public override SafeFileHandle CreateReserved(string path, long bytes) =>
        Reserved(Open(path, FileMode.Create, FileAccess.ReadWrite), bytes, path, isRequired: true);

    public override SafeFileHandle CreateLocked(string path, long bytes) => Reserved(base.CreateLocked(path, 0), bytes, path, isRequired: false);

    public override void Write(SafeFileHandle file, ReadOnlySpan<byte> data, long position, string path)
    {
        if (TryWrite(file, data, position) is not 0 and int error)
        {
            throw WriteFailure(data.Length, position, path, error);
        }
    }

    public override bool TryWriteDirect(SafeFileHandle file, ReadOnlySpan<byte> data, long position, string path) =>
        TryWrite(file, data, position) switch
        {
            0 => true,
            InvalidArgument => false,
            int error => throw WriteFailure(data.Length, position, path, error),
        };

    public override int TryReadDirect(SafeFileHandle file, Span<byte> destination, long position) =>
        Math.Max(0, (int)pread(file, destination, destination.Length, position));

    // This waits for the device, so syncs of other files wait for one range at most.
    public override void WriteBack(SafeFileHandle file, long position, long bytes, string path)
    {
        int error = ErrorOf(sync_file_range(file, position, bytes, WaitWriteWait));
        if (IsUnsupported(error))
        {
            SyncData(file, path);
        }
        else if (error != 0)
        {
            throw SyncFailure(path, error);
        }
    }

    public override void SyncData(SafeFileHandle file, string path)
    {
        if (ErrorOf(fdatasync(file)) is not 0 and int error)
        {
            throw SyncFailure(path, error);
        }
    }

    public override MoveResult MoveNew(string from, string to)
    {
        int error;
        try
        {
            error = ErrorOf(renameat2(AtCurrentFolder, from, AtCurrentFolder, to, RenameNoReplace));
        }
        catch (EntryPointNotFoundException)
        {
            // Older versions of musl lack the function.
            error = NoSuchCall;
        }
        return IsUnsupported(error) ? base.MoveNew(from, to) : ResultOfMove(error, to);
    }

    public override SafeFileHandle? TryLock(string path)
    {
        SafeFileHandle file = Open(path, FileMode.OpenOrCreate, FileAccess.ReadWrite);
        int error = ErrorOf(flock(file, LockExclusiveNonBlocking));
        if (error == 0)
        {
            return file;
        }
        file.Dispose();
        return error == Locked ? null : throw Failure($"{path} cannot be locked", error, ". Use a file system that supports flock.");
    }

    // Closing alone would keep the lock while a starting child process has a copy of the descriptor.
    public override void Unlock(SafeFileHandle file)
    {
        if (!file.IsClosed)
        {
            _ = flock(file, LockRelease);
            file.Dispose();
        }
    }

    private static bool IsUnsupported(int error) => error is NoSuchCall or InvalidArgument or NotSupported;

    private static int FlagsOf(FileMode mode, FileAccess access) => (access == FileAccess.Read ? 0 : ReadWrite) | mode switch
    {
        FileMode.Open => 0,
        FileMode.OpenOrCreate => Create,
        FileMode.Create => Create | Truncate,
        _ => throw new ArgumentOutOfRangeException(nameof(mode)),
    };

    private static SafeFileHandle Reserved(SafeFileHandle file, long bytes, string path, bool isRequired)
    {
        try
        {
            Reserve(file, bytes, path, isRequired);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private static void Reserve(SafeFileHandle file, long bytes, string path, bool isRequired)
    {
        int error;
        do
        {
            error = bytes == 0 ? 0 : posix_fallocate(file, 0, bytes);
        }
        while (error == Interrupted);
        if (error != 0 && (isRequired || !IsUnsupported(error)))
        {
            throw Failure($"Cannot reserve {bytes} bytes for {path}", error, AdviceOn(error));
        }
    }

    // Returns 0 or the error number.
    private static int TryWrite(SafeFileHandle file, ReadOnlySpan<byte> data, long position)
    {
        while (!data.IsEmpty)
        {
            int written = (int)pwrite(file, data, data.Length, position);
            int error = written == 0 ? InputOutput : ErrorOf(written);
            if (error == 0)
            {
                data = data[written..];
                position += written;
            }
            else if (error != Interrupted)
            {
                return error;
            }
        }
        return 0;
    }

    private static IOException WriteFailure(int bytes, long position, string path, int error) =>
        Failure($"Cannot write {bytes} bytes at {position} of {path}", error, AdviceOn(error));

    private static string AdviceOn(int error) => error switch
    {
        NotSupported => ". The file system cannot reserve space; put the data directory on ext4, xfs, btrfs or tmpfs.",
        FileTooLarge => ". The file size limit of the process (ulimit -f) is too low.",
        _ => "",
    };

    private SafeFileHandle? TryOpen(string path, int flags, out int error)
    {
        int descriptor;
        do
        {
            descriptor = open(path, flags | CloseOnExec, OwnerWritesAllRead);
            error = ErrorOf(descriptor);
        }
        while (error == Interrupted);
        return error == 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : null;
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int open(string path, int flags, int mode);

    [LibraryImport("libc")]
    private static partial nint pread(SafeFileHandle file, Span<byte> data, nint bytes, long position);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint pwrite(SafeFileHandle file, ReadOnlySpan<byte> data, nint bytes, long position);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int sync_file_range(SafeFileHandle file, long position, long length, uint flags);

    [LibraryImport("libc")]
    private static partial int posix_fallocate(SafeFileHandle file, long offset, long length);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int renameat2(int fromFolder, string from, int toFolder, string to, uint flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int flock(SafeFileHandle file, int operation);
}
