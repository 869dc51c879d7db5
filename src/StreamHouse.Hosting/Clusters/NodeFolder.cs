using StreamHouse.Broker.Segments;
using StreamHouse.Hosting.Stores;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Hosting.Clusters;

/// <summary>The data folder of a node: <c>node.json</c>, the log in <c>raft</c>, <c>metadata.db</c> and <c>objects</c>.</summary>
internal sealed class NodeFolder(DataFolder folder, FolderStoreOptions objects, SqliteOptions sqlite, TimeProvider clock) : INodeFolder, IDisposable
{
    public const string MetadataName = "metadata.db";

    /// <summary>Keeps the replica from before the last recovery, in case it was the better one.</summary>
    private const string AsideName = "before-recovery";

    private const int LogFileBytes = 4 << 20;

    private readonly FolderObjectStore _objects = new(objects with { Path = folder.PathOf("objects") }, folder.Platform) { CachesWrites = true };
    private readonly DriveInfo _disk = new(folder.Path);

    public string Path => folder.Path;

    public IObjectStore Objects => _objects;

    public long FreeBytes => _disk.AvailableFreeSpace;

    public bool HasMetadata => File.Exists(folder.PathOf(MetadataName));

    public bool HasLog => Directory.Exists(LogPath) && Directory.EnumerateFiles(LogPath, "*.log").Any();

    private string LogPath => folder.PathOf(ClusterFolder.LogName);

    /// <summary>Whether a folder belongs to a node, even if only its metadata file is left.</summary>
    public static bool IsOfNode(DataFolder folder) => ClusterFolder.Is(folder.Path) || SqliteMetadataFile.IsReplica(folder.PathOf(MetadataName));

    public byte[]? ReadRecord() => folder.PathOf(ClusterFolder.RecordName) is var path && File.Exists(path) ? File.ReadAllBytes(path) : null;

    public void WriteRecord(ReadOnlySpan<byte> record)
    {
        (string path, var files) = (folder.PathOf(ClusterFolder.RecordName), folder.Platform.Files());
        using (var file = files.Open($"{path}.tmp", FileMode.Create, FileAccess.ReadWrite))
        {
            files.Write(file, record, 0, path);
            files.Sync(file, path);
        }
        File.Move($"{path}.tmp", path, overwrite: true);
        files.SyncFolder(folder.Path);
    }

    public IRaftLog OpenLog() => new FileLog(LogPath, LogFileBytes);

    public IMetadataFile OpenMetadata() => new SqliteMetadataFile(sqlite with { Path = folder.PathOf(MetadataName) }, clock);

    public void SetAside(bool withMetadata)
    {
        string aside = folder.PathOf(AsideName);
        if (Directory.Exists(LogPath))
        {
            if (Directory.Exists(aside))
            {
                Directory.Delete(aside, recursive: true);
            }
            Directory.Move(LogPath, System.IO.Path.Combine(Directory.CreateDirectory(aside).FullName, ClusterFolder.LogName));
        }
        foreach (string file in withMetadata ? Directory.GetFiles(folder.Path, $"{MetadataName}*") : [])
        {
            File.Move(file, System.IO.Path.Combine(Directory.CreateDirectory(aside).FullName, System.IO.Path.GetFileName(file)), overwrite: true);
        }
        folder.Platform.Files().SyncFolder(folder.Path);
    }

    /// <summary>Deletes the drained node log of a single server that has grown into this cluster.</summary>
    public void RemoveSingleServer()
    {
        File.Delete(folder.PathOf($"{MetadataName}-reserve"));
        if (Directory.Exists(folder.PathOf("wal")))
        {
            Directory.Delete(folder.PathOf("wal"), recursive: true);
        }
    }

    public void Dispose() => _objects.Dispose();
}
