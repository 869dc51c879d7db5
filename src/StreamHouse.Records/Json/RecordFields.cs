using System.Runtime.CompilerServices;
using System.Text.Json;
using StreamHouse.PlainText;

namespace StreamHouse.Records.Json;

/// <summary>
/// Reads one record from a JSON object: as a person writes it, or as streamctl, the console or HTTP exports it. An export is known by its offset.
/// </summary>
internal struct RecordFields
{
    private static readonly byte[][] Names = JsonField.NamesOf(Enum.GetNames<Name>().Select(JsonNamingPolicy.CamelCase.ConvertName));

    private Members _members;

    private enum Name
    {
        Value, Key, Headers, Partition, Offset, TimestampMs, Topic, Timestamp, Encoding, KeyEncoding, ValueEncoding, KeyBase64, ValueBase64,
        StoredBase64, Format, ValueBytes, IsCut, IsMasked, DecodedKey, KeySchemaId, ValueSchemaId, KeyJson, ValueJson, Problem,
    }

    private readonly bool IsExport => this[Name.Offset].IsSet;

    private readonly JsonField this[Name name] => _members[(int)name];

    /// <exception cref="RecordJsonException">The record is invalid or incomplete.</exception>
    public static IncomingRecord Read(JsonField record, FieldEncodings encodings, string where)
    {
        RecordFields fields = default;
        return record.Kind != JsonTokenType.StartObject ? throw new RecordJsonException($"'{where}' must be an object."
                + (record.Kind == JsonTokenType.StartArray ? " To turn an array into lines, use jq -c '.[]'." : ""))
            : record.Split(Names, fields._members) is { } unknown ? throw new RecordJsonException(
                $"'{where}.{unknown}' is unknown. A record has the fields key, value, headers, partition, timestamp, encoding and keyEncoding.")
            : fields.ToRecord(encodings, where);
    }

    private readonly IncomingRecord ToRecord(FieldEncodings encodings, string where)
    {
        if (this[Name.IsCut].Kind == JsonTokenType.True || this[Name.IsMasked].Kind == JsonTokenType.True)
        {
            throw Incomplete(where, this[Name.IsCut].Kind == JsonTokenType.True ? "was cut" : "was masked");
        }
        string? ofValue = TextOf(Name.Encoding, where), ofKey = TextOf(Name.KeyEncoding, where);
        FieldEncodings own = (ofValue ?? ofKey) is null ? encodings : encodings.With(ofValue, ofKey, $"{where}.");
        int? partition = (int?)this[Name.Partition].Number($"{where}.partition", 0, int.MaxValue);
        return new IncomingRecord(
            IsExport ? null : partition, this[Name.Key].DecodeOr(this[Name.KeyBase64], own.Key, $"{where}.key"), ValueOf(own, where), TimeOf(where),
            RecordHeadersJson.Read(this[Name.Headers], IsExport ? encodings.Key : own.Key, $"{where}.headers"))
        {
            Source = IsExport && partition is { } source ? (source, this[Name.Offset].Number($"{where}.offset", 0, long.MaxValue) ?? 0) : null,
        };
    }

    private readonly ReadOnlyMemory<byte>? ValueOf(FieldEncodings encodings, string where)
    {
        JsonField value = this[Name.Value];
        if (TextOf(Name.Format, where) is { } format && this[Name.StoredBase64].Decode(FieldEncoding.Base64, $"{where}.storedBase64") is { } stored
            && (format != "json" || IsUnedited(value.Text.Span, stored.Span)))
        {
            return stored;
        }
        if (value.IsMissing && !this[Name.ValueBase64].IsSet)
        {
            throw new RecordJsonException($"'{where}.value' is missing. For a record without a value, use null.");
        }
        FieldEncoding encoding = TextOf(Name.Format, where) switch
        {
            "avro" or "protobuf" or "messagepack" => throw Incomplete(where, "was decoded"),
            "json" => FieldEncoding.Json,
            "text" => FieldEncoding.String,
            _ when TextOf(Name.ValueEncoding, where) is { } named => encodings.With(named, null, $"{where}.").Value,
            _ when encodings is { AcceptsAnyValue: true, Value: FieldEncoding.String } && value.Kind != JsonTokenType.String => FieldEncoding.Json,
            _ => encodings.Value,
        };
        return value.DecodeOr(this[Name.ValueBase64], encoding, $"{where}.value");
    }

    private readonly long? TimeOf(string where)
    {
        if (this[Name.TimestampMs].IsSet)
        {
            return this[Name.TimestampMs].Number($"{where}.timestampMs", -1, Times.MsMax);
        }
        JsonField time = this[Name.Timestamp];
        if (time.Kind != JsonTokenType.String)
        {
            long? ms = time.IsMissing ? null : time.Number($"{where}.timestamp", IsExport ? -1 : 0, Times.MsMax);
            return IsExport || ms is null || Times.Doubt(ms.Value) is not { } doubt ? ms
                : throw new RecordJsonException($"'{where}.timestamp': {ms} {doubt} 'timestampMs' takes any number as it is.");
        }
        try
        {
            return Times.Parse(TextOf(Name.Timestamp, where)!, DateTimeOffset.UtcNow).ToUnixTimeMilliseconds() is >= 0 and var parsed
                ? parsed : throw new FormatException("It is before 1970.");
        }
        catch (FormatException e)
        {
            throw new RecordJsonException($"'{where}.timestamp': {e.Message}");
        }
    }

    private readonly string? TextOf(Name name, string where) =>
        this[name].IsMissing ? null : this[name].String($"{where}.{System.Text.Encoding.UTF8.GetString(Names[(int)name])}");

    // The export has turned line ends into spaces. After any other change, the value that the person sees counts.
    private static bool IsUnedited(ReadOnlySpan<byte> value, ReadOnlySpan<byte> stored)
    {
        Span<byte> exported = stored.Trim(" \t\r\n"u8).ToArray();
        exported.Replace((byte)'\n', (byte)' ');
        exported.Replace((byte)'\r', (byte)' ');
        return value.SequenceEqual(exported);
    }

    private static RecordJsonException Incomplete(string where, string cause) =>
        new($"'{where}' {cause} for its export, and lacks the stored bytes. Export it with 'streamctl consume --output json'.");

    [InlineArray((int)Name.Problem + 1)]
    private struct Members
    {
        private JsonField _first;
    }
}
