using System.Data.Common;
using System.Globalization;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Recordings;

/// <summary>Runs writes on the leader's file, notes their statements, and rolls them back. For one thread at a time.</summary>
internal sealed class Recorder(SqlSession session)
{
    /// <summary>The largest entry of the metadata's log.</summary>
    public const int EntryBytesMax = 64 << 20;

    /// <summary>A recording takes no further write beyond this size, or beyond <see cref="WritesMax"/> writes.</summary>
    private const int BatchBytes = 1 << 20;

    private const int WritesMax = 512;

    private readonly sqlite3 _database = ((SqliteConnection)session.Connection).Handle!;
    private readonly Dictionary<string, StatementText> _texts = [];
    private List<RecordedStatement> _statements = [];
    private long _bytes;
    private int _changes;

    /// <summary>Runs waiting writes, each in a savepoint, so that a refused one leaves no statement.</summary>
    /// <param name="next">Returns the next write, or null.</param>
    /// <param name="ran">Receives each write that has run, with its refusal if it has one.</param>
    /// <exception cref="Exception">The file has failed. No write of <paramref name="ran"/> takes effect.</exception>
    public IReadOnlyList<RecordedStatement> Run(Func<SqlWork?> next, List<(SqlWork Work, Exception? Refusal)> ran)
    {
        (_statements, _bytes) = ([], 0);
        Invariant.Check(ran.Count == 0 && session.Executed is null, "One recording is made at a time.");
        try
        {
            session.Execute(session.Dialect.BeginWrite);
            while (_bytes < BatchBytes && ran.Count < WritesMax && next() is { } work)
            {
                ran.Add((work, null));
                ran[^1] = (work, RunInSavepoint(work));
            }
            return _statements;
        }
        catch (DbException e)
        {
            throw session.Dialect.Translate(e, committing: false);
        }
        finally
        {
            new SqlTransactions(session).Rollback();
        }
    }

    private static object Normalize(object? value) => value switch
    {
        null or DBNull => DBNull.Value,
        long or double or string or byte[] => value,
        int or short or uint or byte or bool or Enum => Convert.ToInt64(value, CultureInfo.InvariantCulture),
        _ => throw new ArgumentException($"A recording cannot hold a value of type {value.GetType().Name}."),
    };

    private Exception? RunInSavepoint(SqlWork work)
    {
        (int count, long bytes) = (_statements.Count, _bytes);
        Exception? refusal = null;
        session.Execute("SAVEPOINT one");
        (session.Executed, _changes) = (Note, raw.sqlite3_total_changes(_database));
        try
        {
            work.Run(session);
        }
        catch (Exception e) when (e is not DbException || raw.sqlite3_get_autocommit(_database) == 0)
        {
            refusal = e is DbException error ? session.Dialect.Translate(error, committing: false) : e;
        }
        finally
        {
            session.Executed = null;
        }
        if (refusal is not null)
        {
            session.Execute("ROLLBACK TO one");
            _statements.RemoveRange(count, _statements.Count - count);
            _bytes = bytes;
        }
        session.Execute("RELEASE one");
        return refusal;
    }

    private void Note(DbCommand command)
    {
        int total = raw.sqlite3_total_changes(_database);
        (int changes, _changes) = (total - _changes, total);
        if (!_texts.TryGetValue(command.CommandText, out StatementText? text))
        {
            text = new(command.CommandText, [.. command.Parameters.Cast<DbParameter>().Select(p => p.ParameterName)]);
            _texts.Add(text.Sql, text);
        }
        if (changes == 0 && !text.IsDefinition)
        {
            return;
        }
        object[] values = new object[text.Names.Length];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = Normalize(command.Parameters[i].Value);
            _bytes += 11 + values[i] switch { string s => System.Text.Encoding.UTF8.GetByteCount(s), byte[] b => b.Length, _ => 0 };
        }
        _statements.Add(new(text, values, text.IsDefinition ? 0 : changes));

        // The texts of the statements need room too.
        if (_bytes > EntryBytesMax - BatchBytes)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest, $"One change of the metadata cannot exceed {EntryBytesMax >> 20} MiB. Split it into several.");
        }
    }
}
