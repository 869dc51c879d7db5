using System.Text.Json;
using Npgsql;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;

namespace StreamHouse.Tests.Metadata;

/// <summary>A write transaction with a name.</summary>
/// <param name="Name">The name.</param>
/// <param name="Work">The transaction.</param>
/// <param name="Lane">Transactions of the same lane never run at the same time, because one process runs them in order. Null if it has none.</param>
internal sealed record Writer(string Name, Func<SqlSession, object?> Work, string? Lane = null)
{
    public override string ToString() => Name;
}

/// <summary>What two transactions returned, and the tables after them.</summary>
internal sealed record Outcome(string First, string Second, string Tables)
{
    /// <summary>The same, seen from the other transaction.</summary>
    public Outcome Reversed => new(Second, First, Tables);
}

/// <summary>
/// Runs two write transactions on a real server, on connections of their own. The first stops before one of its statements while the second runs, or
/// until the second waits for a lock.
/// </summary>
internal sealed class Interleaving : IDisposable
{
    private const int RunsPerVacuum = 200;
    private const int AttemptsMax = 10;

    private readonly NpgsqlConnection _observer;
    private readonly Party _first;
    private readonly Party _second;
    private readonly string _dump;
    private readonly Dictionary<string, string> _clean;
    private readonly Dictionary<Writer, Dictionary<string, string>> _locks = [];
    private Dictionary<string, string> _tables;
    private int _runs;

    /// <param name="database">A database with a schema and the rows to begin with.</param>
    public Interleaving(string database)
    {
        _observer = Open(database);
        string[] names = [.. Read("SELECT tablename, '' FROM pg_tables WHERE schemaname = 'public' AND tablename <> 'schema_version'").Keys];
        Run("CREATE SCHEMA saved; " + string.Concat(names.Select(t => $"CREATE TABLE saved.{t} AS TABLE public.{t}; ")));
        _dump = string.Join(
            " UNION ALL ", names.Select(t => $@"SELECT '{t}', coalesce(string_agg('{t}: ' || r::text, E'\n' ORDER BY r::text), '') FROM public.{t} r"));
        _tables = _clean = Read(_dump);
        _first = new Party(Open(database));
        _second = new Party(Open(database));
    }

    /// <summary>Whether neither writes a table that the other uses. Then each runs as if alone, wherever the other stops.</summary>
    public bool AreIndependent(Writer a, Writer b) => LocksOf(a) is { Count: > 0 } ours && LocksOf(b) is { Count: > 0 } theirs
        && ours.Keys.Intersect(theirs.Keys).All(table => ours[table] == "AccessShareLock" && theirs[table] == "AccessShareLock");

    /// <summary>Runs one after the other.</summary>
    public Outcome RunInTurn(Writer first, Writer second)
    {
        Restore();
        return End(_first.Run(first), _second.Run(second));
    }

