using StreamHouse.Broker.Segments;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Tests.Clusters;

/// <summary>A real folder that fails between two writes, so that it stays as a killed process leaves it.</summary>
/// <param name="inner">The real folder.</param>
/// <param name="steps">The number of gaps between writes that it lets pass.</param>
internal sealed class InterruptedFolder(INodeFolder inner, int steps) : INodeFolder
{
    public const string Fault = "The test has interrupted the process.";

    private readonly List<string> _passed = [];

    /// <summary>The gaps that were reached. The last one has failed.</summary>
    public IReadOnlyList<string> Passed => _passed;

    public string Path => inner.Path;

    public IObjectStore Objects => inner.Objects;

    public long FreeBytes => inner.FreeBytes;

    public bool HasMetadata => inner.HasMetadata;

    public bool HasLog => inner.HasLog;

    public byte[]? ReadRecord() => inner.ReadRecord();

    public void WriteRecord(ReadOnlySpan<byte> record)
    {
        if (inner.ReadRecord() is null)
        {
            Pass("schema");
        }
        inner.WriteRecord(record);
        Pass($"{NodeRecord.Decode(record.ToArray(), Path)?.Stage}");
    }

    public IRaftLog OpenLog() => new Log(inner.OpenLog(), this);

    public IMetadataFile OpenMetadata() => new Metadata(inner.OpenMetadata(), this);

    public void SetAside(bool withMetadata)
    {
        inner.SetAside(withMetadata);
        Pass("no log");
    }

    private void Pass(string gap)
    {
        _passed.Add(gap);
        if (_passed.Count > steps)
        {
            throw new IOException(Fault);
        }
    }

    private sealed class Log(IRaftLog log, InterruptedFolder folder) : IRaftLog
    {
        public IReadOnlyCollection<StoredGroup> Recover() => log.Recover();

        public void Write(ReadOnlySpan<LogRecord> records)
        {
            folder.Pass("empty log");
            log.Write(records);
            folder.Pass("log");
        }

        public void Dispose() => log.Dispose();
    }

    private sealed class Metadata(IMetadataFile file, InterruptedFolder folder) : IMetadataFile
    {
        public SqlSession Writer => file.Writer;

        public void WriteDurably(Action<SqlSession> work)
        {
            folder.Pass("rows");
            file.WriteDurably(work);
            folder.Pass("roster");
        }

        public Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => file.ReadAsync(work, ct);

        public Task<IMetadataImage> CopyAsync() => file.CopyAsync();

        public IMetadataImage CreateImage() => file.CreateImage();

        public void Install(IMetadataImage image) => file.Install(image);

        public ValueTask DisposeAsync() => file.DisposeAsync();
    }
}
