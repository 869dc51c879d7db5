using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using StreamHouse.IntegrationTests.Kafka.Golden;
using StreamHouse.Kafka;
using StreamHouse.KafkaCodec;

namespace StreamHouse.IntegrationTests.Links;

/// <summary>
/// Turns a recorded response of Apache Kafka back into a frame. Fields are matched by their order on the wire. The recording only describes batches,
/// so that description stands for their bytes.
/// </summary>
internal sealed class RecordedResponse(ApiSchema api, short version)
{
    private readonly bool _flexible = api.Flexible.Contains(version);

    /// <summary>A symbol, such as that of a producer id, always gets the same number.</summary>
    public static long NumberOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.Number ? value.GetInt64() : value.GetString() == "*" ? 0 : BitConverter.ToUInt16(HashOf(value));

    public static Guid IdOf(JsonElement value) => new(HashOf(value).AsSpan(0, 16));

    public static byte[] BytesOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array && value.GetArrayLength() > 0 ? Encoding.UTF8.GetBytes(value.GetRawText()) : [];

    public byte[] Write(int correlationId, RecordedStep step)
    {
        using KafkaBuffer buffer = new();
        KafkaWriter writer = new(buffer);
        int start = KafkaFrame.BeginResponse(ref writer, (ApiKey)api.Key, version, correlationId);
        Struct(buffer, api.Response, step.Expected);
        KafkaFrame.End(ref writer, start);
        return buffer.WrittenSpan.ToArray();
    }

    private static byte[] HashOf(JsonElement value) => SHA256.HashData(Encoding.UTF8.GetBytes(value.GetString()!));

    private void Struct(KafkaBuffer buffer, StructSchema schema, JsonElement value)
    {
        ILookup<bool, JsonProperty> recorded = value.EnumerateObject().ToLookup(p => p.Name.StartsWith("tag", StringComparison.Ordinal));
        FieldSchema[] fields = [.. schema.Fields.Where(f => f.Tag is null && f.Versions.Contains(version))];
        recorded[false].Count().ShouldBe(fields.Length);
        foreach ((FieldSchema field, JsonProperty property) in fields.Zip(recorded[false]))
        {
            Field(buffer, field, property.Value);
        }
        if (!_flexible)
        {
            return;
        }
        KafkaWriter writer = new(buffer);
        writer.WriteUnsignedVarint((uint)recorded[true].Count());
        foreach (JsonProperty property in recorded[true])
        {
            FieldSchema field = schema.Fields.Single(f => property.Name.StartsWith($"tag{f.Tag}:", StringComparison.Ordinal));
            int start = writer.BeginTaggedField((uint)field.Tag!);
            Field(buffer, field, property.Value);
            writer.EndTaggedField(start);
        }
    }

    private void Field(KafkaBuffer buffer, FieldSchema field, JsonElement value)
    {
        JsonElement[] elements = !field.IsArray ? [value] : value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [];
        if (field.IsArray)
        {
            new KafkaWriter(buffer).WriteCount(value.ValueKind == JsonValueKind.Null ? -1 : elements.Length, _flexible);
        }
        Array.ForEach(elements, element => Element(buffer, field, element));
    }

    private void Element(KafkaBuffer buffer, FieldSchema field, JsonElement value)
    {
        KafkaWriter writer = new(buffer);
        switch (field.Type)
        {
            case "string":
                writer.WriteNullableString(value.GetString(), _flexible);
                break;
            case "bytes":
                writer.WriteNullableBytes(value.ValueKind == JsonValueKind.Null ? null : BytesOf(value), _flexible);
                break;
            case "uuid":
                writer.WriteUuid(IdOf(value));
                break;
            case "bool":
                writer.WriteBool(value.ValueKind == JsonValueKind.True);
                break;
            case "int8":
                writer.WriteInt8((sbyte)NumberOf(value));
                break;
            case "int16" or "error":
                writer.WriteInt16((short)NumberOf(value));
                break;
            case "int32":
                writer.WriteInt32((int)NumberOf(value));
                break;
            case "int64":
                writer.WriteInt64(NumberOf(value));
                break;
            default:
                Struct(buffer, field.Struct!, value);
                break;
        }
    }
}
