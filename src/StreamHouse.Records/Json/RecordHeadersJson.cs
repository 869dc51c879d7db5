using System.Runtime.CompilerServices;
using System.Text.Json;

namespace StreamHouse.Records.Json;

/// <summary>Reads a record's headers: <c>{"name":"value"}</c>, or <c>[{"key":"name","value":"value"}]</c> to keep order and repeated names.</summary>
internal static class RecordHeadersJson
{
    private static readonly byte[][] Names = JsonField.NamesOf(["key", "name", "value", "valueBase64", "valueEncoding"]);

    public static RecordHeader[] Read(JsonField headers, FieldEncoding encoding, string where) => headers.Kind switch
    {
        JsonTokenType.None or JsonTokenType.Null => [],
        JsonTokenType.StartObject => ReadObject(headers, encoding, where),
        JsonTokenType.StartArray => ReadArray(headers, encoding, where),
        _ => throw new RecordJsonException($"'{where}' must be an object or an array."),
    };

    private static RecordHeader[] ReadObject(JsonField headers, FieldEncoding encoding, string where)
    {
        var read = new List<RecordHeader>();
        Utf8JsonReader reader = headers.Open();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            string name = reader.GetString()!;
            read.Add(new RecordHeader(name, JsonField.Take(headers.Text, ref reader).Decode(encoding, $"{where}.{name}")));
        }
        return [.. read];
    }

    private static RecordHeader[] ReadArray(JsonField headers, FieldEncoding encoding, string where)
    {
        var read = new List<RecordHeader>();
        Utf8JsonReader reader = headers.Open();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            read.Add(ReadOne(JsonField.TakeCurrent(headers.Text, ref reader), encoding, $"{where}[{read.Count}]"));
        }
        return [.. read];
    }

    private static RecordHeader ReadOne(JsonField header, FieldEncoding encoding, string where)
    {
        if (header.Kind != JsonTokenType.StartObject)
        {
            throw new RecordJsonException($"'{where}' must be an object with 'key' and 'value'.");
        }
        Fields fields = default;
        if (header.Split(Names, fields) is { } unknown)
        {
            throw new RecordJsonException($"'{where}.{unknown}' is unknown. A header has the fields key and value.");
        }
        (JsonField key, JsonField value, JsonField base64) = (fields[0].IsMissing ? fields[1] : fields[0], fields[2], fields[3]);
        string name = key.String($"{where}.key") ?? throw new RecordJsonException($"'{where}.key' is missing.");
        encoding = new FieldEncodings(encoding, null).With(fields[4].String($"{where}.valueEncoding"), null, $"{where}.").Value;
        return new RecordHeader(name, value.DecodeOr(base64, encoding, $"{where}.value"));
    }

    [InlineArray(5)]
    private struct Fields
    {
        private JsonField _first;
    }
}
