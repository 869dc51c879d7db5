namespace StreamHouse.Schemas.Json;

/// <summary>Makes one <see cref="Conjunction"/> for each set of schemas, so that a comparison recognizes where it has been.</summary>
internal sealed class Conjunctions(WorkBudget budget)
{
    private readonly Dictionary<HashSet<SchemaNode>, Conjunction> _known = new(HashSet<SchemaNode>.CreateSetComparer());
    private readonly Dictionary<SchemaNode, Conjunction> _singles = [];
    private readonly Dictionary<SchemaNode, (SchemaNode Schema, bool IsExact)> _rests = [];
    private readonly Dictionary<string, SchemaNode> _requiring = [];

    /// <summary>Returns the schema that only requires a property.</summary>
    public SchemaNode Requiring(string name)
    {
        budget.SpendOn(name);
        return _requiring.GetValueOrDefault(name) ?? (_requiring[name] = new(null, "#") { Required = [name] });
    }

    public Conjunction Of(SchemaNode schema) => _singles.GetValueOrDefault(schema) ?? (_singles[schema] = Of([schema]));

    public Conjunction Of(IEnumerable<SchemaNode?> schemas)
    {
        List<SchemaNode> parts = Flatten(schemas.OfType<SchemaNode>());
        parts = [.. parts.Concat(parts.Select(RestOf).Where(rest => rest?.IsExact == true).Select(rest => rest!.Value.Schema)).Distinct()];
        HashSet<SchemaNode> key = [.. parts];
        return _known.GetValueOrDefault(key) ?? (_known[key] = new(parts, budget));
    }

    /// <summary>
    /// Restates the <c>unevaluated</c> keywords as <c>additionalProperties</c> and <c>items</c>, or returns null without them. If conditions can
    /// evaluate more, the result is not exact, but stricter.
    /// </summary>
    public (SchemaNode Schema, bool IsExact)? RestOf(SchemaNode schema)
    {
        if ((schema.UnevaluatedProperties ?? schema.UnevaluatedItems) is null)
        {
            return null;
        }

        if (_rests.TryGetValue(schema, out (SchemaNode, bool) known))
        {
            return known;
        }

        List<SchemaNode> parts = Flatten([schema]);
        budget.Spend(parts.Sum(part =>
            part.Properties.Keys.Sum(name => 1L + (name.Length / 32)) + part.PatternProperties.Length + part.PrefixItems.Length));
        SchemaNode rest = new(schema, "unevaluated");
        if (parts.All(part => part.AdditionalProperties is null && (part == schema || part.UnevaluatedProperties is null)))
        {
            rest.Properties = parts.SelectMany(part => part.Properties.Keys).Distinct().ToDictionary(name => name, _ => SchemaNode.Anything);
            rest.PatternProperties = [.. parts.SelectMany(part => part.PatternProperties).Select(pair => (pair.Pattern, SchemaNode.Anything))];
            rest.AdditionalProperties = schema.UnevaluatedProperties;
        }

        if (parts.All(part => part.Items is null && (part == schema || part.UnevaluatedItems is null)))
        {
            rest.PrefixItems = [.. Enumerable.Repeat(SchemaNode.Anything, parts.Max(part => part.PrefixItems.Length))];
            rest.Items = schema.UnevaluatedItems;
        }

        return _rests[schema] =
            (rest, parts.All(part => part is { AnyOf: [], OneOf: [], If: null, DependentSchemas.Count: 0, EvaluatesContained: false }));
    }

    private List<SchemaNode> Flatten(IEnumerable<SchemaNode> schemas)
    {
        HashSet<SchemaNode> seen = [];
        List<SchemaNode> parts = [.. schemas.Where(seen.Add)];
        budget.Spend(4);
        for (int i = 0; i < parts.Count; i++)
        {
            budget.Spend(2 + parts[i].AllOf.Length);
            parts.AddRange(parts[i].AllOf.Where(seen.Add));
        }

        return parts;
    }
}
