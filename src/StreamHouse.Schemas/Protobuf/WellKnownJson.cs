using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>
/// The special JSON of Google's well-known types, such as a string for a Timestamp. The decoder writes the others as ordinary messages, so both
/// forms are accepted. JSON that fits both is an ordinary message.
/// </summary>
internal static class WellKnownJson
{
    public const string NullName = "google.protobuf.NullValue";

    private static readonly Dictionary<string, MessageDescriptor> Types = new[]
    {
        Timestamp.Descriptor, Duration.Descriptor, FieldMask.Descriptor, Struct.Descriptor, Value.Descriptor, ListValue.Descriptor,
    }.ToDictionary(type => type.FullName);

    private static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithRecursionLimit(WireReader.DepthMax));

    public static bool IsWrapper(ProtoMessage message) => message.FullName.StartsWith("google.protobuf.", StringComparison.Ordinal)
        && message.Fields is [{ Name: "value", Message: null, IsRepeated: false }];

    /// <summary>Whether null is a value of the field. In other fields it means that they are absent.</summary>
    public static bool TakesNull(ProtoField field) => !field.IsRepeated && field.TypeName is NullName or "google.protobuf.Value";

    public static bool HasOwnForm(ProtoMessage message, JsonElement json) => Types.ContainsKey(message.FullName)
        && (json.ValueKind != JsonValueKind.Object || message.FullName switch
        {
            "google.protobuf.Struct" => !IsDecodedStruct(json),
            "google.protobuf.Value" => !IsDecodedValue(json),
            _ => false,
        });

    /// <summary>Returns a Timestamp as a string of JSON. Null for other messages, and outside the years 1 to 9999.</summary>
    public static string? FormatTimestamp(ProtoMessage message, ReadOnlySpan<byte> payload) =>
        message.FullName == Timestamp.Descriptor.FullName
        && Timestamp.Parser.ParseFrom(payload) is { Seconds: >= -62_135_596_800 and <= 253_402_300_799, Nanos: >= 0 and < 1_000_000_000 } time
            ? JsonFormatter.Default.Format(time) : null;

    /// <summary>Returns null if the JSON does not fit.</summary>
    public static byte[]? Encode(ProtoMessage message, JsonElement json)
    {
        try
        {
            return json.ValueKind == JsonValueKind.Null && message.FullName != Value.Descriptor.FullName ? null
                : Parser.Parse(json.GetRawText(), Types[message.FullName]).ToByteArray();
        }
        catch (Exception e) when (e is IOException or ArgumentException or FormatException or OverflowException)
        {
            return null;
        }
    }

    private static bool IsDecodedStruct(JsonElement json) => json.GetPropertyCount() == 1 && json.TryGetProperty("fields", out JsonElement fields)
        && fields.ValueKind == JsonValueKind.Object && fields.EnumerateObject().All(pair => IsDecodedValue(pair.Value));

    private static bool IsDecodedValue(JsonElement json) => json.ValueKind == JsonValueKind.Object && json.GetPropertyCount() == 1
        && json.EnumerateObject().First().Name is "null_value" or "number_value" or "string_value" or "bool_value" or "struct_value" or "list_value";
}
