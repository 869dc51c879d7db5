using System.Globalization;
using System.Text.Json;
using System.Text.Unicode;

namespace StreamHouse.Records.Json;

/// <summary>A value in a JSON text, not decoded yet: its encoding may come later in the text. It refers to the text without a copy.</summary>
internal readonly struct JsonField
{
    private readonly ReadOnlyMemory<byte> _text;

    private JsonField(ReadOnlyMemory<byte> text, JsonTokenType kind)
    {
        _text = text;
        Kind = kind;
    }

    /// <summary>Kind of the value's first token. None if the field is missing.</summary>
    public JsonTokenType Kind { get; }

    public bool IsMissing => Kind == JsonTokenType.None;

    /// <summary>Tools that fill tables write null for a field that a record lacks.</summary>
    public bool IsSet => Kind is not (JsonTokenType.None or JsonTokenType.Null);

    public ReadOnlyMemory<byte> Text => _text;

    /// <summary>Returns a whole text as a value. Only its first token is checked yet.</summary>
    public static JsonField Whole(ReadOnlyMemory<byte> json) => new(json, new JsonField(json, JsonTokenType.None).Open().TokenType);

    /// <summary>Returns the value after the current property name, and moves the reader to the value's end.</summary>
    /// <param name="json">The text that the reader reads.</param>
    /// <param name="reader">Positioned at a property name.</param>
    public static JsonField Take(ReadOnlyMemory<byte> json, ref Utf8JsonReader reader)
    {
        reader.Read();
        return TakeCurrent(json, ref reader);
    }

    /// <summary>Returns the value at the reader's position, and moves the reader to the value's end.</summary>
    public static JsonField TakeCurrent(ReadOnlyMemory<byte> json, ref Utf8JsonReader reader)
    {
        JsonTokenType kind = reader.TokenType;
        int start = (int)reader.TokenStartIndex;
        reader.Skip();
        return new JsonField(json[start..(int)reader.BytesConsumed], kind);
    }

    /// <summary>Decodes the value to bytes. Null for a JSON null or a missing field.</summary>
    public ReadOnlyMemory<byte>? Decode(FieldEncoding encoding, string where)
    {
        if (Kind is JsonTokenType.Null or JsonTokenType.None)
        {
            return null;
        }
        if (encoding == FieldEncoding.Json)
        {
            return Utf8.IsValid(_text.Span) ? _text : throw NotText(where);
        }
        if (Kind != JsonTokenType.String)
        {
            throw new RecordJsonException(
                $"'{where}' must be a string or null with encoding {(encoding == FieldEncoding.Base64 ? "base64" : "string")}.");
        }
        if (encoding != FieldEncoding.Base64 && !_text.Span.Contains((byte)'\\'))
        {
            return Unquote(where);
        }
        Utf8JsonReader reader = Open();
        if (encoding == FieldEncoding.Base64)
        {
            return reader.TryGetBytesFromBase64(out byte[]? bytes) ? bytes : throw new RecordJsonException($"'{where}' is not valid base64.");
        }
        return Unescape(ref reader, where);
    }

    /// <summary>Decodes the value, or else its twin whose name ends with Base64.</summary>
    public ReadOnlyMemory<byte>? DecodeOr(JsonField base64, FieldEncoding encoding, string where) =>
        base64.Kind is JsonTokenType.None or JsonTokenType.Null ? Decode(encoding, where)
            : Kind is JsonTokenType.None or JsonTokenType.Null ? base64.Decode(FieldEncoding.Base64, $"{where}Base64")
            : throw new RecordJsonException($"'{where}' and '{where}Base64' are both set. Remove one.");

    public static byte[][] NamesOf(IEnumerable<string> names) => [.. names.Select(System.Text.Encoding.UTF8.GetBytes)];

    /// <summary>Puts each member of this object at the index of its name. Returns the first unknown name, or null.</summary>
    public string? Split(byte[][] names, Span<JsonField> members)
    {
        Utf8JsonReader reader = Open();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            int at = 0;
            while (!reader.ValueTextEquals(names[at]))
            {
                if (++at == names.Length)
                {
                    return reader.GetString();
                }
            }
            members[at] = Take(_text, ref reader);
        }
        reader.Read(); // throws if the text continues
        return null;
    }

    public string? String(string where) => Kind switch
    {
        JsonTokenType.None or JsonTokenType.Null => null,
        JsonTokenType.String => Text16(where),
        _ => throw new RecordJsonException($"'{where}' must be a string."),
    };

    public long? Number(string where, long min, long max)
    {
        if (Kind is JsonTokenType.None or JsonTokenType.Null)
        {
            return null;
        }
        return long.TryParse(
            _text.Span.EndsWith(".0"u8) ? _text.Span[..^2] : _text.Span.Trim((byte)'"'), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture,
            out long number)
            && number >= min && number <= max
            ? number
            : throw new RecordJsonException($"'{where}' must be a whole number from {min} to {max}.");
    }

    /// <summary>Creates a reader at the value's first token.</summary>
    public Utf8JsonReader Open()
    {
        var reader = new Utf8JsonReader(_text.Span, new JsonReaderOptions { MaxDepth = 80 });
        reader.Read();
        return reader;
    }

    private string Text16(string where) => System.Text.Encoding.UTF8.GetString(Decode(FieldEncoding.String, where)!.Value.Span);

    private ReadOnlyMemory<byte> Unquote(string where)
    {
        ReadOnlyMemory<byte> bytes = _text[1..^1];
        return Utf8.IsValid(bytes.Span) ? bytes : throw NotText(where);
    }

    private static ReadOnlyMemory<byte> Unescape(ref Utf8JsonReader reader, string where)
    {
        byte[] bytes = new byte[reader.ValueSpan.Length];
        try
        {
            return bytes.AsMemory(0, reader.CopyString(bytes));
        }
        catch (InvalidOperationException)
        {
            throw NotText(where); // half a surrogate pair, or bytes that are not UTF-8
        }
    }

    private static RecordJsonException NotText(string where) =>
        new($"'{where}' is not valid UTF-8 text. Save text as UTF-8, not in an encoding such as Windows-1252. Send bytes as base64.");
}
