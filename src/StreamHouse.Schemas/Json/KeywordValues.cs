using System.Text.Json;

namespace StreamHouse.Schemas.Json;

/// <summary>Returns the values of one schema's keywords, and refuses those of the wrong kind. A missing keyword is null.</summary>
internal sealed class KeywordValues(JsonElement schema, SchemaNode node)
{
    private readonly Dictionary<string, JsonElement> _values = schema.EnumerateObject().ToDictionary(member => member.Name, member => member.Value);

    public JsonElement? Any(string keyword) => _values.TryGetValue(keyword, out JsonElement value) ? value : null;

    public string? Text(string keyword) => Of(keyword, JsonValueKind.String, "a string")?.GetString();

    public JsonElement? List(string keyword) => Of(keyword, JsonValueKind.Array, "an array");

    public IEnumerable<JsonProperty> Members(string keyword) =>
        Of(keyword, JsonValueKind.Object, "an object") is { } value ? value.EnumerateObject() : Array.Empty<JsonProperty>();

    public JsonNumber? Number(string keyword) => Of(keyword, JsonValueKind.Number, "a number") is { } value ? JsonNumber.Of(value) : null;

    public bool Flag(string keyword) => Any(keyword)?.ValueKind switch
    {
        null or JsonValueKind.False => false,
        JsonValueKind.True => true,
        _ => throw MustBe(keyword, "true or false"),
    };

    /// <summary>Reads a pair such as <c>minItems</c> and <c>maxItems</c>.</summary>
    public CountRange Range(string min, string max, int least = 0) => new(Count(min) ?? least, Count(max) ?? int.MaxValue);

    public string[] Names(string keyword, JsonElement list) =>
        list.ValueKind == JsonValueKind.Array && list.EnumerateArray().All(name => name.ValueKind == JsonValueKind.String)
            ? [.. list.EnumerateArray().Select(name => name.GetString()!).Distinct().Order(StringComparer.Ordinal)]
            : throw MustBe(keyword, "an array of strings");

    public InvalidDataException MustBe(string keyword, string kind) => SchemaCompiler.Invalid(node, $"'{keyword}' must be {kind}");

    private int? Count(string keyword) => Number(keyword) switch
    {
        null => null,
        { IsInteger: true, Sign: >= 0 } => _values[keyword].TryGetDouble(out double count) ? (int)Math.Min(count, int.MaxValue) : int.MaxValue,
        _ => throw MustBe(keyword, "an integer that is not negative"),
    };

    private JsonElement? Of(string keyword, JsonValueKind kind, string name) =>
        Any(keyword) is not { } value ? null : value.ValueKind == kind ? value : throw MustBe(keyword, name);
}
