using System.Data.Common;

namespace StreamHouse.Storage.Metadata;

/// <summary>The current row of a query.</summary>
internal class SqlRow(DbDataReader reader, SqlDialect dialect)
{
    public virtual long Long(int column) => reader.GetInt64(column);

    public virtual int Int(int column) => reader.GetInt32(column);

    public double Double(int column) => reader.GetDouble(column);

    public virtual string Text(int column) => reader.GetString(column);

    public string? TextOrNull(int column) => IsNull(column) ? null : Text(column);

    public virtual Guid Guid(int column) => dialect.DecodeGuid(reader, column);

    public Guid? GuidOrNull(int column) => IsNull(column) ? null : Guid(column);

    public byte[] Bytes(int column) => reader.GetFieldValue<byte[]>(column);

    public virtual bool IsNull(int column) => reader.IsDBNull(column);
}