    /// <summary>
    /// Stops the first after each of its statements, in turn. Ends early once the second waits in its first statement: it would wait there at all
    /// later stops, too.
    /// </summary>
    public IEnumerable<Outcome> RunInterleaved(Writer first, Writer second)
    {
        bool isLast = false;
        for (int stop = 1; !isLast; stop++)
        {
            Restore();
            Task<string>? other = null;
            string a = _first.Run(first, stop, () =>
            {
                isLast = _first.IsAtCommit;
                other = Task.Factory.StartNew(
                    () => _second.Run(second), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
                while (!other.Wait(TimeSpan.FromMilliseconds(1)))
                {
                    if (Read($"SELECT 'waits', cardinality(pg_blocking_pids({_second.ProcessId}))::text")["waits"] != "0")
                    {
                        isLast |= _second.Statements == 1;
                        break;
                    }
                }
            });
            if (other is null)
            {
                _tables = Read(_dump);
                yield break;
            }
            yield return End(a, other.GetAwaiter().GetResult());
        }
    }

    public void Dispose()
    {
        _first.Dispose();
        _second.Dispose();
        _observer.Dispose();
    }

    // A transaction keeps a lock on each table that it has used. The result is empty for one that is refused.
    private Dictionary<string, string> LocksOf(Writer writer)
    {
        if (!_locks.TryGetValue(writer, out Dictionary<string, string>? locks))
        {
            Restore();
            _first.Run(writer, worked: () => locks = Read(
                $"""
                SELECT coalesce(relation::text, locktype), string_agg(DISTINCT mode, ' ') FROM pg_locks
                 WHERE pid = {_first.ProcessId} AND locktype IN ('relation', 'advisory') GROUP BY 1
                """));
            _tables = Read(_dump);
            _locks[writer] = locks ??= [];
        }
        return locks;
    }

    private Outcome End(string first, string second)
    {
        _tables = Read(_dump);
        return new Outcome(first, second, string.Join('\n', _tables.Values));
    }

    private void Restore()
    {
        foreach (string table in _clean.Keys.Where(t => _tables[t] != _clean[t]))
        {
            Run($"DELETE FROM public.{table}; INSERT INTO public.{table} SELECT * FROM saved.{table}");
        }
        if (++_runs % RunsPerVacuum == 0)
        {
            Run("VACUUM " + string.Join(", ", _clean.Keys));
        }
    }

    private void Run(string sql)
    {
        using NpgsqlCommand command = new(sql, _observer);
        command.ExecuteNonQuery();
    }

    private Dictionary<string, string> Read(string sql)
    {
        using NpgsqlCommand command = new(sql, _observer);
        using NpgsqlDataReader reader = command.ExecuteReader();
        Dictionary<string, string> rows = [];
        while (reader.Read())
        {
            rows.Add(reader.GetString(0), reader.GetString(1));
        }
        return rows;
    }

    private static NpgsqlConnection Open(string database)
    {
        NpgsqlConnection connection = new(
            database + ";Pooling=false;Max Auto Prepare=300;Auto Prepare Min Usages=2;Options=-c deadlock_timeout=5ms -c jit=off");
        connection.Open();
        return connection;
    }

    /// <summary>A connection that can stop before any statement.</summary>
    private sealed class Party(NpgsqlConnection connection) : IDisposable
    {
        private readonly PostgresConnection _connection = new(connection, new TimelessDialect(InterleavingTests.Now));
        private volatile int _statements;
        private int? _stopBefore;
        private Action? _stopped;

        public int ProcessId { get; } = connection.ProcessID;

        /// <summary>Number of statements that the last transaction has begun.</summary>
        public int Statements => _statements;

        public bool IsAtCommit { get; private set; }

        /// <summary>Runs a transaction as the store does: again if it could not take effect.</summary>
        public string Run(Writer writer, int? stopBefore = null, Action? stopped = null, Action? worked = null)
        {
            (_statements, _stopBefore, _stopped, IsAtCommit) = (0, stopBefore, stopped, false);
            for (int attempt = 1; ; attempt++)
            {
                bool committing = false;
                object? result = null;
                using IDisposable watch = StatementWatch.Watch(BeforeStatement);
                try
                {
                    _connection.Run(
                        PostgresWork.Write,
                        session =>
                        {
                            result = writer.Work(session);
                            worked?.Invoke();
                            IsAtCommit = true;
                            BeforeStatement();
                        },
                        ref committing);
                    return Describe(result);
                }
                catch (PostgresException e) when (attempt < AttemptsMax && (PostgresErrors.IsTransient(e) || PostgresErrors.IsRace(e)))
                {
                    _stopBefore = null;
                }
                catch (Exception e) when (e is BrokerException or IOException)
                {
                    return e is BrokerException known ? known.Code.ToString() : e.GetType().Name;
                }
            }
        }

        public void Dispose() => _connection.Dispose();

        // Rows come in any order.
        private static string Describe(object? result) => result is IEnumerable<Lease> leases
            ? string.Join('\n', leases.Select(l => l.ToString()).Order())
            : JsonSerializer.Serialize(result);

        private void BeforeStatement()
        {
            if (_statements++ == _stopBefore)
            {
                _stopBefore = null;
                using (StatementWatch.Watch(() => { }))
                {
                    _stopped!();
                }
            }
        }
    }
}

/// <summary>All transactions happen at the same time, so that only their order makes a difference.</summary>
internal sealed class TimelessDialect(long now) : PostgresDialect("test")
{
    public override string Now { get; } = $"CAST({now} AS bigint)";
}
