using Avro;
using Avro.Generic;
using Avro.IO;
using Avro.Specific;

namespace StreamHouse.Client.Schemas.Formats;

/// <summary>Reads generic records, and lets <see cref="BoundedAvroDecoder"/> limit how deep they nest.</summary>
internal sealed class GenericAvroReader(Schema writer, Schema reader) : DefaultReader(writer, reader)
{
    protected override object ReadRecord(object reuse, Avro.RecordSchema writerSchema, Schema readerSchema, Decoder dec) =>
        ((BoundedAvroDecoder)dec).Nested(() => base.ReadRecord(reuse, writerSchema, readerSchema, dec));

    protected override void Skip(Schema writerSchema, Decoder d) => ((BoundedAvroDecoder)d).Nested(() =>
    {
        base.Skip(writerSchema, d);
        return d;
    });
}

/// <summary>Reads generated records, with the same limit as <see cref="GenericAvroReader"/>.</summary>
internal sealed class SpecificAvroReader(Schema writer, Schema reader) : SpecificDefaultReader(writer, reader)
{
    protected override object ReadRecord(object reuse, Avro.RecordSchema writerSchema, Schema readerSchema, Decoder dec) =>
        ((BoundedAvroDecoder)dec).Nested(() => base.ReadRecord(reuse, writerSchema, readerSchema, dec));

    protected override void Skip(Schema writerSchema, Decoder d) => ((BoundedAvroDecoder)d).Nested(() =>
    {
        base.Skip(writerSchema, d);
        return d;
    });
}
