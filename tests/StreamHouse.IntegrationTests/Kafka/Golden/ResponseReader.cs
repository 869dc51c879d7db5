using System.Buffers.Text;
using StreamHouse.Kafka;
using StreamHouse.KafkaCodec;

namespace StreamHouse.IntegrationTests.Kafka.Golden;

/// <summary>A struct of a response. Values are long, bool, string (also for ids), byte[], <see cref="WireStruct"/>, lists of these, or null.</summary>
/// <param name="Fields">Names and values in the order of the wire.</param>
/// <param name="Tags">Tagged fields by their number.</param>
internal sealed record WireStruct(List<KeyValuePair<string, object?>> Fields, Dictionary<int, object?> Tags)
{
    public object? this[string name] => Fields.Find(f => f.Key == name).Value;

    /// <summary>Returns a copy with another value in one field.</summary>
    public WireStruct With(string name, object? value) =>
        this with { Fields = [.. Fields.Select(f => f.Key == name ? KeyValuePair.Create(name, value) : f)] };
}

/// <summary>Reads responses with the product's codec, as the schema describes them.</summary>
internal sealed class ResponseReader(ApiSchema api, short version)
{
    private readonly bool _flexible = api.Flexible.Contains(version);

    /// <summary>Reads a frame without its length.</summary>
    /// <exception cref="KafkaFormatException">The bytes are not a response of this API and version.</exception>
    public WireStruct Read(byte[] frame, out int correlationId)
    {
        KafkaReader reader = new(frame);
        correlationId = ResponseHeader.Read(ref reader, (ApiKey)api.Key, version).CorrelationId;
        WireStruct response = Struct(ref reader, api.Response);
        return reader.Remaining == 0 ? response : throw new KafkaFormatException($"{reader.Remaining} bytes follow the response.");
    }

    private WireStruct Struct(ref KafkaReader reader, StructSchema schema)
    {
        WireStruct value = new([], []);
        foreach (FieldSchema field in schema.Fields.Where(f => f.Tag is null && f.Versions.Contains(version)))
        {
            value.Fields.Add(KeyValuePair.Create(field.Name, Field(ref reader, field)));
        }
        for (uint left = _flexible ? reader.ReadUnsignedVarint() : 0; left > 0; left--)
        {
            KafkaReader tagged = reader.ReadTaggedField(out uint tag);
            if (schema.Fields.FirstOrDefault(f => f.Tag == tag) is { } field)
            {
                value.Tags.Add((int)tag, Field(ref tagged, field));
            }
        }
        return value;
    }

    private object? Field(ref KafkaReader reader, FieldSchema field)
    {
        if (!field.IsArray)
        {
            return Element(ref reader, field);
        }
        int count = reader.ReadNullableCount(_flexible, 1);
        if (count < 0)
        {
            return null;
        }
        List<object?> elements = [];
        for (int i = 0; i < count; i++)
        {
            elements.Add(Element(ref reader, field));
        }
        return elements;
    }

    private object? Element(ref KafkaReader reader, FieldSchema field) => field.Type switch
    {
        "string" => reader.ReadNullableString(_flexible),
        "bytes" or "memory" => reader.ReadNullableBytes(_flexible),
        "uuid" => Base64Url.EncodeToString(reader.ReadUuid().ToByteArray(bigEndian: true)),
        "bool" => reader.ReadBool(),
        "int8" => (long)reader.ReadInt8(),
        "int16" or "error" => (long)reader.ReadInt16(),
        "uint16" => (long)reader.ReadUInt16(),
        "int32" => (long)reader.ReadInt32(),
        "int64" => reader.ReadInt64(),
        "float64" => reader.ReadFloat64(),
        _ when field is { Nullable: not null, IsArray: false } && reader.ReadInt8() < 0 => null,
        _ => Struct(ref reader, field.Struct!),
    };
}
