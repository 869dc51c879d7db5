using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Recordings;

/// <summary>
/// One node's copy of the metadata, and its position in the log. The table <c>raft_position</c> changes in the transaction of each recording.
/// Thread-safe.
/// </summary>
internal sealed class ReplicatedTables : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly Recorder _recorder;
    private readonly Replayer _replayer;
    private long _head;
    private long _synced;
    private bool _isClosed;

    public ReplicatedTables(IMetadataFile file)
    {
        (File, _recorder, _replayer) = (file, new(file.Writer), new(file.Writer));
        ReadPosition();
    }

    public IMetadataFile File { get; }

    /// <summary>The index of the last recording that the file has applied or skipped. 0 for a file without tables.</summary>
    public long Applied { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The index of the last recording that has changed the tables.</summary>
    public long Head => Volatile.Read(ref _head);

    /// <summary>Applies a committed entry, unless the file has it already.</summary>
    /// <returns>False if the recording was made on other tables than these. Every node skips it then.</returns>
    public bool Apply(long index, ReadOnlyMemory<byte> entry)
    {
        lock (_lock)
        {
            if (index <= Applied)
            {
                return false;
            }
            Invariant.Check(_head <= Applied && _synced <= Applied, "The file has applied all that has changed it, and all that it has synced.");
            var recording = Recording.Decode(entry);
            bool fits = recording.Predecessor == _head;
            if (fits && recording.Statements.Count > 0)
            {
                new SqlTransactions(File.Writer).Write(session =>
                {
                    _replayer.Run(recording, index);
                    return StorePosition(session, index, index);
                });
                Volatile.Write(ref _head, index);
            }
            Applied = index;
            return fits;
        }
    }

    /// <summary>See <see cref="Recorder.Run"/>. Returns null without running anything if <see cref="Head"/> is not <paramref name="head"/>.</summary>
    public Recording? Record(long head, Func<SqlWork?> next, List<(SqlWork Work, Exception? Refusal)> ran)
    {
        lock (_lock)
        {
            return _head == head && !_isClosed ? new Recording(head, _recorder.Run(next, ran)) : null;
        }
    }

    /// <summary>Makes everything that is applied durable, and returns its index.</summary>
    public long Sync()
    {
        lock (_lock)
        {
            if (_synced < Applied)
            {
                File.WriteDurably(session => StorePosition(session, Applied, _head));
                _synced = Applied;
            }
            return _synced;
        }
    }

    /// <summary>Changes the tables outside the log, for a founding or a recovery. A new log must then begin after <see cref="Applied"/>.</summary>
    public void Restart(Action<SqlSession> change)
    {
        lock (_lock)
        {
            File.WriteDurably(session =>
            {
                change(session);
                session.Execute("CREATE TABLE IF NOT EXISTS raft_position (applied bigint NOT NULL, head bigint NOT NULL, writes bigint NOT NULL)");
                session.Execute("DELETE FROM raft_position");
                session.Execute("INSERT INTO raft_position VALUES (@index, @index, 0)", ("@index", Applied + 1));
            });
            ReadPosition();
        }
    }

    /// <summary>Replaces the tables with another node's, unless they have reached <paramref name="wanted"/> meanwhile.</summary>
    public void Install(IMetadataImage image, long wanted)
    {
        lock (_lock)
        {
            if (Applied < wanted)
            {
                _replayer.Dispose();
                Invariant.Check(wanted > _synced, "An image replaces no entry that the file has promised to keep.");
                File.Install(image);
                ReadPosition();
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isClosed = true;
            _replayer.Dispose();
        }
        return File.DisposeAsync();
    }

    // SQLite neither writes nor syncs a row that stays the same, so each write counts itself.
    private static int StorePosition(SqlSession session, long applied, long head) =>
        session.Execute("UPDATE raft_position SET applied = @applied, head = @head, writes = writes + 1", ("@applied", applied), ("@head", head));

    // What an earlier process has written may exist only in the page cache, so nothing counts as synced.
    private void ReadPosition() => (Applied, _head) = new SqlTransactions(File.Writer).ReadAlone(session =>
        session.Scalar("SELECT 1 FROM sqlite_master WHERE name = 'raft_position'") is null
            ? (0, 0)
            : session.Query("SELECT applied, head FROM raft_position", row => (row.Long(0), row.Long(1)))[0]);
}
