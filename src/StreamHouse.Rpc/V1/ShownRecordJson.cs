using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Google.Protobuf;

namespace StreamHouse.Rpc.V1;

/// <summary>Writes a shown record as one line of JSON. The HTTP API and the .NET client use the same form.</summary>
internal static class ShownRecordJson
{
    public static JsonWriterOptions Options => new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Whether the value is a complete JSON document.</summary>
    public static bool HasJson(this ShownRecord record) =>
        !record.IsValueCut && record.Format is ShownFormat.Json or ShownFormat.MessagePack or ShownFormat.Avro or ShownFormat.Protobuf;

    /// <summary>Writes the record without a line break.</summary>
    public static void WriteLine(this ShownRecord record, IBufferWriter<byte> output)
    {
        using Utf8JsonWriter json = new(output, Options);
        record.Write(json);
    }

    public static void Write(this ShownRecord record, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteNumber("partition", record.Partition);
        json.WriteNumber("offset", record.Offset);
        json.WriteNumber("timestamp", record.TimestampMs);
        WriteBytes(json, "key", record.HasKey ? record.Key : null);
        if (record.HasJson())
        {
            // JSON has line breaks only between its tokens.
            byte[] value = record.Value.ToByteArray();
            value.AsSpan().Replace((byte)'\n', (byte)' ');
            value.AsSpan().Replace((byte)'\r', (byte)' ');
            json.WritePropertyName("value");
            json.WriteRawValue(value, skipInputValidation: true);
        }
        else
        {
            WriteBytes(json, "value", record.HasValue ? record.Value : null);
        }
        json.WriteStartArray("headers");
        foreach (Header header in record.Headers)
        {
            json.WriteStartObject();
            json.WriteString("key", header.Key);
            WriteBytes(json, "value", header.HasValue ? header.Value : null);
            json.WriteEndObject();
        }
        json.WriteEndArray();
        json.WriteString("format", record.Format == ShownFormat.Unspecified ? "null" : record.Format.ToString().ToLowerInvariant());
        json.WriteNumber("valueBytes", record.ValueBytes);
        json.WriteBoolean("isCut", record.IsValueCut || record.IsKeyOrHeaderCut);
        json.WriteBoolean("isMasked", record.IsMasked);
        if (record.DecodedKey.Length > 0)
        {
            json.WriteString("decodedKey", record.DecodedKey);
        }
        if (StoredBytesOf(record) is { } stored)
        {
            json.WriteBase64String("storedBase64", stored.Span);
        }
        if (record.Problem.Length > 0)
        {
            json.WriteString("problem", record.Problem);
        }
        json.WriteEndObject();
    }

    // An import needs them if the value was decoded, or if the line cannot hold its white space.
    private static ByteString? StoredBytesOf(ShownRecord record) => record.HasStoredValue ? record.StoredValue
        : record is { Format: ShownFormat.Json, IsValueCut: false, IsMasked: false, Value.Span: var json }
            && (json.ContainsAny("\r\n"u8) || json.Trim(" \t"u8).Length < json.Length) ? record.Value : null;

    private static void WriteBytes(Utf8JsonWriter json, string name, ByteString? bytes)
    {
        if (bytes is null)
        {
            json.WriteNull(name);
        }
        else if (Utf8.IsValid(bytes.Span))
        {
            json.WriteString(name, bytes.Span);
        }
        else
        {
            json.WriteBase64String($"{name}Base64", bytes.Span);
        }
    }
}
