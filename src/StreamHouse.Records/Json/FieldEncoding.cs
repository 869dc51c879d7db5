namespace StreamHouse.Records.Json;

/// <summary>How JSON represents the bytes of a record's key, value or header.</summary>
internal enum FieldEncoding
{
    /// <summary>A string. The bytes are its UTF-8 encoding.</summary>
    String,

    /// <summary>A string with the bytes in base64.</summary>
    Base64,

    /// <summary>Any JSON value. The bytes are its text. For values of records only.</summary>
    Json,
}

/// <summary>Encodings of a record's key, value and headers.</summary>
/// <param name="Value">Encoding of the value.</param>
/// <param name="AskedKey">Encoding of the key and of header values, string or base64. Null if the client did not choose one.</param>
internal readonly record struct FieldEncodings(FieldEncoding Value, FieldEncoding? AskedKey)
{
    /// <summary>Whether a value that is no string is stored as its JSON text, without the encoding <c>json</c>.</summary>
    public bool AcceptsAnyValue { get; init; }

    /// <summary>Encoding of the key and of header values. Without a choice of the client: base64 if the value is base64, otherwise string.</summary>
    public FieldEncoding Key => AskedKey ?? (Value == FieldEncoding.Base64 ? FieldEncoding.Base64 : FieldEncoding.String);

    /// <summary>Parses <c>encoding</c> and <c>keyEncoding</c>. Errors name them with the prefix <paramref name="where"/>.</summary>
    public static FieldEncodings Parse(string? encoding, string? keyEncoding, string where = "") =>
        new FieldEncodings(FieldEncoding.String, null).With(encoding, keyEncoding, where);

    /// <summary>Returns these encodings with the given ones replaced.</summary>
    public FieldEncodings With(string? encoding, string? keyEncoding, string where)
    {
        FieldEncoding value = encoding switch
        {
            null => Value,
            "string" => FieldEncoding.String,
            "base64" => FieldEncoding.Base64,
            "json" => FieldEncoding.Json,
            _ => throw new RecordJsonException($"'{where}encoding' is '{encoding}'. It must be string, base64 or json."),
        };
        FieldEncoding? key = keyEncoding switch
        {
            null => AskedKey,
            "string" => FieldEncoding.String,
            "base64" => FieldEncoding.Base64,
            _ => throw new RecordJsonException($"'{where}keyEncoding' is '{keyEncoding}'. It must be string or base64."),
        };
        return this with { Value = value, AskedKey = key };
    }
}
