using Microsoft.Data.Sqlite;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Simulation.Clusters.Machines;

/// <summary>A real SQLite database in memory. A power failure takes it back to its last durable write.</summary>
internal sealed class SimMetadataFile(SimMachine machine, SimImages images) : IMetadataFile
{
    private readonly SqliteConnection _synced = SqliteConnections.ConnectInMemory();
    private SqlSession? _session;

    public SqlSession Writer => _session!;

    private SqliteConnection Live => (SqliteConnection)Writer.Connection;

    /// <summary>Gives the present process its own connection.</summary>
    public SimMetadataFile Open() => Reopen(_session is null ? _synced : Live);

    public void LosePower() => Reopen(_synced);

    public void WriteDurably(Action<SqlSession> work)
    {
        new SqlTransactions(Writer).Write(session =>
        {
            work(session);
            return true;
        });
        Live.BackupDatabase(_synced);
    }

    public Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => new InlineSqlExecutor(Writer).ReadAsync(work, ct);

    public IMetadataImage CopyNow() => images.Add(Live);

    public async Task<IMetadataImage> CopyAsync()
    {
        IMetadataImage image = CopyNow();
        await Task.Delay(machine.Folder.CopyTime + (10 * machine.Folder.DrawSyncTime()), machine.Process.Clock);
        return image;
    }

    public IMetadataImage CreateImage() => new SimImage([]);

    public void Install(IMetadataImage image)
    {
        images.Find(image).BackupDatabase(Live);
        Live.BackupDatabase(_synced);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    public void Delete()
    {
        _session?.Dispose();
        _synced.Dispose();
    }

    private SimMetadataFile Reopen(SqliteConnection content)
    {
        SqliteConnection next = SqliteConnections.ConnectInMemory();
        content.BackupDatabase(next);
        _session?.Dispose();
        _session = new(next, new SqliteDialect(machine.Name, machine.Process.Clock));

        // Another version of SQLite may return unordered rows in another order.
        _session.ExecuteOnce($"PRAGMA reverse_unordered_selects = {machine.Number % 2}");
        return this;
    }
}

/// <summary>The copies of metadata files. Only the number of a copy travels.</summary>
internal sealed class SimImages : IDisposable
{
    private readonly List<SqliteConnection> _copies = [];

    public IMetadataImage Add(SqliteConnection database)
    {
        _copies.Add(SqliteConnections.ConnectInMemory());
        database.BackupDatabase(_copies[^1]);
        return new SimImage([.. BitConverter.GetBytes(_copies.Count - 1)]);
    }

    public SqliteConnection Find(IMetadataImage image) => _copies[BitConverter.ToInt32([.. ((SimImage)image).Content])];

    public void Dispose() => _copies.ForEach(copy => copy.Dispose());
}

internal sealed record SimImage(List<byte> Content) : IMetadataImage
{
    public long Bytes => Content.Count;

    public void Read(long position, Span<byte> destination) => Content.GetRange((int)position, destination.Length).CopyTo(destination);

    public void Append(ReadOnlySpan<byte> bytes) => Content.AddRange(bytes);

    public void Dispose()
    {
    }
}
