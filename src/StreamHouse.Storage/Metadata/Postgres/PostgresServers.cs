using System.Data.Common;
using System.Globalization;
using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;

namespace StreamHouse.Storage.Metadata.Postgres;

/// <summary>
/// Opens connections to the primary among the given hosts. Only one attempt runs at a time. While the server is away, the pauses between attempts grow
/// to a second. So the server gets no flood of connections when it returns. Safe for concurrent use.
/// </summary>
internal sealed class PostgresServers : IDisposable
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    private readonly Lock _opening = new();
    private readonly ManualResetEventSlim _stopping = new();
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<PostgresHost> _hosts;
    private readonly PostgresPrimary _primary;
    private readonly SqlDialect _dialect;
    private readonly ReplicationWatch _replication;
    private readonly ILogger _logger;
    private bool _allowsLossyFailover;
    private TimeSpan _pause;
    private long _failedAt;
    private volatile Exception? _lastError;

    public PostgresServers(DatabaseUrl url, TimeSpan callTimeout, SqlDialect dialect, ILogger logger)
    {
        _hosts = [.. url.Hosts.Select((_, index) => new PostgresHost(url, index, callTimeout))];
        _primary = new PostgresPrimary(_hosts, logger);
        _dialect = dialect;
        _replication = new ReplicationWatch(dialect.Source, TimeProvider.System, logger);
        _logger = logger;
    }

    /// <summary>The database's address, without its password.</summary>
    public string Source => _dialect.Source;

    /// <summary>Completes with the cause if the database has lost changes, or may have.</summary>
    public Task<Exception> Failed => _failed.Task;

    /// <summary>Whether the store is closing.</summary>
    public bool IsStopping => _stopping.IsSet;

    /// <summary>Whether a failover that no server has seen counts as lossless: replication is synchronous, or the operator accepts a loss.</summary>
    public bool TrustsFailovers => _allowsLossyFailover || _replication.IsSynchronous;

    /// <summary>Checks once that the database can be used, so that a start fails early and says why.</summary>
    /// <param name="allowLossyFailover">See <see cref="PostgresOptions.AllowLossyFailover"/>.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.StorageFailed"/>. The message says what to do.</exception>
    /// <exception cref="MetadataUnavailableException">No primary responds now.</exception>
    public void Check(bool allowLossyFailover)
    {
        _allowsLossyFailover = allowLossyFailover;
        using PostgresConnection? connection = TryOpen(isLost: false, out Exception? error);
        if (connection is null)
        {
            throw error!;
        }
        string? standby;
        try
        {
            standby = _replication.Read(connection) ? null : ReplicationWatch.FindStandby(connection, _hosts.Count);
        }
        catch (DbException e)
        {
            throw Translate(e, committing: false);
        }
        if (standby is null)
        {
            // An asynchronous standby may still connect later. After its promotion, the servers demand a repair.
            return;
        }
        if (!allowLossyFailover)
        {
            throw new BrokerException(
                BrokerErrorCode.StorageFailed,
                $"{standby}, but PostgreSQL at {Source} does not replicate synchronously. A failover would lose acknowledged "
                + $"records. {ReplicationWatch.Advice}");
        }
        PostgresLog.LossyFailover(_logger, Source);
    }

    /// <summary>Opens a connection. Returns null with the error if no host responds as the primary.</summary>
    /// <param name="isLost">Whether the caller has lost its connection, so that another server may be the primary now.</param>
    /// <param name="error">The error.</param>
    public PostgresConnection? TryOpen(bool isLost, out Exception? error)
    {
        lock (_opening)
        {
            if (_pause > TimeSpan.Zero)
            {
                TimeSpan rest = _pause - TimeProvider.System.GetElapsedTime(_failedAt);
                _stopping.Wait(rest > TimeSpan.Zero ? rest : TimeSpan.Zero);
            }
            try
            {
                PostgresLink link = _primary.Open(isLost);
                PostgresConnection connection = new(link.Connection, _dialect)
                {
                    Failovers = _primary.Failovers, Pooled = link.Pooled, History = link.History,
                };
                _pause = TimeSpan.Zero;
                _lastError = null;
                error = null;
                if (_primary.IsReplaced)
                {
                    Distrust(new MetadataUnavailableException(
                        $"PostgreSQL at {Source} has been replaced by another installation. After an upgrade, restart this server. If it was restored "
                        + "from a backup, it may have lost changes."));
                }
                else if (_replication.MayHaveLost(_primary.Failovers))
                {
                    string lossy = $"PostgreSQL at {Source} has failed over without synchronous replication, so it may have lost changes.";
                    Distrust(_allowsLossyFailover ? new MetadataUnavailableException($"{lossy} Restart.") : new LossyFailoverException(lossy));
                }
                return connection;
            }
            catch (Exception e) when (e is DbException or IOException or BrokerException or TimeoutException)
            {
                _pause = Min(PauseMax, Max(PauseMin, _pause * 2));
                _failedAt = TimeProvider.System.GetTimestamp();
                _lastError = error = e is DbException database ? Translate(database, committing: false) : e;
                return null;
            }
        }
    }

    /// <summary>Whether a connection leads to the newest primary. A former one may still run, and would answer from an old state.</summary>
    public bool IsCurrent(PostgresConnection connection) => connection.Failovers == _primary.Failovers;

    /// <summary>Reads again whether the server replicates synchronously, if the last read is some seconds old.</summary>
    public void WatchReplication(PostgresConnection connection) => _replication.Refresh(connection);

    /// <summary>Reports that the database has lost changes.</summary>
    public void Distrust(Exception cause) => _failed.TrySetResult(cause);

    /// <summary>Waits before a transaction runs again, a little longer for each attempt.</summary>
    public void Pause(int attempt) => _stopping.Wait(TimeSpan.FromMilliseconds(Random.Shared.Next(1 << Math.Min(attempt, 8))));

    /// <summary>Ends all pauses, because the store is closing.</summary>
    public void StopWaiting() => _stopping.Set();

    /// <summary>See <see cref="SqlDialect.Translate"/>.</summary>
    public Exception Translate(DbException error, bool committing) => _dialect.Translate(error, committing);

    /// <summary>The error of a call that has not succeeded in time.</summary>
    public MetadataUnavailableException Explain(PostgresCall call, TimeSpan timeout)
    {
        Exception? cause = _lastError ?? call.Refusal;
        return new(
            string.Create(
                CultureInfo.InvariantCulture, $"PostgreSQL at {Source} has not completed a call in {timeout.TotalSeconds} s. {cause?.Message}"),
            cause);
    }

    /// <summary>Runs one transaction on a connection of its own.</summary>
    public void RunAlone(PostgresWork kind, Action<SqlSession> work)
    {
        using PostgresConnection connection = TryOpen(isLost: false, out Exception? error) ?? throw error!;
        bool committing = false;
        try
        {
            connection.Run(kind, work, ref committing);
        }
        catch (DbException e)
        {
            throw Translate(e, committing);
        }
    }

    public void Dispose()
    {
        _hosts.ForEach(host => host.Dispose());
        _stopping.Dispose();
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
