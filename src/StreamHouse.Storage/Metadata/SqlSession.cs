using System.Data.Common;

namespace StreamHouse.Storage.Metadata;

/// <summary>A connection with its prepared statements. For one thread at a time.</summary>
internal sealed class SqlSession(DbConnection connection, SqlDialect dialect) : IDisposable
{
    private const int BatchMax = 500;

    private readonly Dictionary<string, DbCommand> _statements = new(StringComparer.Ordinal);

    public SqlDialect Dialect { get; } = dialect;

    /// <summary>Whether even a single statement runs in a transaction, as behind a pooler.</summary>
    public bool IsAlwaysInTransaction { get; set; }

    /// <summary>The connection, for code that needs the driver.</summary>
    public DbConnection Connection => connection;

    /// <summary>Gets each statement that has ended, with its parameters. Only sessions of SQLite support it.</summary>
    public Action<DbCommand>? Executed { get; set; }

    /// <summary>Runs a statement.</summary>
    /// <returns>The number of affected rows.</returns>
    public int Execute(string sql, params ReadOnlySpan<(string Name, object? Value)> parameters) => Execute(Prepare(sql, parameters));

    /// <summary>
    /// Locks the rows that a query finds until the transaction ends. This waits for other transactions that have changed them. Only later statements see these
    /// changes. Lock lease rows in the order of topic and partition, to avoid deadlocks.
    /// </summary>
    public void Lock(string query, params ReadOnlySpan<(string Name, object? Value)> parameters)
    {
        if (Dialect.LockExclusively is { } clause)
        {
            Prepare(query + clause, parameters).ExecuteNonQuery();
        }
    }

    /// <summary>Locks a row against changes. Other transactions can hold the same shared lock.</summary>
    /// <returns>False if the query finds no row.</returns>
    public bool LockShared(string query, params ReadOnlySpan<(string Name, object? Value)> parameters) =>
        Scalar(query + Dialect.LockShared, parameters) is not null;

    /// <summary>Does the same as <see cref="Lock(string, ReadOnlySpan{ValueTuple{string, object}})"/> for each row, in order.</summary>
    public void LockEach<TRow>(string query, IReadOnlyList<TRow> rows, ReadOnlySpan<string> names, Action<TRow, object?[]> bind)
    {
        if (Dialect.LockExclusively is { } clause)
        {
            ExecuteMany(query + clause, rows, names, bind);
        }
    }

    /// <summary>Runs a statement without keeping it prepared, however long it takes.</summary>
    public void ExecuteOnce(string sql)
    {
        using DbCommand command = connection.CreateCommand();
        command.CommandText = sql;
        command.CommandTimeout = 0;
        Execute(command);
    }

    /// <summary>Runs a statement for each row, in order.</summary>
    /// <returns>The number of affected rows of each execution.</returns>
    public int[] ExecuteMany<TRow>(string sql, IReadOnlyList<TRow> rows, ReadOnlySpan<string> names, Action<TRow, object?[]> bind)
    {
        int[] affected = new int[rows.Count];
        if (rows.Count == 0)
        {
            return affected;
        }
        object?[] values = new object?[names.Length];
        if (connection.CanCreateBatch)
        {
            ExecuteBatches(sql, rows, names, bind, values, affected);
            return affected;
        }
        DbCommand command = Command(sql, names);
        Dialect.BindAmbient(command);
        for (int row = 0; row < rows.Count; row++)
        {
            bind(rows[row], values);
            for (int i = 0; i < values.Length; i++)
            {
                Dialect.Bind(command.Parameters[i], values[i]);
            }
            affected[row] = Execute(command);
        }
        return affected;
    }

    /// <summary>Reads all rows of a statement.</summary>
    public List<T> Query<T>(string sql, Func<SqlRow, T> map, params ReadOnlySpan<(string Name, object? Value)> parameters)
    {
        DbCommand command = Prepare(sql, parameters);
        List<T> rows = [];
        using (DbDataReader reader = command.ExecuteReader())
        {
            SqlRow row = Dialect.RowOf(reader);
            while (reader.Read())
            {
                rows.Add(map(row));
            }
        }
        Executed?.Invoke(command);
        return rows;
    }

