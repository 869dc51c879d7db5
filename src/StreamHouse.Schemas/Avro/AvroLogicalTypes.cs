using System.Buffers;
using System.Text;
using System.Text.Json;
using Avro;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Avro;

/// <summary>
/// Hides logical types from Avro's parser, which refuses some valid ones, such as a <c>uuid</c> of type <c>fixed</c>. It also refuses invalid ones,
/// which readers must ignore.
/// </summary>
internal static class AvroLogicalTypes
{
    private const string Property = "logicalType";
    private const string Hidden = "hidden-";

    /// <summary>Returns the schema with names that the parser does not know in place of its logical types.</summary>
    public static string Hide(string schema)
    {
        using JsonDocument document = JsonDocument.Parse(schema, new JsonDocumentOptions { MaxDepth = JsonValues.DepthMax });
        ArrayBufferWriter<byte> text = new();
        using (Utf8JsonWriter json = new(text))
        {
            Copy(document.RootElement, json);
        }
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }

    /// <summary>The name of the logical type that <see cref="Hide"/> has hidden in a part of a schema. Null if it has none.</summary>
    public static string? NameOf(Schema schema) =>
        schema is LogicalSchema logical ? logical.LogicalTypeName[Hidden.Length..] : schema.GetProperty(Hidden + Property)?.Trim('"');

    private static void Copy(JsonElement element, Utf8JsonWriter json)
    {
        if (element.ValueKind == JsonValueKind.Array)
        {
            json.WriteStartArray();
            foreach (JsonElement item in element.EnumerateArray())
            {
                Copy(item, json);
            }
            json.WriteEndArray();
        }
        else if (element.ValueKind == JsonValueKind.Object)
        {
            CopyObject(element, json);
        }
        else
        {
            element.WriteTo(json);
        }
    }

    private static void CopyObject(JsonElement element, Utf8JsonWriter json)
    {
        // A complex type gets a property of its own. So a reference to its name has the logical type too.
        bool isComplex = element.TryGetProperty("type", out JsonElement type) && type.ValueKind == JsonValueKind.String
            && type.GetString() is "fixed" or "record" or "enum" or "array" or "map";
        json.WriteStartObject();
        foreach (JsonProperty property in element.EnumerateObject())
        {
            if (!property.NameEquals(Property))
            {
                json.WritePropertyName(property.Name);
                Copy(property.Value, json);
            }
            else if (property.Value.ValueKind == JsonValueKind.String)
            {
                json.WriteString(isComplex ? Hidden + Property : Property, (isComplex ? "" : Hidden) + property.Value.GetString());
            }
        }
        json.WriteEndObject();
    }
}
