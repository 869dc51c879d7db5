using Avro;
using Avro.Specific;

namespace StreamHouse.Tests.Client.Schemas;

/// <summary>A generated record with a renamed field, and a field whose default is a record.</summary>
public sealed class AvroParcel : ISpecificRecord
{
    public const string FullName = "StreamHouse.Tests.Client.Schemas.AvroParcel";

    private static readonly Schema Own = Schema.Parse($$$"""
        {"type":"record","name":"{{{FullName}}}","fields":[
          {"name":"number","aliases":["id"],"type":"int","default":0},
          {"name":"order","type":{{{new AvroOrder().Schema}}},"default":{"id":5,"note":""}}]}
        """);

    private readonly object[] _fields = new object[2];

    public Schema Schema => Own;

    public object Get(int fieldPos) => _fields[fieldPos];

    public void Put(int fieldPos, object fieldValue) => _fields[fieldPos] = fieldValue;
}
