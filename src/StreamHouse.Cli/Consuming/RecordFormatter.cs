using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;
using StreamHouse.Records;

namespace StreamHouse.Cli.Consuming;

/// <summary>Writes a record as one line.</summary>
internal abstract class RecordFormatter : IDisposable
{
    /// <summary>Creates the formatter for an output format.</summary>
    /// <param name="format">The format.</param>
    /// <param name="keySeparator">With raw: the text between key and value. Null omits the key.</param>
    /// <param name="nullText">With raw: the text of a key or value that is null. Null writes nothing.</param>
    public static RecordFormatter Of(OutputFormat format, string? keySeparator, string? nullText) => format switch
    {
        OutputFormat.Plain => new PlainFormatter(),
        OutputFormat.Json => new JsonFormatter(),
        OutputFormat.Raw => new RawFormatter(keySeparator, nullText),
        _ => throw new ArgumentOutOfRangeException(nameof(format), format, null),
    };

    /// <summary>Writes a record and a line end.</summary>
    public abstract void Write(IBufferWriter<byte> output, string topic, int partition, in Record record, in DecodedRecord decoded);

    /// <summary>Releases buffers.</summary>
    public virtual void Dispose()
    {
    }
}

/// <summary>Writes the bytes of values unchanged.</summary>
internal sealed class RawFormatter(string? keySeparator, string? nullText) : RecordFormatter
{
    private readonly byte[] _null = Encoding.UTF8.GetBytes(nullText ?? "");
    private readonly byte[]? _separator = keySeparator is null ? null : Encoding.UTF8.GetBytes(keySeparator);

    public override void Write(IBufferWriter<byte> output, string topic, int partition, in Record record, in DecodedRecord decoded)
    {
        if (_separator is { } separator)
        {
            output.Write(record.Key.IsNull ? _null : record.Key.Span);
            output.Write(separator);
        }
        output.Write(record.Value.IsNull ? _null : record.Value.Span);
        output.Write("\n"u8);
    }
}

/// <summary>
/// Writes partition@offset, time, key, value and headers, separated by tabs. Escapes control characters, because a terminal would obey them.
/// </summary>
internal sealed class PlainFormatter : RecordFormatter
{
    public override void Write(IBufferWriter<byte> output, string topic, int partition, in Record record, in DecodedRecord decoded)
    {
        Utf8.TryWrite(output.GetSpan(96), $"{partition}@{record.Offset}\t{TimeText.Format(record.Timestamp)}\t", out int written);
        output.Advance(written);
        WritePart(output, record.Key, decoded.Key.Json.Span);
        output.Write("\t"u8);
        WritePart(output, record.Value, decoded.Value.Json.Span);
        foreach (RecordHeaderView header in record.Headers)
        {
            output.Write("\t"u8);
            ForeignText.Write(output, header.Key);
            output.Write("="u8);
            WriteOptional(output, header.Value);
        }
        output.Write("\n"u8);
    }

    // Decoded JSON stays valid, so that it can be produced again.
    private static void WritePart(IBufferWriter<byte> output, OptionalBytes stored, ReadOnlySpan<byte> json)
    {
        if (json.IsEmpty)
        {
            WriteOptional(output, stored);
            return;
        }
        if (!json.ContainsAnyExceptInRange((byte)' ', (byte)'~'))
        {
            output.Write(json);
            return;
        }
        Encoding.UTF8.GetBytes(ForeignText.PrintableCode(Encoding.UTF8.GetString(json)), output);
    }

    private static void WriteOptional(IBufferWriter<byte> output, OptionalBytes bytes)
    {
        if (bytes.IsNull)
        {
            output.Write("(null)"u8);
            return;
        }
        ForeignText.Write(output, bytes.Span);
    }
}

/// <summary>Writes one JSON object per line. Bytes that are not UTF-8 appear as base64, in a property with another name.</summary>
internal sealed class JsonFormatter : RecordFormatter
{
    private Utf8JsonWriter? _json;

    /// <summary>The delivery of the next record, if it comes from a queue.</summary>
    public Client.ReceivedRecord? Delivery { get; set; }

    public override void Write(IBufferWriter<byte> output, string topic, int partition, in Record record, in DecodedRecord decoded)
    {
        if (_json is null)
        {
            // Skip validation: WriteBytes has already checked the strings.
            _json = new Utf8JsonWriter(output, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true });
        }
        else
        {
            _json.Reset(output);
        }
        _json.WriteStartObject();
        _json.WriteString("topic"u8, topic);
        _json.WriteNumber("partition"u8, partition);
        _json.WriteNumber("offset"u8, record.Offset);
        if (Delivery is { } delivery)
        {
            _json.WriteString("receipt"u8, delivery.Receipt);
            _json.WriteNumber("deliveries"u8, delivery.Deliveries);
        }
        _json.WriteNumber("timestampMs"u8, record.Timestamp);
        WriteBytes("key"u8, "keyBase64"u8, record.Key);
        WriteBytes("value"u8, "valueBase64"u8, record.Value);
        _json.WriteStartArray("headers"u8);
        foreach (RecordHeaderView header in record.Headers)
        {
            _json.WriteStartObject();
            WriteBytes("name"u8, "nameBase64"u8, header.Key);
            WriteBytes("value"u8, "valueBase64"u8, header.Value);
            _json.WriteEndObject();
        }
        _json.WriteEndArray();
        WriteDecoded("keySchemaId"u8, "keyJson"u8, decoded.Key);
        WriteDecoded("valueSchemaId"u8, "valueJson"u8, decoded.Value);
        if ((decoded.Value.Problem ?? decoded.Key.Problem) is { } problem)
        {
            _json.WriteString("problem"u8, problem);
        }
        _json.WriteEndObject();
        _json.Flush();
        output.Write("\n"u8);
    }

    public override void Dispose()
    {
        _json?.Dispose();
        base.Dispose();
    }

    private void WriteDecoded(ReadOnlySpan<byte> idName, ReadOnlySpan<byte> name, in PayloadDecoding decoded)
    {
        if (decoded.SchemaId is { } id)
        {
            _json!.WriteNumber(idName, id);
        }
        if (!decoded.Json.IsEmpty)
        {
            _json!.WritePropertyName(name);
            _json.WriteRawValue(decoded.Json.Span, skipInputValidation: true);
        }
    }

    private void WriteBytes(ReadOnlySpan<byte> name, ReadOnlySpan<byte> base64Name, OptionalBytes bytes)
    {
        if (bytes.IsNull)
        {
            _json!.WriteNull(name);
        }
        else if (Utf8.IsValid(bytes.Span))
        {
            _json!.WriteString(name, bytes.Span);
        }
        else
        {
            _json!.WriteBase64String(base64Name, bytes.Span);
        }
    }
}
