using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Client.Administration;

namespace StreamHouse.Cli.Shell;

/// <summary>Turns a result into JSON. The result is one of the client's records, an anonymous object, a JSON node, or a list of them.</summary>
internal static class JsonOutput
{
    private static readonly JsonSerializerOptions OneLine = new(AnswerJson.NewOptions()) { Converters = { new Times() } };

    private static readonly JsonSerializerOptions Indented = new(OneLine) { WriteIndented = true, NewLine = "\n" };

    /// <summary>The serializer's first use takes a tenth of a second. This spends it while the command waits for its server.</summary>
    public static void WarmUp() => _ = Task.Run(static () =>
        Document(Join(new { Text = "", Small = 0, Large = 0L, IsSet = false, Time = DateTimeOffset.UnixEpoch, Id = Guid.Empty })));

    /// <summary>Returns indented JSON with a line end.</summary>
    public static byte[] Document(object? result) => [.. JsonSerializer.SerializeToUtf8Bytes(result, Indented), (byte)'\n'];

    /// <summary>Returns JSON in one line, with its line end.</summary>
    public static byte[] Line(object result) => [.. JsonSerializer.SerializeToUtf8Bytes(result, OneLine), (byte)'\n'];

    /// <summary>Returns the fields of several objects as one. A part that is null adds nothing.</summary>
    public static OrderedDictionary<string, object?> Join(params ReadOnlySpan<object?> parts)
    {
        OrderedDictionary<string, object?> fields = [];
        foreach (object? part in parts)
        {
            foreach ((string name, object? value) in FieldsOf(part))
            {
                fields.Add(name, value);
            }
        }
        return fields;
    }

    private static IEnumerable<KeyValuePair<string, object?>> FieldsOf(object? part) => part switch
    {
        null => [],
        OrderedDictionary<string, object?> joined => joined,
        _ => Indented.GetTypeInfo(part.GetType()).Properties.Select(field => KeyValuePair.Create(field.Name, field.Get!(part))),
    };

    private sealed class Times : JsonConverter<DateTimeOffset>
    {
        public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetDateTimeOffset();

        public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
            writer.WriteStringValue(TimeText.Format(value));
    }
}
