using Avro;
using Avro.Generic;
using Avro.IO;
using Avro.Specific;

namespace StreamHouse.Client.Schemas.Formats;

/// <summary>Reads generic records, and lets <see cref="BoundedAvroDecoder"/> limit how deep they nest.</summary>
internal sealed class GenericAvroReader(Schema writer, Schema reader) : DefaultReader(writer, reader)
{
    private readonly AvroResolution _resolution = new();

    protected override object ReadRecord(object reuse, Avro.RecordSchema writerSchema, Schema readerSchema, Decoder dec) =>
        BoundedAvroDecoder.Nested(dec, () => base.ReadRecord(reuse, _resolution.Prepare(writerSchema, readerSchema), readerSchema, dec));

    protected override void Skip(Schema writerSchema, Decoder d) => BoundedAvroDecoder.Nested(d, () =>
    {
        base.Skip(writerSchema, d);
        return d;
    });
}

/// <summary>Reads generated records, with the same limit as <see cref="GenericAvroReader"/>.</summary>
internal sealed class SpecificAvroReader(Schema writer, Schema reader) : SpecificDefaultReader(writer, reader)
{
    private readonly AvroResolution _resolution = new();

    protected override object ReadRecord(object reuse, Avro.RecordSchema writerSchema, Schema readerSchema, Decoder dec) =>
        BoundedAvroDecoder.Nested(dec, () => base.ReadRecord(reuse, _resolution.Prepare(writerSchema, readerSchema), readerSchema, dec));

    protected override void Skip(Schema writerSchema, Decoder d) => BoundedAvroDecoder.Nested(d, () =>
    {
        base.Skip(writerSchema, d);
        return d;
    });
}
