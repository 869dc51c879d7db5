using System.Text.Json;

namespace StreamHouse.Schemas.Json;

/// <summary>The types of JSON values. Every value has exactly one.</summary>
[Flags]
internal enum JsonTypes
{
    None = 0,
    Null = 1,
    Boolean = 2,
    Integer = 4,
    Fraction = 8,
    String = 16,
    Array = 32,
    Object = 64,
    Number = Integer | Fraction,
    All = 127,
}

/// <summary>A lower or upper bound of numbers.</summary>
internal readonly record struct NumberBound(JsonNumber Value, bool IsExclusive)
{
    /// <summary>
    /// Whether this bound admits all that <paramref name="other"/> admits. The direction is 1 for lower bounds, and -1 for upper ones.
    /// </summary>
    public bool Admits(NumberBound other, int direction)
    {
        int order = other.Value.CompareTo(Value) * direction;
        return order > 0 || (order == 0 && (other.IsExclusive || !IsExclusive));
    }
}

/// <summary>The least and the most characters, items or properties.</summary>
internal readonly record struct CountRange(int Min, int Max)
{
    public static CountRange Any => new(0, int.MaxValue);

    public bool Contains(int count) => count >= Min && count <= Max;

    public CountRange Intersect(CountRange other) => new(Math.Max(Min, other.Min), Math.Min(Max, other.Max));
}

/// <summary>The keywords of a schema that are plain values.</summary>
internal sealed record ValueLimits
{
    public static ValueLimits None { get; } = new();

    public NumberBound? Minimum { get; init; }

    public NumberBound? Maximum { get; init; }

    public JsonNumber? MultipleOf { get; init; }

    public CountRange Length { get; init; } = CountRange.Any;

    public CountRange Items { get; init; } = CountRange.Any;

    public CountRange Contains { get; init; } = new(1, int.MaxValue);

    public CountRange Properties { get; init; } = CountRange.Any;

    public bool HasUniqueItems { get; init; }
}

/// <summary>A schema or subschema in one form for all drafts. It does not change after its document is parsed.</summary>
internal sealed class SchemaNode(SchemaNode? parent, string step)
{
    private static readonly Dictionary<string, SchemaNode> NoSchemas = [];
    private static readonly Dictionary<string, string[]> NoNames = [];

    public static SchemaNode Anything { get; } = new(null, "#") { Height = 1 };

    public JsonTypes Types { get; set; } = JsonTypes.All;

    /// <summary>The values of <c>enum</c> and <c>const</c>, by <see cref="CompactJson.KeyOf"/>.</summary>
    public Dictionary<string, JsonElement>? Values { get; set; }

    public ValueLimits Limits { get; set; } = ValueLimits.None;

    public Pattern? Pattern { get; set; }

    /// <summary>The annotation <c>format</c>. Only examples use it.</summary>
    public string? Format { get; set; }

    public SchemaNode[] PrefixItems { get; set; } = [];

    /// <summary>The schema of the items after <see cref="PrefixItems"/>.</summary>
    public SchemaNode? Items { get; set; }

    public SchemaNode? Contains { get; set; }

    /// <summary>Whether the items that fit <see cref="Contains"/> count as evaluated, as they do since 2020-12.</summary>
    public bool EvaluatesContained { get; set; }

    public SchemaNode? UnevaluatedItems { get; set; }

    public Dictionary<string, SchemaNode> Properties { get; set; } = NoSchemas;

    public (Pattern Pattern, SchemaNode Schema)[] PatternProperties { get; set; } = [];

    public SchemaNode? AdditionalProperties { get; set; }

    public SchemaNode? UnevaluatedProperties { get; set; }

    public SchemaNode? PropertyNames { get; set; }

    public string[] Required { get; set; } = [];

    public Dictionary<string, string[]> DependentRequired { get; set; } = NoNames;

    public Dictionary<string, SchemaNode> DependentSchemas { get; set; } = NoSchemas;

    /// <summary>The schemas of <c>allOf</c>, and the target of <c>$ref</c>.</summary>
    public SchemaNode[] AllOf { get; set; } = [];

    public SchemaNode[] AnyOf { get; set; } = [];

    public SchemaNode[] OneOf { get; set; } = [];

    public SchemaNode? Not { get; set; }

    public SchemaNode? If { get; set; }

    public SchemaNode? Then { get; set; }

    public SchemaNode? Else { get; set; }

    /// <summary>The length of the longest chain of <see cref="InPlace"/> schemas, with this one. Zero until it is measured.</summary>
    public int Height { get; set; }

    /// <summary>The subschemas that apply to the same value as this one.</summary>
    public IEnumerable<SchemaNode> InPlace =>
        [.. AllOf, .. AnyOf, .. OneOf, .. DependentSchemas.Values, .. new[] { Not, If, Then, Else }.OfType<SchemaNode>()];

    /// <summary>The place in its document, such as <c>#/properties/price</c>.</summary>
    public string Path => parent is null ? CompactJson.Shown(step) : $"{parent.Path}/{CompactJson.Shown(step)}";

    public static string StepOf(string keyword, string name) =>
        $"{keyword}/{name.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal)}";

    public static JsonTypes TypeOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => JsonTypes.Object,
        JsonValueKind.Array => JsonTypes.Array,
        JsonValueKind.String => JsonTypes.String,
        JsonValueKind.Number => JsonNumber.Of(value).IsInteger ? JsonTypes.Integer : JsonTypes.Fraction,
        JsonValueKind.Null => JsonTypes.Null,
        _ => JsonTypes.Boolean,
    };

    public static string NameOf(JsonTypes types) => types == JsonTypes.None
        ? "no value"
        : string.Join(" or ", (types.HasFlag(JsonTypes.Fraction) ? types | JsonTypes.Number : types).ToString().Split(", ")).ToLowerInvariant();

    public SchemaNode? ItemAt(int index) => index < PrefixItems.Length ? PrefixItems[index] : Items;
}
