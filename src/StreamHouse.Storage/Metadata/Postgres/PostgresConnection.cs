using System.Data;
using Npgsql;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Storage.Metadata.Postgres;

/// <summary>An open connection with its transactions. For one thread at a time.</summary>
internal sealed class PostgresConnection : IDisposable
{
    // The server function that waits for the standbys. Unlike the texts of notices, its name is never translated.
    private const string ReplicationWait = "SyncRepWaitForLSN";

    private readonly NpgsqlConnection _connection;
    private readonly SqlSession _session;
    private bool _isReplicationUnsure;

    public PostgresConnection(NpgsqlConnection connection, SqlDialect dialect)
    {
        _connection = connection;
        _session = new SqlSession(connection, dialect);
        connection.Notice += (_, notice) => _isReplicationUnsure |= notice.Notice.Routine == ReplicationWait;
    }

    /// <summary>Number of failovers before the connection was opened. See <see cref="PostgresPrimary.Failovers"/>.</summary>
    public int Failovers { get; init; }

    /// <summary>Null if the connection has a server process to itself.</summary>
    public PooledSession? Pooled
    {
        get;
        init => (field, _session.IsAlwaysInTransaction) = (value, value is not null);
    }

    /// <summary>Identifies the server's data.</summary>
    public PostgresHistory History { get; init; }

    /// <summary>Whether the connection can be used.</summary>
    public bool IsOpen => _connection.FullState == ConnectionState.Open;

    /// <summary>Runs work in a transaction.</summary>
    /// <param name="kind">The kind of transaction.</param>
    /// <param name="work">The work.</param>
    /// <param name="committing">Set before the commit is sent. An error that follows leaves the outcome unknown.</param>
    public void Run(PostgresWork kind, Action<SqlSession> work, ref bool committing)
    {
        _isReplicationUnsure = false;
        if (kind == PostgresWork.OneStatement && Pooled is null)
        {
            committing = true;
            work(_session);
        }
        else if (kind == PostgresWork.Query && Pooled is null)
        {
            work(_session);
        }
        else
        {
            using NpgsqlTransaction transaction = _connection.BeginTransaction(
                kind == PostgresWork.Read ? IsolationLevel.RepeatableRead : IsolationLevel.ReadCommitted);
            if (Pooled is { } pooled && pooled.Settings.ApplyToTransaction(_connection) != pooled.ServerStart)
            {
                // A pooler keeps its clients through a failover. Only a new connection checks the new server's history.
                _connection.Close();
                throw new NpgsqlException("The pooler has changed to another server.");
            }
            work(_session);
            committing = kind is PostgresWork.Write or PostgresWork.OneStatement;
            transaction.Commit();
        }
        if (_isReplicationUnsure)
        {
            // The server stopped waiting for its standbys but still reports success. Another server may be the primary now.
            _connection.Close();
            throw new MetadataUnavailableException(
                $"PostgreSQL at {_session.Dialect.Source} committed a change without its standbys. A failover may lose it.");
        }
    }

    /// <summary>Whether a commit waits for a standby, so that a failover loses nothing.</summary>
    public bool ReplicatesSynchronously() => Query(session => session.Scalar(
        """
        SELECT 1 WHERE current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local')
        """)) is not null;

    /// <summary>Counts the connected standbys. Logical replicas name a database, and the known tools for backups are never promoted.</summary>
    public long CountStandbys() => Query(session => session.Scalar(
        """
        SELECT count(*) FROM pg_stat_replication r JOIN pg_stat_activity a ON a.pid = r.pid
         WHERE a.datid IS NULL
           AND r.application_name NOT IN ('pg_basebackup', 'pg_receivewal', 'barman_receive_wal', 'barman_streaming_backup')
        """)) ?? 0;

    /// <summary>Measures how many more connections the server accepts.</summary>
    public ConnectionRoom MeasureRoom() => Pooled is null ? Query(ConnectionRoom.Read) : ConnectionRoom.Unknown;

    /// <summary>Runs work that reads with one statement.</summary>
    public T Query<T>(Func<SqlSession, T> work)
    {
        T result = default!;
        bool committing = false;
        Run(PostgresWork.Query, session => result = work(session), ref committing);
        return result;
    }

    public void Dispose() => _session.Dispose();
}

/// <summary>How a call uses transactions.</summary>
internal enum PostgresWork
{
    /// <summary>Reads on one snapshot.</summary>
    Read,

    /// <summary>Reads with one statement, without a transaction.</summary>
    Query,

    /// <summary>Writes that see what others committed before each statement, so they must lock what they decide on.</summary>
    Write,

    /// <summary>A write of one statement, which is a transaction by itself.</summary>
    OneStatement,
}
