using System.Data.Common;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Storage.Metadata;

/// <summary>The differences between databases. All other SQL in this folder works on both SQLite and PostgreSQL.</summary>
internal abstract class SqlDialect
{
    /// <summary>The database's location, for messages.</summary>
    public abstract string Source { get; }

    /// <summary>SQL expression for the store's clock, in milliseconds since 1970.</summary>
    public abstract string Now { get; }

    /// <summary>Column type of a UUID.</summary>
    public abstract string UuidType { get; }

    /// <summary>Column type of a JSON document.</summary>
    public abstract string JsonType { get; }

    /// <summary>Column type of bytes.</summary>
    public abstract string BytesType { get; }

    /// <summary>Statement that starts a write transaction.</summary>
    public abstract string BeginWrite { get; }

    /// <summary>Statement that starts a transaction on one snapshot.</summary>
    public abstract string BeginRead { get; }

    /// <summary>
    /// Table expression for the rows of a JSON document: an array of arrays, with one value for each column. A statement can then work on any number of
    /// rows.
    /// </summary>
    /// <param name="parameter">The parameter with the document.</param>
    /// <param name="columns">Names and types of the columns.</param>
    public abstract string RowsOf(string parameter, params ReadOnlySpan<(string Name, string Type)> columns);

    /// <summary>Options of a table whose rows change often. They follow its columns.</summary>
    public virtual string HotTable => "";

    /// <summary>Column type of a name that is part of a key. Names are equal if their characters are, and sort by code point.</summary>
    public virtual string NameType => "text";

    /// <summary>Clause that locks the rows of a query against other writers. Null if the database has only one writer.</summary>
    public virtual string? LockExclusively => null;

    /// <summary>Clause that locks the rows of a query against changes, but allows other shared locks. Null if the database has only one writer.</summary>
    public virtual string? LockShared => null;

    /// <summary>Whether a text may contain U+0000.</summary>
    public virtual bool StoresZeros => true;

    /// <summary>Reads what tells this database from its copies.</summary>
    public virtual IdentityReader Identity { get; } = new();

    /// <summary>Sets a parameter's value, in the form that the driver needs.</summary>
    public abstract void Bind(DbParameter parameter, object? value);

    /// <summary>Reads a UUID column.</summary>
    public abstract Guid DecodeGuid(DbDataReader reader, int column);

    /// <summary>Returns the view of a reader's current row.</summary>
    public virtual SqlRow RowOf(DbDataReader reader) => new(reader, this);

    /// <summary>Like <see cref="Now"/>, but the parameter <c>@stamp</c> counts if the store's clock is over a minute behind it.</summary>
    public string NowOrStamp => field ??= $"CASE WHEN @stamp > {Now} + 60000 THEN @stamp ELSE {Now} END";

    /// <summary>Adds the parameters that every statement can use, such as the clock.</summary>
    public abstract void BindAmbient(DbCommand command);

    /// <summary>
    /// Waits for concurrent commits of the same slices, and locks their lease rows until the transaction ends. The slices must be ordered by topic,
    /// then
    /// partition, to avoid deadlocks.
    /// </summary>
    public abstract void LockLeases(SqlSession session, IReadOnlyList<SliceCommit> slices);

    /// <summary>Inserts many rows in the fastest way. Each has a value for each column.</summary>
    public virtual void Insert(SqlSession session, string table, string[] columns, IReadOnlyList<object?[]> rows)
    {
        string[] names = Array.ConvertAll(columns, column => $"@{column}");
        session.ExecuteMany(
            $"INSERT INTO {table} ({RowPage.Quote(columns)}) VALUES ({string.Join(", ", names)})", rows, names, static (row, values) => row.CopyTo(values, 0));
    }

    /// <summary>Blocks migrations by other processes until the transaction ends.</summary>
    public abstract void LockSchema(SqlSession session);

    /// <summary>Translates a driver's exception into the engine's.</summary>
    /// <param name="error">The driver's exception.</param>
    /// <param name="committing">Whether a commit failed. Its outcome may be unknown.</param>
    public abstract Exception Translate(DbException error, bool committing);
}
