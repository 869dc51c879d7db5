using Microsoft.Data.Sqlite;
using SQLitePCL;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Recordings;

/// <summary>Runs the statements of recordings with the leader's values. For one thread at a time.</summary>
internal sealed class Replayer(SqlSession session) : IDisposable
{
    private readonly SqliteConnection _connection = (SqliteConnection)session.Connection;
    private readonly Dictionary<string, SqliteCommand> _commands = [];

    /// <summary>Runs a recording in the open transaction.</summary>
    /// <exception cref="InvalidDataException">A statement has changed other rows than on the leader.</exception>
    public void Run(Recording recording, long index)
    {
        foreach (RecordedStatement statement in recording.Statements)
        {
            SqliteCommand command = CommandOf(statement.Text);
            for (int i = 0; i < statement.Values.Length; i++)
            {
                command.Parameters[i].Value = statement.Values[i];
            }
            int before = raw.sqlite3_total_changes(_connection.Handle);
            command.ExecuteNonQuery();
            int changes = raw.sqlite3_total_changes(_connection.Handle) - before;
            if (changes != statement.Changes && !statement.Text.IsDefinition)
            {
                throw new InvalidDataException(
                    $"The metadata in {session.Dialect.Source} differs from the leader's: a statement of entry {index} changes {changes} rows "
                    + $"instead of {statement.Changes}.");
            }
        }
    }

    public void Dispose()
    {
        foreach (SqliteCommand command in _commands.Values)
        {
            command.Dispose();
        }
        _commands.Clear();
    }

    private SqliteCommand CommandOf(StatementText text)
    {
        // Another version of the program may list the parameters of the same statement in another order.
        if (_commands.TryGetValue(text.Sql, out SqliteCommand? command) && HasNames(command, text.Names))
        {
            return command;
        }
        command?.Dispose();
        command = _commands[text.Sql] = _connection.CreateCommand();
        command.CommandText = text.Sql;
        Array.ForEach(text.Names, name => command.Parameters.AddWithValue(name, DBNull.Value));
        return command;
    }

    private static bool HasNames(SqliteCommand command, string[] names)
    {
        bool isSame = command.Parameters.Count == names.Length;
        for (int i = 0; isSame && i < names.Length; i++)
        {
            isSame = command.Parameters[i].ParameterName == names[i];
        }
        return isSame;
    }
}
