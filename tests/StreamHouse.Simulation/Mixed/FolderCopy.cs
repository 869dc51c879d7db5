using Microsoft.Data.Sqlite;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Simulation.World.Objects;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Simulation.Mixed;

/// <summary>Copies data folders. Each method returns the action that puts its copy back while the server is down.</summary>
internal sealed class FolderCopy : IDisposable
{
    private readonly List<SqliteConnection> _databases = [];

    public static void Install(SqliteConnection database, SimFolder folder)
    {
        folder.OpenMetadata();
        database.BackupDatabase((SqliteConnection)folder.Metadata!.Writer.Connection);
        folder.Metadata.WriteDurably(static _ => { });
    }

    /// <summary>Copies the metadata, the node log and the objects of a stopped single server.</summary>
    public static async Task<Func<Task>> OfSingleAsync(SimWorld world, SimNode node)
    {
        DatabaseCopy tables = await DatabaseCopy.CreateAsync(world.Database);
        List<(string Name, byte[] Bytes)> files = [.. node.Disk.Files.Select(file => (file.Key, file.Value.Data.ToArray()))];
        List<KeyValuePair<string, SimObject>> objects = [.. world.Bucket.Objects];
        return () =>
        {
            node.Disk.Files.Keys.ToList().ForEach(node.Disk.Delete);
            files.ForEach(file => file.Bytes.CopyTo(node.Disk.Create(file.Name, file.Bytes.Length).Data, 0));
            world.Bucket.Objects.Keys.Except(objects.Select(stored => stored.Key)).ToList().ForEach(world.Bucket.Delete);
            objects.ForEach(stored => world.Bucket.TryPut(stored.Key, stored.Value.Bytes, world.Kernel.World));
            return tables.RestoreAsync(world.Database, CopyKind.Files);
        };
    }

    /// <summary>Takes a snapshot of a running node's disk.</summary>
    public Action OfNode(SimMachine machine)
    {
        SimFolder folder = machine.Folder;
        SqliteConnection database = SqliteConnections.ConnectInMemory();
        _databases.Add(database);
        ((SqliteConnection)folder.Metadata!.Writer.Connection).BackupDatabase(database);
        (byte[] record, List<LogRecord> log, Dictionary<string, byte[]> objects) = (folder.ReadRecord()!, [.. folder.Log], new(folder.Files.Stored));
        List<StoredGroup> replicas = [.. folder.Replicas.Recover()];
        return () =>
        {
            machine.Wipe();
            machine.Folder.WriteRecord(record);
            machine.Folder.Log.AddRange(log);
            objects.ToList().ForEach(stored => machine.Folder.Files.Stored[stored.Key] = stored.Value);
            replicas.ForEach(group => machine.Folder.Replicas.Groups[group.Id] = group);
            Install(database, machine.Folder);
        };
    }

    public void Dispose() => _databases.ForEach(database => database.Dispose());
}