    /// <summary>Reads the rows of a statement one at a time, with the driver's types. No other statement can run meanwhile.</summary>
    public IEnumerable<object?[]> Stream(string sql)
    {
        using DbDataReader reader = Prepare(sql, []).ExecuteReader();
        while (reader.Read())
        {
            object?[] values = new object?[reader.FieldCount];
            for (int i = 0; i < values.Length; i++)
            {
                values[i] = reader.IsDBNull(i) ? null : reader.GetValue(i);
            }
            yield return values;
        }
    }

    /// <summary>Starts a query whose rows the caller reads. No other statement can run meanwhile.</summary>
    public DbDataReader OpenReader(string sql) => Prepare(sql, []).ExecuteReader();

    /// <summary>Reads the first column of the first row. Returns null if there is no row or the column is null.</summary>
    public long? Scalar(string sql, params ReadOnlySpan<(string Name, object? Value)> parameters)
    {
        DbCommand command = Prepare(sql, parameters);
        long? value;
        using (DbDataReader reader = command.ExecuteReader())
        {
            value = reader.Read() && !reader.IsDBNull(0) ? reader.GetInt64(0) : null;
        }
        Executed?.Invoke(command);
        return value;
    }

    public void Dispose()
    {
        foreach (DbCommand command in _statements.Values)
        {
            command.Dispose();
        }
        connection.Dispose();
    }

    private int Execute(DbCommand command)
    {
        int affected = command.ExecuteNonQuery();
        Executed?.Invoke(command);
        return affected;
    }

    // Sends many executions in one round trip. Otherwise each would wait for the response to the previous one.
    private void ExecuteBatches<TRow>(
        string sql, IReadOnlyList<TRow> rows, ReadOnlySpan<string> names, Action<TRow, object?[]> bind, object?[] values, int[] affected)
    {
        for (int first = 0; first < rows.Count; first += BatchMax)
        {
            using DbBatch batch = connection.CreateBatch();
            int end = Math.Min(rows.Count, first + BatchMax);
            for (int row = first; row < end; row++)
            {
                DbBatchCommand command = batch.CreateBatchCommand();
                command.CommandText = sql;
                bind(rows[row], values);
                for (int i = 0; i < values.Length; i++)
                {
                    DbParameter parameter = command.CreateParameter();
                    parameter.ParameterName = names[i];
                    Dialect.Bind(parameter, values[i]);
                    command.Parameters.Add(parameter);
                }
                batch.BatchCommands.Add(command);
            }
            batch.ExecuteNonQuery();
            for (int row = first; row < end; row++)
            {
                affected[row] = batch.BatchCommands[row - first].RecordsAffected;
            }
        }
    }

    private DbCommand Prepare(string sql, ReadOnlySpan<(string Name, object? Value)> parameters)
    {
        if (!_statements.TryGetValue(sql, out DbCommand? command))
        {
            string[] names = new string[parameters.Length];
            for (int i = 0; i < names.Length; i++)
            {
                names[i] = parameters[i].Name;
            }
            command = Command(sql, names);
        }
        for (int i = 0; i < parameters.Length; i++)
        {
            Dialect.Bind(command.Parameters[i], parameters[i].Value);
        }
        Dialect.BindAmbient(command);
        return command;
    }

    private DbCommand Command(string sql, ReadOnlySpan<string> names)
    {
        if (_statements.TryGetValue(sql, out DbCommand? known))
        {
            return known;
        }
#pragma warning disable CA2100 // Every statement is a constant of this folder; values travel as parameters.
        DbCommand command = connection.CreateCommand();
        command.CommandText = sql;
#pragma warning restore CA2100
        foreach (string name in names)
        {
            DbParameter parameter = command.CreateParameter();
            parameter.ParameterName = name;
            command.Parameters.Add(parameter);
        }
        _statements.Add(sql, command);
        return command;
    }
}
