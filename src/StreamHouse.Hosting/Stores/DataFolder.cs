using StreamHouse.Contracts;
using StreamHouse.Services.Starting;
using StreamHouse.Storage.Files;

namespace StreamHouse.Hosting.Stores;

/// <summary>
/// The data folder. The process holds an exclusive lock on its <c>.lock</c> file. The kernel releases the lock when the process ends, even after
/// a crash. The file stays and contains the process id of the last holder.
/// </summary>
internal sealed class DataFolder : IDisposable
{
    // Linux's values. macOS shares only the first, and has no errors with the other numbers.
    private const int NoSpace = 28;
    private const int NotConnected = 107;
    private const int QuotaExceeded = 122;
    private const int StaleHandle = 116;
    private const int HostDown = 112;

    private static readonly string[] OwnEntries =
        ["metadata.db*", "audit.jsonl*", "wal", "objects", "raft", "replicas", "parked", "node.json", "before-recovery"];

    private readonly FolderLock _lock;

    private DataFolder(string path, Platform platform, FolderLock held)
    {
        Path = path;
        Platform = platform;
        _lock = held;
    }

    /// <summary>Absolute path of the folder.</summary>
    public string Path { get; }

    /// <summary>Chooses the file operations of everything in the folder.</summary>
    public Platform Platform { get; }

    /// <summary>Creates the folder if it is missing, keeps other users out of it, and locks it.</summary>
    /// <exception cref="StartupException">The folder cannot be created or written, or another process has locked it.</exception>
    public static DataFolder Open(string path, Platform platform)
    {
        string full = System.IO.Path.GetFullPath(path);
        FolderLock? held = null;
        try
        {
            MakePrivate(full);
            held = FolderLock.TryTake(full, platform) ?? throw InUse(full, FolderLock.ReadProcessId(full, platform));
            held.WriteProcessId();
            DataFolder folder = new(full, platform, held);
            held = null;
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
            held?.Dispose();
        }
    }

    /// <summary>Absolute path of a file or folder in the data folder.</summary>
    public string PathOf(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Releases the lock.</summary>
    public void Dispose() => _lock.Dispose();

    // The root of a mounted volume often belongs to another user. Then only the entries can be closed.
    private static void MakePrivate(string path)
    {
        PrivateFiles.CreateFolder(path);
        if (!PrivateFiles.TryRestrict(path))
        {
            foreach (string entry in OwnEntries.SelectMany(pattern => Directory.GetFileSystemEntries(path, pattern)))
            {
                PrivateFiles.TryRestrict(entry);
            }
        }
    }

    // Besides a full disk, these are the errors of a network file system that is not connected yet.
    private static bool CanPass(int error) => error is NoSpace or QuotaExceeded or NotConnected or StaleHandle or HostDown;

    private static StartupException InUse(string path, int? holder) => new(
        ExitCode.DataFolderInUse,
        $"The data folder '{path}' is in use by another streamhouse process{(holder is null ? "" : $" (pid {holder})")}. "
            + "Stop it, or choose another folder with --data-dir.")
    {
        Retry = StartRetry.WhileAnotherProcessStops,
    };
}
