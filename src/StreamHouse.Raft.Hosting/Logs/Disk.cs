using Microsoft.Win32.SafeHandles;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>Syncs files and folders, and reports every failure.</summary>
internal static class Disk
{
    private static readonly DurableFiles Files = DurableFiles.ForThisSystem();

    public static void Sync(SafeFileHandle file, string path) => Files.SyncData(file, path);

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

    /// <summary>Makes the names in a folder durable.</summary>
    public static void SyncFolder(string path) => Files.SyncFolder(path);
}
