using StreamHouse.Broker.Segments;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Storage.Migrating;
using StreamHouse.Storage.Restoring;

namespace StreamHouse.Hosting.Clusters;

/// <summary>The data folder of a <see cref="Rehearsal"/>. It exists only in memory.</summary>
internal sealed class RehearsalFolder : INodeFolder, IDisposable
{
    private readonly Guid _id = Guid.NewGuid();
    private readonly Dictionary<long, StoredGroup> _groups = [];

    /// <summary>Keeps the database while the node has it closed.</summary>
    private SqlSession? _keeper;
    private byte[]? _record;

    public string Path => "memory";

    public IObjectStore Objects { get; } = new ScratchStore(new LoadedObject("memory", default), TimeProvider.System);

    public long FreeBytes => long.MaxValue;

    public bool HasMetadata => _keeper is not null;

    public bool HasLog => _groups.Count > 0;

    public byte[]? ReadRecord() => _record;

    public void WriteRecord(ReadOnlySpan<byte> record) => _record = record.ToArray();

    public IRaftLog OpenLog() => new MemoryLog(_groups);

    public static IRaftLog OpenEmptyLog() => new MemoryLog([]);

    public IMetadataFile OpenMetadata()
    {
        _keeper ??= Connect();
        return new SqliteMetadataFile(Connect, TimeProvider.System);
    }

    public void SetAside(bool withMetadata) => _groups.Clear();

    public void Dispose() => _keeper?.Dispose();

    private SqlSession Connect() => SqliteConnections.OpenInMemory(_id, TimeProvider.System);

    private sealed class MemoryLog(Dictionary<long, StoredGroup> groups) : IRaftLog
    {
        public IReadOnlyCollection<StoredGroup> Recover() => [.. groups.Values];

        public void Write(ReadOnlySpan<LogRecord> records)
        {
            foreach (LogRecord record in records)
            {
                groups.TryAdd(record.Group, new(record.Group));
                groups[record.Group].Apply(record);
            }
        }

        public void Dispose()
        {
        }
    }
}
