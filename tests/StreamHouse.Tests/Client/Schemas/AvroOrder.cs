using Avro;
using Avro.Specific;

namespace StreamHouse.Tests.Client.Schemas;

/// <summary>A record as Avro's generator writes one.</summary>
public sealed class AvroOrder : ISpecificRecord
{
    public const string FullName = "StreamHouse.Tests.Client.Schemas.AvroOrder";

    private static readonly Schema Own = Schema.Parse($$"""
        {"type":"record","name":"{{FullName}}","fields":[{"name":"id","type":"long"},{"name":"note","type":"string","default":"none"}]}
        """);

    public Schema Schema => Own;

    public long Id { get; set; }

    public string Note { get; set; } = "";

    public object Get(int fieldPos) => fieldPos == 0 ? Id : Note;

    public void Put(int fieldPos, object fieldValue) => (Id, Note) = fieldPos == 0 ? ((long)fieldValue, Note) : (Id, (string)fieldValue);
}
