using System.Text.Json;

namespace StreamHouse.Schemas.Json;

/// <summary>The values that fit all of some schemas. Its facts hold for each such value, but may admit more.</summary>
internal sealed class Conjunction
{
    private static readonly JsonElement[] Literals = [JsonElement.Parse("null"), JsonElement.Parse("true"), JsonElement.Parse("false")];

    private readonly HashSet<SchemaNode> _members;
    private readonly WorkBudget _budget;

    /// <param name="parts">The schemas, with all that they include by <c>allOf</c> and <c>$ref</c>.</param>
    /// <param name="budget">Pays for the work.</param>
    public Conjunction(List<SchemaNode> parts, WorkBudget budget)
    {
        (Parts, _members, _budget) = (parts, [.. parts], budget);
        foreach (SchemaNode part in parts)
        {
            budget.Spend(4 + part.AnyOf.Length + part.OneOf.Length);
            Array.ForEach(part.Required, budget.SpendOn);
            Types &= part.Types;
            (Length, Items) = (Length.Intersect(part.Limits.Length), Items.Intersect(part.Limits.Items));
            Properties = Properties.Intersect(part.Limits.Properties);
            Required.UnionWith(part.Required);
            Items = part.Items?.Types == JsonTypes.None ? Items.Intersect(new(0, part.PrefixItems.Length)) : Items;
            if (part is { AdditionalProperties.Types: JsonTypes.None, PatternProperties: [] })
            {
                Properties = Properties.Intersect(new(0, part.Properties.Count));
            }

            int chosen = Array.FindIndex(part.OneOf, Has);
            Excluded.AddRange(part.OneOf.Where((_, index) => chosen >= 0 && index != chosen).Append(part.Not).OfType<SchemaNode>());
            OpenChoice ??= part.OneOf.Length > 0 && chosen < 0 ? part.OneOf : part.AnyOf.Length > 0 && !part.AnyOf.Any(Has) ? part.AnyOf : null;
            Values = part.Values is { } values && !(Values?.Count <= values.Count) ? values.Values : Values;
        }

        Properties = Properties.Intersect(new(Required.Count, int.MaxValue));
        if (Values is null && (Types & ~(JsonTypes.Null | JsonTypes.Boolean)) == 0)
        {
            Values = Array.FindAll(Literals, literal => Types.HasFlag(SchemaNode.TypeOf(literal)));
        }
    }

    public List<SchemaNode> Parts { get; }

    public JsonTypes Types { get; } = JsonTypes.All;

    /// <summary>All candidates, if they are few enough to list. A part may still refuse some.</summary>
    public IReadOnlyCollection<JsonElement>? Values { get; }

    public CountRange Length { get; } = CountRange.Any;

    public CountRange Items { get; } = CountRange.Any;

    public CountRange Properties { get; } = CountRange.Any;

    public HashSet<string> Required { get; } = [];

    /// <summary>Schemas that no value fits: those of <c>not</c>, and the other alternatives of a <c>oneOf</c>.</summary>
    public List<SchemaNode> Excluded { get; } = [];

    /// <summary>The alternatives of an <c>anyOf</c> or <c>oneOf</c> of which none is a part yet.</summary>
    public SchemaNode[]? OpenChoice { get; }

    public bool Has(SchemaNode schema) => _members.Contains(schema);

    /// <summary>Returns the schemas that one schema applies to a property.</summary>
    public static List<SchemaNode> SchemasOf(SchemaNode owner, string name, WorkBudget budget)
    {
        budget.SpendOn(name);
        List<SchemaNode> schemas = owner.Properties.TryGetValue(name, out SchemaNode? declared) ? [declared] : [];
        schemas.AddRange(owner.PatternProperties.Where(pair => pair.Pattern.IsMatch(name, budget)).Select(pair => pair.Schema));
        return schemas.Count == 0 && owner.AdditionalProperties is { } additional ? [additional] : schemas;
    }

    public IEnumerable<SchemaNode> SchemasOf(string name) => Parts.SelectMany(part => SchemasOf(part, name, _budget));

    /// <summary>Returns the tightest bound. The direction is 1 for the lower bound, and -1 for the upper one.</summary>
    public NumberBound? Bound(int direction)
    {
        NumberBound? tightest = null;
        foreach (NumberBound bound in Parts.Select(part => direction > 0 ? part.Limits.Minimum : part.Limits.Maximum).OfType<NumberBound>())
        {
            tightest = tightest?.Admits(bound, direction) == false ? tightest : bound;
        }

        bool isLoose = !Types.HasFlag(JsonTypes.Fraction) && tightest is { IsExclusive: true } or { Value.IsInteger: false };
        return isLoose && tightest!.Value.Value.NextInteger(direction) is { } integer ? new(integer, false) : tightest;
    }
}
