using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using StreamHouse.Registry.Catalogs;

namespace StreamHouse.Registry.Parsing;

/// <summary>Handles Confluent's <c>metadata</c> and <c>ruleSet</c>. The registry stores them for the clients, and runs no rule.</summary>
internal static partial class SchemaMetadata
{
    private const int CharsMax = 64 * 1024;

    /// <summary>Returns an object with sorted members and without null ones, or null if it has no content.</summary>
    public static string? Tidy(string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            return null;
        }
        try
        {
            using JsonDocument document = text.Length <= CharsMax ? JsonDocument.Parse(text) : throw new JsonException();
            if (document.RootElement.EnumerateObject().All(static member => IsEmpty(member.Value)))
            {
                return null;
            }
            if (!document.RootElement.EnumerateObject().All(HasKnownShape))
            {
                throw new RegistryException(
                    RegistryError.InvalidSchema, "The metadata's tags and properties must be objects. The rules must be lists.");
            }
            ArrayBufferWriter<byte> bytes = new();
            using (Utf8JsonWriter json = new(bytes))
            {
                Write(json, document.RootElement);
            }
            return Encoding.UTF8.GetString(bytes.WrittenSpan);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new RegistryException(
                RegistryError.InvalidSchema, $"The metadata and the rule set must be JSON objects of up to {CharsMax} characters.");
        }
    }

    /// <summary>Removes the version number that Confluent's registry adds to the properties.</summary>
    public static string? WithoutVersion(string? metadata) =>
        metadata is null ? null : Tidy(VersionProperty().Replace(metadata, ""));

    /// <summary>Whether the metadata has all of these properties.</summary>
    public static bool Has(string? metadata, IEnumerable<(string? Key, string? Value)> wanted)
    {
        using JsonDocument document = JsonDocument.Parse(metadata ?? "{}");
        return document.RootElement.TryGetProperty("properties", out JsonElement all) && all.ValueKind == JsonValueKind.Object
            && wanted.All(pair => all.TryGetProperty(pair.Key ?? "", out JsonElement value) && value.ToString() == pair.Value);
    }

    /// <summary>Returns the texts that a guid covers: the tags, the properties and the sensitive names.</summary>
    public static List<string> TextsOf(string metadata)
    {
        using JsonDocument document = JsonDocument.Parse(metadata);
        List<string> texts = [];
        foreach (string name in (string[])["tags", "properties", "sensitive"])
        {
            texts.AddRange(document.RootElement.TryGetProperty(name, out JsonElement part) ? Flatten(part) : []);
        }
        return texts;
    }

    // It matches the tidy form, with the comma before or after the property.
    [GeneratedRegex("""
        ,"confluent:version":"\d+"|(?<=\{)"confluent:version":"\d+",?
        """)]
    private static partial Regex VersionProperty();

    private static IEnumerable<string> Flatten(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Object => element.EnumerateObject().SelectMany(static member => Flatten(member.Value).Prepend(member.Name)),
        JsonValueKind.Array => element.EnumerateArray().SelectMany(Flatten),
        _ => [element.ToString()],
    };

    // Clients fail at a schema whose metadata has another shape.
    private static bool HasKnownShape(JsonProperty member) => member.Value.ValueKind == JsonValueKind.Null || member.Name switch
    {
        "tags" or "properties" => member.Value.ValueKind == JsonValueKind.Object,
        "sensitive" or "migrationRules" or "domainRules" or "encodingRules" => member.Value.ValueKind == JsonValueKind.Array,
        _ => true,
    };

    private static bool IsEmpty(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Object => element.GetPropertyCount() == 0,
        JsonValueKind.Array => element.GetArrayLength() == 0,
        _ => element.ValueKind == JsonValueKind.Null,
    };

    private static void Write(Utf8JsonWriter json, JsonElement element)
    {
        if (element.ValueKind != JsonValueKind.Object)
        {
            element.WriteTo(json);
            return;
        }
        json.WriteStartObject();
        foreach (JsonProperty member in element.EnumerateObject().Where(static m => !IsEmpty(m.Value))
            .OrderBy(static m => m.Name, StringComparer.Ordinal))
        {
            json.WritePropertyName(member.Name);
            Write(json, member.Value);
        }
        json.WriteEndObject();
    }
}
