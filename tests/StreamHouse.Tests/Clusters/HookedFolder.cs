using StreamHouse.Broker.Segments;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Tests.Clusters;

/// <summary>A real folder of a node, with hooks.</summary>
internal sealed class HookedFolder(INodeFolder inner) : INodeFolder
{
    /// <summary>Gets the name of each gap between two writes. If it throws, the folder stays as a killed process leaves it.</summary>
    public Action<string>? InGap { get; init; }

    /// <summary>Gets each metadata file that is opened.</summary>
    public Action<IMetadataFile>? OnOpen { get; init; }

    /// <summary>Gets the work of each read of the metadata. Like the read, it runs on the caller's thread.</summary>
    public Action<Delegate>? BeforeRead { get; init; }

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

    public IRaftLog OpenLog() => InGap is null ? inner.OpenLog() : new Log(inner.OpenLog(), this);

    public IMetadataFile OpenMetadata()
    {
        IMetadataFile file = inner.OpenMetadata();
        OnOpen?.Invoke(file);
        return new Metadata(file, this);
    }

    public void SetAside(bool withMetadata)
    {
        inner.SetAside(withMetadata);
        Pass("no log");
    }

    private void Pass(string gap) => InGap?.Invoke(gap);

    private sealed class Log(IRaftLog log, HookedFolder folder) : IRaftLog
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

    private sealed class Metadata(IMetadataFile file, HookedFolder folder) : IMetadataFile
    {
        public SqlSession Writer => file.Writer;

        public Task<Exception>? Damaged => file.Damaged;

        public void WriteDurably(Action<SqlSession> work)
        {
            folder.Pass("rows");
            file.WriteDurably(work);
            folder.Pass("roster");
        }

        public Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct)
        {
            folder.BeforeRead?.Invoke(work);
            return file.ReadAsync(work, ct);
        }

        public Task<IMetadataImage> CopyAsync() => file.CopyAsync();

        public IMetadataImage CreateImage() => file.CreateImage();

        public void Install(IMetadataImage image) => file.Install(image);

        public ValueTask DisposeAsync() => file.DisposeAsync();
    }
}
