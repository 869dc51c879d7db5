using Microsoft.Extensions.Logging;

namespace StreamHouse.Storage.Metadata.Postgres;

/// <summary>
/// Follows whether the primary replicates synchronously. That can change at any time: Patroni turns it off while no standby is up. Safe for
/// concurrent use.
/// </summary>
internal sealed class ReplicationWatch(string source, TimeProvider clock, ILogger logger)
{
    /// <summary>What to do about a standby without synchronous replication.</summary>
    public const string Advice =
        "Set synchronous_standby_names and synchronous_commit on the server, or accept the loss with Postgres:AllowLossyFailover. "
        + "Patroni clears the first while no standby is up. Then start with that setting: it has no effect once a standby is back.";

    /// <summary>The time between two reads.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private long _readAt = clock.GetTimestamp();

    // The number of failovers before the primary that was read last. Null before the first read.
    private int? _failovers;
    private bool _isSynchronous;

    /// <summary>Whether the primary replicated synchronously at the last read.</summary>
    public bool IsSynchronous
    {
        get
        {
            lock (_lock)
            {
                return _isSynchronous;
            }
        }
    }

    /// <summary>Says what shows that a primary can fail over. Null if nothing does.</summary>
    public static string? FindStandby(PostgresConnection connection, int hosts) =>
        hosts > 1 ? "DATABASE_URL names several hosts"
        : connection.CountStandbys() > 0 ? "The database has a standby"
        : null;

    /// <summary>Reads whether the server of the connection replicates synchronously.</summary>
    public bool Read(PostgresConnection connection)
    {
        bool isSynchronous = connection.ReplicatesSynchronously();
        lock (_lock)
        {
            if (connection.Failovers < _failovers)
            {
                return isSynchronous;
            }
            if (_failovers is not null && isSynchronous != _isSynchronous)
            {
                (isSynchronous ? (Action<ILogger, string>)PostgresLog.ReplicationResumed : PostgresLog.ReplicationStopped)(logger, source);
            }
            (_failovers, _isSynchronous) = (connection.Failovers, isSynchronous);
        }
        return isSynchronous;
    }

    /// <summary>Reads it again if the last read is older than <see cref="Interval"/>.</summary>
    public void Refresh(PostgresConnection connection)
    {
        lock (_lock)
        {
            if (clock.GetElapsedTime(_readAt) < Interval)
            {
                return;
            }
            _readAt = clock.GetTimestamp();
        }
        Read(connection);
    }

    /// <summary>Whether a primary without synchronous replication has failed over.</summary>
    /// <param name="failovers">The number of failovers until now.</param>
    public bool MayHaveLost(int failovers)
    {
        lock (_lock)
        {
            return !_isSynchronous && failovers > _failovers;
        }
    }
}
