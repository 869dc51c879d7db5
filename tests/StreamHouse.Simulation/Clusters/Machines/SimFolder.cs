using StreamHouse.Broker.Segments;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Replication.Ports;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Clusters.Machines;

/// <summary>A node's data folder. It outlives the processes, and a wipe replaces it.</summary>
/// <param name="machine">Its machine.</param>
/// <param name="random">Draws the times of the disk.</param>
/// <param name="images">The copies of metadata files that travel in this run.</param>
internal sealed class SimFolder(SimMachine machine, SimRandom random, SimImages images) : INodeFolder, IDisposable
{
    /// <summary>Each object counts as this large, and the log needs as much free space.</summary>
    public const long FileBytes = 1 << 20;

    private byte[]? _record;

    public string Path => machine.Name;

    public SimFiles Files => field ??= new(this, machine);

    public SimReplicaLog Replicas => field ??= new(machine);

    public IObjectStore Objects => Files;

    public SimMetadataFile? Metadata { get; private set; }

    /// <summary>All synced records of the log.</summary>
    public List<LogRecord> Log { get; } = [];

    public long Capacity { get; set; } = 1L << 40;

    public TimeSpan SyncTimeMax { get; set; } = TimeSpan.FromMilliseconds(4);

    /// <summary>A copy of the metadata file takes at least this long.</summary>
    public TimeSpan CopyTime { get; set; }

    /// <summary>What the engine hears of the present write. Simulated writes pause before they begin, so they take no time.</summary>
    public TimeSpan ReportedWriteDuration { get; set; }

    public long FreeBytes => Capacity - (Files.Stored.Count * FileBytes);

    public bool HasMetadata => Metadata is not null;

    public bool HasLog => Log.Count > 0;

    public TimeSpan DrawSyncTime() => random.Duration(TimeSpan.FromMicroseconds(200), SyncTimeMax);

    public byte[]? ReadRecord() => _record;

    public void WriteRecord(ReadOnlySpan<byte> record) => _record = record.ToArray();

    public IRaftLog OpenLog() => new SimLog(this);

    public IMetadataFile OpenMetadata() => (Metadata ??= new(machine, images)).Open();

    public void SetAside(bool withMetadata)
    {
        Log.Clear();
        if (withMetadata)
        {
            Dispose();
        }
    }

    public void Dispose()
    {
        Metadata?.Delete();
        Metadata = null;
    }

    private sealed class SimLog(SimFolder folder) : IRaftLog
    {
        public IReadOnlyCollection<StoredGroup> Recover()
        {
            Dictionary<long, StoredGroup> groups = [];
            foreach (LogRecord record in folder.Log)
            {
                groups.TryAdd(record.Group, new(record.Group));
                groups[record.Group].Apply(record);
            }
            return groups.Values;
        }

        public void Write(ReadOnlySpan<LogRecord> records) =>
            folder.Log.AddRange(folder.FreeBytes < FileBytes ? throw new IOException("No space left for the log.") : records);

        public void Dispose()
        {
        }
    }
}
