using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Contracts;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Storage.Files;

/// <summary>
/// The exclusive lock on a folder's <c>.lock</c> file. It also keeps out other servers of the same process. The system frees it when the process
/// ends, even after a crash. The file stays.
/// </summary>
public sealed class FolderLock : IDisposable
{
    private const string FileName = ".lock";

    private readonly DurableFiles _files;
    private readonly SafeFileHandle _file;

    private FolderLock(DurableFiles files, SafeFileHandle file) => (_files, _file) = (files, file);

    /// <summary>Locks an existing folder. Returns null if it is locked already.</summary>
    /// <exception cref="IOException">The file cannot be opened, or its file system has no locks.</exception>
    public static FolderLock? TryTake(string folder, Platform platform)
    {
        DurableFiles files = platform.Files();
        return files.TryLock(Path.Combine(folder, FileName)) is { } file ? new FolderLock(files, file) : null;
    }

    /// <summary>Returns the id that <see cref="WriteProcessId"/> has left. Null if there is none, or if the lock also keeps readers out.</summary>
    public static int? ReadProcessId(string folder, Platform platform)
    {
        try
        {
            using SafeFileHandle file = platform.Files().Open(Path.Combine(folder, FileName), FileMode.Open, FileAccess.Read);
            Span<byte> text = stackalloc byte[16];
            int length = RandomAccess.Read(file, text, 0);
            return int.TryParse(text[..length], NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture, out int id) ? id : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Writes this process's id into the file, for the error message of the next process.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public void WriteProcessId()
    {
        RandomAccess.SetLength(_file, 0);
        RandomAccess.Write(_file, Encoding.ASCII.GetBytes(Environment.ProcessId.ToString(CultureInfo.InvariantCulture) + "\n"), 0);
    }

    /// <summary>Frees the lock.</summary>
    public void Dispose() => _files.Unlock(_file);
}
