using System.Collections.Concurrent;
using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Threads;

namespace StreamHouse.Hosting.Clusters;

/// <summary>A voter's SQLite file. Commits are not synced, because the Raft log has them. Reads run on their callers' threads.</summary>
internal sealed class SqliteMetadataFile : IMetadataFile
{
    private const string ImageInfix = "-image-";

    private readonly SqliteOptions _options;
    private readonly TimeProvider _clock;
    private readonly SemaphoreSlim _places;
    private readonly ConcurrentStack<SqlSession> _readers = [];
    private readonly TaskCompletionSource<Exception> _damaged = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Func<SqlSession>? _openInMemory;
    private readonly bool _seals;
    private bool _isClosed;

    public SqliteMetadataFile(SqliteOptions options, TimeProvider clock)
    {
        (_options, _clock, _places) = (options, clock, new(options.Readers));
        Array.ForEach(Directory.GetFiles(Path.GetDirectoryName(options.Path)!, $"{Path.GetFileName(options.Path)}{ImageInfix}*"), File.Delete);
        Writer = SealedFile.OpenWriter(options, clock, NoteDamage);
        _seals = SealedFile.HasTrailers(Writer.Connection);
        Writer.ExecuteOnce("PRAGMA synchronous = NORMAL");
    }

    /// <summary>Uses a database in memory. It takes no images.</summary>
    public SqliteMetadataFile(Func<SqlSession> open, TimeProvider clock)
    {
        (_options, _clock, _openInMemory, Writer) = (new() { Path = "" }, clock, open, open());
        _places = new(_options.Readers);
    }

    public SqlSession Writer { get; }

    public Task<Exception> Damaged => _damaged.Task;

    /// <summary>Whether a file has the metadata of a voter. It leaves the file as it is.</summary>
    public static bool IsReplica(string path)
    {
        if (!File.Exists(path))
        {
            return false;
        }
        try
        {
            SqliteOptions options = new() { Path = path, BusyTimeout = TimeSpan.FromSeconds(1) };
            using SqlSession session = SqliteConnections.OpenUntouched(options, TimeProvider.System);
            return session.Scalar("SELECT 1 FROM sqlite_master WHERE name = 'raft_position'") is not null;
        }
        catch (Exception e) when (e is DbException or BrokerException or MetadataUnavailableException)
        {
            // The engine opens the file next, and explains what is wrong with it.
            return false;
        }
    }

    public void WriteDurably(Action<SqlSession> work) => Durably(() => new SqlTransactions(Writer).Write(session =>
    {
        work(session);
        return true;
    }));

    public async Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct)
    {
        await CurrentWork.MayBeLongAsync();
        await _places.WaitAsync(ct);
        SqlSession? reader = null;
        try
        {
            reader = _isClosed ? throw new MetadataUnavailableException("The metadata file is closed.")
                : _readers.TryPop(out SqlSession? idle) ? idle
                : _openInMemory?.Invoke() ?? SqliteConnections.OpenReader(_options, _clock, NoteDamage);
            return new SqlTransactions(reader).Read(work);
        }
        finally
        {
            if (reader is not null)
            {
                _readers.Push(reader);
            }
            _places.Release();
        }
    }

    public Task<IMetadataImage> CopyAsync() => Task.Factory.StartNew(Copy, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public IMetadataImage CreateImage() => NewImage();

    public void Install(IMetadataImage image) => Durably(() =>
    {
        // The copy from an older program has no room for checksums.
        if (!TryInstall((FileImage)image) && !TryInstall((FileImage)image))
        {
            throw new IOException("The pages of the other node's metadata file cannot take checksums.");
        }
    });

    public async ValueTask DisposeAsync()
    {
        for (int i = 0; i < _options.Readers; i++)
        {
            await _places.WaitAsync();
        }
        _isClosed = true;
        _places.Release(_options.Readers);
        while (_readers.TryPop(out SqlSession? reader))
        {
            reader.Dispose();
        }
        Writer.Dispose();
    }

    private void NoteDamage(Exception damage) => _damaged.TrySetResult(damage);

    // Returns false if it had to rewrite the image instead.
    private bool TryInstall(FileImage image)
    {
        using SqliteConnection source = image.Connect();
        using SqliteCommand check = source.CreateCommand();
        check.CommandText = "PRAGMA quick_check(1)";
        try
        {
            if (check.ExecuteScalar() is var verdict and not "ok")
            {
                throw new IOException($"The other node's metadata file is damaged: {verdict}. Replace that node.");
            }
        }
        catch (DbException e)
        {
            throw new IOException($"The other node's metadata file cannot be read: {e.Message}", e);
        }
        if (_seals && !SealedFile.HasTrailers(source))
        {
            SealedFile.Rewrite(source);
            return false;
        }
        source.BackupDatabase((SqliteConnection)Writer.Connection);
        return true;
    }

    private FileImage NewImage() => new($"{_options.Path}{ImageInfix}{Guid.NewGuid():N}");

    private IMetadataImage Copy()
    {
        FileImage image = NewImage();
        try
        {
            using SqlSession source = SqliteConnections.OpenReader(_options, _clock);
            using SqliteConnection target = image.Connect();
            ((SqliteConnection)source.Connection).BackupDatabase(target);

            // This empties the checksums. An older program would change the pages and leave them as they are.
            SealedFile.Rewrite(target);
            return image;
        }
        catch (Exception e)
        {
            image.Dispose();
            throw e is DbException error ? Writer.Dialect.Translate(error, committing: false) : e;
        }
    }

    // The sync of the write-ahead log also covers all earlier commits in it.
    private void Durably(Action write)
    {
        try
        {
            Writer.ExecuteOnce("PRAGMA synchronous = FULL");
            try
            {
                write();
            }
            finally
            {
                Writer.ExecuteOnce("PRAGMA synchronous = NORMAL");
            }
        }
        catch (DbException e)
        {
            throw Writer.Dialect.Translate(e, committing: true);
        }
    }

    /// <summary>A database in a temporary file. SQLite and this class never have it open at the same time.</summary>
    private sealed class FileImage(string path) : IMetadataImage
    {
        private SafeFileHandle? _file;

        public long Bytes => RandomAccess.GetLength(Handle);

        private SafeFileHandle Handle => _file ??= File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite);

        public void Read(long position, Span<byte> destination)
        {
            for (int done = 0; done < destination.Length;)
            {
                done += RandomAccess.Read(Handle, destination[done..], position + done) is > 0 and var read ? read : throw new EndOfStreamException();
            }
        }

        public void Append(ReadOnlySpan<byte> bytes) => RandomAccess.Write(Handle, bytes, Bytes);

        public SqliteConnection Connect()
        {
            Close();
            SqliteConnection connection = new(new SqliteConnectionStringBuilder { DataSource = path, Pooling = false }.ToString());
            connection.Open();
            return connection;
        }

        public void Dispose()
        {
            Close();
            File.Delete(path);
        }

        private void Close()
        {
            _file?.Dispose();
            _file = null;
        }
    }
}
