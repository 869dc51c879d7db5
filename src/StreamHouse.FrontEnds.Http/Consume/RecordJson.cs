using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using StreamHouse.Contracts;
using StreamHouse.Records;
using StreamHouse.Records.Json;
using StreamHouse.Services.Budgets;

namespace StreamHouse.FrontEnds.Http.Consume;

/// <summary>
/// Writes records as JSON. If bytes do not fit the requested encoding (not UTF-8, not JSON), they are written as base64 and marked with
/// <c>valueEncoding</c> or <c>keyEncoding</c>.
/// </summary>
internal static class RecordJson
{
    // The length of \u0000.
    private const int EscapeBytes = 6;

    // To escape a text at once, the writer would rent six times its size.
    private const int PieceBytes = 64 << 10;

    // Escapes and headers make JSON several times larger than its record.
    private static readonly long RecordBytesMax = MemoryBudget.RecordJson.Limit;

    /// <summary>Leaves non-ASCII letters unescaped. That is safe because responses are never embedded in HTML.</summary>
    public static JsonWriterOptions Options { get; } = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    /// <summary>Writes a record as an object. <paramref name="partition"/> is for streams with records of several partitions.</summary>
    public static void Write(Utf8JsonWriter json, in Record record, FieldEncodings encodings, int? partition = null)
    {
        json.WriteStartObject();
        WriteFields(json, record, encodings, partition);
        json.WriteEndObject();
    }

    /// <summary>Writes a record into an object that the caller has begun.</summary>
    public static void WriteFields(Utf8JsonWriter json, in Record record, FieldEncodings encodings, int? partition)
    {
        long end = json.BytesCommitted + json.BytesPending + RecordBytesMax;
        if (partition is { } number)
        {
            json.WriteNumber("partition"u8, number);
        }
        json.WriteNumber("offset"u8, record.Offset);
        json.WriteNumber("timestamp"u8, record.Timestamp);
        if (!WriteField(json, "key"u8, record.Key, encodings.Key, end))
        {
            json.WriteString("keyEncoding"u8, "base64"u8);
        }
        if (!WriteField(json, "value"u8, record.Value, encodings.Value, end))
        {
            json.WriteString("valueEncoding"u8, "base64"u8);
        }
        if (record.HeaderCount > 0)
        {
            WriteHeaders(json, record, encodings.Key, end);
        }
    }

    private static void WriteHeaders(Utf8JsonWriter json, in Record record, FieldEncoding encoding, long end)
    {
        json.WriteStartArray("headers"u8);
        foreach (RecordHeaderView header in record.Headers)
        {
            json.WriteStartObject();
            json.WriteString("key"u8, header.KeyText);
            if (!WriteField(json, "value"u8, header.Value, encoding, end))
            {
                json.WriteString("valueEncoding"u8, "base64"u8);
            }
            json.WriteEndObject();
            ThrowIfPast(json, end);
        }
        json.WriteEndArray();
    }

    private static void WriteLongText(Utf8JsonWriter json, ReadOnlySpan<byte> name, ReadOnlySpan<byte> text, long end)
    {
        if ((long)text.Length * EscapeBytes > RecordBytesMax)
        {
            // Such a text may be refused, so find that out before it takes memory.
            ThrowIfPast(json, end - text.Length - ((EscapeBytes - 1) * CountLongEscapes(text)));
        }
        json.WritePropertyName(name);
        for (; text.Length > PieceBytes; text = text[PieceBytes..])
        {
            json.WriteStringValueSegment(text[..PieceBytes], isFinalSegment: false);
            ThrowIfPast(json, end);
        }
        json.WriteStringValueSegment(text, isFinalSegment: true);
    }

    private static long CountLongEscapes(ReadOnlySpan<byte> text)
    {
        long count = 0;
        foreach (byte one in text)
        {
            count += one is < 0x20 and not (8 or 9 or 10 or 12 or 13) ? 1 : 0;
        }
        return count;
    }

    private static void ThrowIfPast(Utf8JsonWriter json, long end)
    {
        if (json.BytesCommitted + json.BytesPending > end)
        {
            throw new BrokerException(
                BrokerErrorCode.BatchTooLarge,
                $"As JSON, a record has more than {RecordBytesMax} bytes, which is the limit for this server's memory. Use encoding=base64, gRPC or Kafka.");
        }
    }

    // Returns false if the bytes did not fit the encoding and were written as base64.
    private static bool WriteField(Utf8JsonWriter json, ReadOnlySpan<byte> name, OptionalBytes bytes, FieldEncoding encoding, long end)
    {
        if (bytes.IsNull)
        {
            json.WriteNull(name);
            return true;
        }
        switch (encoding)
        {
            case FieldEncoding.String when bytes.Span.Length > PieceBytes && Utf8.IsValid(bytes.Span):
                WriteLongText(json, name, bytes.Span, end);
                return true;
            case FieldEncoding.String when Utf8.IsValid(bytes.Span):
                json.WriteString(name, bytes.Span);
                return true;
            case FieldEncoding.Json when IsJson(bytes.Span):
                json.WritePropertyName(name);
                json.WriteRawValue(bytes.Span, skipInputValidation: true);
                return true;
            default:
                json.WriteBase64String(name, bytes.Span);
                return encoding == FieldEncoding.Base64;
        }
    }

    private static bool IsJson(ReadOnlySpan<byte> bytes)
    {
        if (!Utf8.IsValid(bytes))
        {
            return false;
        }
        try
        {
            var reader = new Utf8JsonReader(bytes);
            while (reader.Read())
            {
            }
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
