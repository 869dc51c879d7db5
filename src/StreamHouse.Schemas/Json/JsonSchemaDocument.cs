using System.Text;
using System.Text.Json;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Json;

/// <summary>A JSON schema of draft 4, 6, 7, 2019-09 or 2020-12. Without a known <c>$schema</c> it is draft 7.</summary>
internal sealed class JsonSchemaDocument : ParsedSchema
{
    /// <summary>Each level of a payload takes two levels of its schema.</summary>
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = (2 * JsonValues.DepthMax) + 8 };

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private static readonly SchemaFault AcceptsEverything = new(
        "ACCEPTS_EVERYTHING", "#",
        "The schema has no keyword such as 'type' or 'properties', so it accepts every value. Check that it is a JSON Schema.");

    private readonly SchemaSource _source;
    private readonly JsonPayloadType _type;

    private JsonSchemaDocument(string text, SchemaSource source)
    {
        (Text, _source) = (text, source);
        Root = new SchemaCompiler(source).Compile();
        JsonElement top = source.Top.Root;
        _type = new(Root, top.ValueKind == JsonValueKind.Object && top.TryGetProperty("title", out JsonElement title) ? title.GetString() : null);
    }

    public override SchemaFormat Format => SchemaFormat.Json;

    public override string Text { get; }

    public override string NormalizedText => field ??= CompactJson.Print(_source.Top.Root, sortsKeys: true);

    public SchemaNode Root { get; }

    public override IReadOnlyList<SchemaFault> Doubts =>
        _source.Top.Root is { ValueKind: JsonValueKind.Object } top
        && !top.EnumerateObject().Any(member => PlainText.SchemaKeywords.Contains(member.Name)) ? [AcceptsEverything] : [];

    /// <param name="text">The schema.</param>
    /// <param name="references">The JSON schemas that a <c>$ref</c> can name.</param>
    /// <exception cref="InvalidDataException">The schema is invalid.</exception>
    public static JsonSchemaDocument Parse(string text, IReadOnlyList<NamedSchema> references)
    {
        JsonElement root;
        try
        {
            // The print has no repeated names.
            text = CompactJson.Print(JsonElement.Parse(StrictUtf8.GetBytes(text), Options), sortsKeys: false);
            root = JsonElement.Parse(StrictUtf8.GetBytes(text), Options);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or EncoderFallbackException)
        {
            string problem = e is JsonException syntax
                ? PlainText.JsonText.Describe(syntax) : "A string is not valid Unicode.";
            throw new InvalidDataException($"The JSON schema is not valid JSON. {problem}", e);
        }

        return new(text, new SchemaSource(root, [.. references.Select(reference => (reference.Name, SourceOf(reference)))]));
    }

    /// <summary>Java prints numbers anew, such as <c>1E-7</c> for <c>0.0000001</c>.</summary>
    public override bool IsSpellingOf(ParsedSchema other, bool normalize) =>
        CompactJson.SpellingOf(_source.Top.Root, normalize) == CompactJson.SpellingOf(((JsonSchemaDocument)other)._source.Top.Root, normalize);

    public override IReadOnlyList<SchemaFault> FindFaults(ParsedSchema writer) => SchemaComparer.FindFaults(((JsonSchemaDocument)writer).Root, Root);

    public override PayloadType Select(ref ReadOnlySpan<byte> afterId) => _type;

    public override PayloadType? Find(string name) => name.Length == 0 || name == _type.Name ? _type : null;

    private static SchemaSource SourceOf(NamedSchema reference) => (reference.Schema as JsonSchemaDocument)?._source
        ?? throw new InvalidDataException($"The reference '{CompactJson.Shown(reference.Name)}' is not a JSON schema.");
}
