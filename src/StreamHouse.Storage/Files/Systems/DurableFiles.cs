using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace StreamHouse.Storage.Files.Systems;

/// <summary>
/// The file operations that differ between operating systems. The virtual methods use only .NET and work everywhere. Each system adds the calls that
/// .NET lacks, or whose errors it hides. Every failure is an <see cref="IOException"/>. Instances have no state, and all calls block.
/// </summary>
/// <remarks>StreamHouse.Raft.Hosting compiles this folder too, so it must refer to nothing outside itself.</remarks>
internal abstract class DurableFiles
{
    // The HResult of an IOException without an error of the system (COR_E_IO).
    private const int NoSystemError = unchecked((int)0x80131620);

    /// <summary>The HResult of a full disk.</summary>
    protected abstract int NoSpace { get; }

    /// <summary>The HResult of an attempt to open a locked file.</summary>
    protected abstract int Locked { get; }

    /// <param name="isPortable">True avoids everything that only Linux has.</param>
    public static DurableFiles ForThisSystem(bool isPortable = false) =>
        OperatingSystem.IsWindows() ? new WindowsFiles()
        : OperatingSystem.IsMacOS() ? new MacFiles()
        : OperatingSystem.IsLinux() && !isPortable ? new LinuxFiles()
        : new PosixFiles();

    /// <summary>Whether an operation failed because the disk or the user's quota is full.</summary>
    public abstract bool IsFull(IOException error);

    /// <summary>Opens a file. Others can still read, rename and delete it.</summary>
    /// <param name="mode"><see cref="FileMode.Open"/>, <see cref="FileMode.OpenOrCreate"/> or <see cref="FileMode.Create"/>.</param>
    /// <param name="access"><see cref="FileAccess.Read"/> or <see cref="FileAccess.ReadWrite"/>.</param>
    public virtual SafeFileHandle Open(string path, FileMode mode, FileAccess access) =>
        OpenHandle(path, mode, access, FileShare.ReadWrite | FileShare.Delete);

    /// <summary>Creates or replaces a file of zeros, and reserves its space. Others can still read, rename and delete it.</summary>
    public virtual SafeFileHandle CreateReserved(string path, long bytes) =>
        Sized(OpenHandle(path, FileMode.Create, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete, bytes), bytes);

    /// <summary>Creates a new file for writing, and reserves its space if the file system can. It is locked until the handle closes.</summary>
    public virtual SafeFileHandle CreateLocked(string path, long bytes) =>
        OpenHandle(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, bytes);

    /// <summary>Writes all bytes. After an error any part of them may have been written.</summary>
    public virtual void Write(SafeFileHandle file, ReadOnlySpan<byte> data, long position, string path) => RandomAccess.Write(file, data, position);

    /// <summary>Opens an existing file past the page cache. Returns null if that fails, or if the system has no such access.</summary>
    public virtual SafeFileHandle? TryOpenDirect(string path, FileAccess access) => null;

    /// <summary>Reads once from a file of <see cref="TryOpenDirect"/>. Returns the number of bytes, which is 0 after an error.</summary>
    public virtual int TryReadDirect(SafeFileHandle file, Span<byte> destination, long position) => 0;

    /// <summary>Writes all bytes to a file of <see cref="TryOpenDirect"/>. Returns false if the file system rejects their alignment.</summary>
    public virtual bool TryWriteDirect(SafeFileHandle file, ReadOnlySpan<byte> data, long position, string path) => false;

    /// <summary>Sends a written range to the device if the system can, so that the final sync has little left to write. This is not durable.</summary>
    public virtual void WriteBack(SafeFileHandle file, long position, long bytes, string path)
    {
    }

    /// <summary>Makes a file's data and all of its attributes durable.</summary>
    /// <exception cref="IOException">The data may not be durable. Do not retry: a second sync can succeed although the data is lost.</exception>
    public abstract void Sync(SafeFileHandle file, string path);

    /// <summary>Like <see cref="Sync"/>, but may leave out the file's times.</summary>
    public virtual void SyncData(SafeFileHandle file, string path) => Sync(file, path);

    /// <summary>Makes a folder's entries durable. Returns false if the folder does not exist.</summary>
    public abstract bool TrySyncFolder(string path);

    /// <summary>Makes a folder's entries durable.</summary>
    public void SyncFolder(string path)
    {
        if (!TrySyncFolder(path))
        {
            throw new DirectoryNotFoundException($"Cannot sync {path}: the folder does not exist.");
        }
    }

    /// <summary>Creates a folder, unless it exists. Returns false if its parent does not exist.</summary>
    public abstract bool TryCreateFolder(string path);

    /// <summary>Removes a folder if it is empty.</summary>
    public abstract bool TryRemoveFolder(string path);

    /// <summary>Renames a closed file, unless the new name exists. Of several concurrent callers, one succeeds.</summary>
    public abstract MoveResult MoveNew(string from, string to);

    /// <summary>Opens or creates a file and locks it. The system frees the lock when the process ends. Returns null if the file is locked.</summary>
    public virtual SafeFileHandle? TryLock(string path)
    {
        SafeFileHandle? held = TryOpenAlone(path);

        // On Unix, .NET opens the file unlocked if the file system has no locks, or if a switch disables them.
        using SafeFileHandle? second = held is null ? null : TryOpenAlone(path);
        if (second is not null)
        {
            held!.Dispose();
            throw new IOException($"{path} cannot be locked. Use a file system that supports locks, and unset DOTNET_SYSTEM_IO_DISABLEFILELOCKING.");
        }
        return held;
    }

    /// <summary>Frees the lock of <see cref="TryLock"/> and closes the file.</summary>
    public virtual void Unlock(SafeFileHandle file) => file.Dispose();

    /// <summary>Creates an exception with the system's error in its HResult, as .NET does.</summary>
    protected static IOException Failure(string what, int error, string advice = "") => new(
        $"{what}: {Marshal.GetPInvokeErrorMessage(error)} (errno {error}){advice}",
        OperatingSystem.IsWindows() ? unchecked((int)0x80070000) | error : error);

    protected static IOException SyncFailure(string path, int error) => Failure($"Cannot sync {path}; the last writes may not be on disk", error);

    private static SafeFileHandle Sized(SafeFileHandle file, long bytes)
    {
        try
        {
            RandomAccess.SetLength(file, bytes);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private SafeFileHandle? TryOpenAlone(string path)
    {
        try
        {
            return OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (e.HResult == Locked)
        {
            return null;
        }
    }

    private SafeFileHandle OpenHandle(string path, FileMode mode, FileAccess access, FileShare share, long reservedBytes = 0)
    {
        try
        {
            return File.OpenHandle(path, mode, access, share, FileOptions.None, reservedBytes);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(e.Message, e);
        }
        catch (IOException e) when (reservedBytes > 0 && e.HResult == NoSystemError)
        {
            // .NET reports a failed reservation without its error number.
            throw new IOException(e.Message, NoSpace);
        }
    }
}

/// <summary>The outcome of <see cref="DurableFiles.MoveNew"/>.</summary>
internal enum MoveResult
{
    Moved,

    /// <summary>A file has the new name already.</summary>
    Exists,

    /// <summary>The file, or the folder of the new name, does not exist.</summary>
    Missing,
}
