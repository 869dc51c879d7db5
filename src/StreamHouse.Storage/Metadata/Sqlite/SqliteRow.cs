using System.Buffers.Text;
using System.Text;
using Microsoft.Data.Sqlite;

namespace StreamHouse.Storage.Metadata.Sqlite;

/// <summary>
/// Reads values straight from SQLite. The driver's checks take several times as long as the query itself. It still gets each value that it would
/// refuse, so the errors are its own. Valid only while the reader is open.
/// </summary>
internal sealed unsafe class SqliteRow(SqliteDataReader reader, SqlDialect dialect) : SqlRow(reader, dialect)
{
    private const int NullType = 5;

    private static readonly delegate* unmanaged[Cdecl]<nint, int, int> TypeOf =
        (delegate* unmanaged[Cdecl]<nint, int, int>)SqliteNative.FindExport("sqlite3_column_type");

    private static readonly delegate* unmanaged[Cdecl]<nint, int, long> NumberOf =
        (delegate* unmanaged[Cdecl]<nint, int, long>)SqliteNative.FindExport("sqlite3_column_int64");

    private static readonly delegate* unmanaged[Cdecl]<nint, int, byte*> TextOf =
        (delegate* unmanaged[Cdecl]<nint, int, byte*>)SqliteNative.FindExport("sqlite3_column_text");

    private static readonly delegate* unmanaged[Cdecl]<nint, int, int> BytesOf =
        (delegate* unmanaged[Cdecl]<nint, int, int>)SqliteNative.FindExport("sqlite3_column_bytes");

    private readonly nint _statement = reader.Handle?.DangerousGetHandle() ?? 0;

    /// <summary>False if an application that embeds the server has chosen another build of SQLite.</summary>
    public static bool IsSupported => TypeOf is not null;

    public override long Long(int column) =>
        NumberOf(_statement, column) is var value && (value != 0 || !IsNull(column)) ? value : base.Long(column);

    public override int Int(int column) => checked((int)Long(column));

    public override string Text(int column) => Utf8(column) is { IsEmpty: false } text ? Encoding.UTF8.GetString(text) : base.Text(column);

    public override Guid Guid(int column)
    {
        ReadOnlySpan<byte> text = Utf8(column);
        return Utf8Parser.TryParse(text, out Guid id, out int length) && length == text.Length ? id : base.Guid(column);
    }

    public override bool IsNull(int column) => TypeOf(_statement, column) == NullType;

    private ReadOnlySpan<byte> Utf8(int column) => new(TextOf(_statement, column), BytesOf(_statement, column));
}
