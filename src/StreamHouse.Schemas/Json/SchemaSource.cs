using System.Runtime.InteropServices;
using System.Text.Json;

namespace StreamHouse.Schemas.Json;

internal enum Draft
{
    Four,
    Six,
    Seven,
    Of2019,
    Of2020,
}

/// <summary>The JSON of one document, and all in it that a <c>$ref</c> can name. It does not change after the document is parsed.</summary>
internal sealed class SchemaSource
{
    /// <summary>The base of documents without an <c>$id</c>. Addresses are only compared, and never opened.</summary>
    private static readonly Uri DefaultBase = new("schema://registry/");

    public SchemaSource(JsonElement root, IReadOnlyList<(string Name, SchemaSource Source)> references)
    {
        References = references;
        Top = new(this, root, DefaultBase, DraftOf(root) ?? Draft.Seven);
    }

    public IReadOnlyList<(string Name, SchemaSource Source)> References { get; }

    public SchemaResource Top { get; set; }

    /// <summary>The subschemas that have an <c>$id</c>, by their absolute address.</summary>
    public Dictionary<string, SchemaResource> Resources { get; } = [];

    /// <summary>The subschemas, by <see cref="OffsetOf"/>.</summary>
    public Dictionary<int, SchemaNode> Nodes { get; } = [];

    /// <summary>Returns the draft that <c>$schema</c> names, or null.</summary>
    public static Draft? DraftOf(JsonElement schema) =>
        schema.ValueKind != JsonValueKind.Object || !schema.TryGetProperty("$schema", out JsonElement name) || name.ValueKind != JsonValueKind.String
            ? null
            : name.GetString()!.TrimEnd('#').Split("://json-schema.org/", 2)[^1] switch
            {
                "draft-04/schema" => Draft.Four,
                "draft-06/schema" => Draft.Six,
                "draft-07/schema" => Draft.Seven,
                "draft/2019-09/schema" => Draft.Of2019,
                "draft/2020-12/schema" => Draft.Of2020,
                _ => null,
            };

    /// <summary>Returns where an element begins in the text. That identifies it.</summary>
    public int OffsetOf(JsonElement element)
    {
        _ = JsonMarshal.GetRawUtf8Value(Top.Root).Overlaps(JsonMarshal.GetRawUtf8Value(element), out int offset);
        return offset;
    }
}

/// <summary>A document, or a subschema with an <c>$id</c>. The <c>$ref</c>s inside it are relative to it.</summary>
internal sealed class SchemaResource(SchemaSource source, JsonElement root, Uri address, Draft draft)
{
    public SchemaSource Source => source;

    public JsonElement Root => root;

    public Uri Address => address;

    public Draft Draft => draft;

    public Dictionary<string, JsonElement> Anchors { get; } = [];
}
