using Pair = (StreamHouse.Schemas.Json.SchemaNode A, StreamHouse.Schemas.Json.SchemaNode B);

namespace StreamHouse.Schemas.Json;

/// <summary>Finds schemas that differ only in annotations. They are compatible, however intricate they are. It does not recurse.</summary>
internal sealed class SchemaEquality(WorkBudget budget)
{
    private readonly Dictionary<Pair, bool> _known = [];

    public bool AreEqual(SchemaNode a, SchemaNode b)
    {
        Dictionary<Pair, Pair?> parents = new() { [(a, b)] = null };
        for (Queue<Pair> queue = new([(a, b)]); queue.TryDequeue(out Pair pair);)
        {
            budget.Spend(4);
            bool isKnown = _known.TryGetValue(pair, out bool isEqual);
            if (isEqual || pair.A == pair.B)
            {
                continue;
            }

            if (isKnown || !HaveEqualKeywords(pair.A, pair.B))
            {
                for (Pair? at = pair; at is { } different; at = parents[different])
                {
                    _known[different] = false;
                }

                return false;
            }

            foreach (Pair child in Children(pair.A, pair.A).Zip(Children(pair.B, pair.A)))
            {
                budget.Spend(1);
                if (parents.TryAdd(child, pair))
                {
                    queue.Enqueue(child);
                }
            }
        }

        foreach (Pair pair in parents.Keys)
        {
            _known[pair] = true;
        }

        return true;
    }

    private static SchemaNode?[] Singles(SchemaNode node) =>
    [
        node.Items, node.Contains, node.UnevaluatedItems, node.AdditionalProperties, node.UnevaluatedProperties, node.PropertyNames, node.Not,
        node.If, node.Then, node.Else,
    ];

    private static SchemaNode[] Children(SchemaNode node, SchemaNode order) =>
    [
        .. Singles(node).OfType<SchemaNode>(), .. node.PrefixItems, .. node.AllOf, .. node.AnyOf, .. node.OneOf,
        .. node.PatternProperties.Select(pair => pair.Schema), .. order.Properties.Keys.Select(name => node.Properties[name]),
        .. order.DependentSchemas.Keys.Select(name => node.DependentSchemas[name]),
    ];

    private static object ShapeOf(SchemaNode node) => (node.Types, node.Limits, node.EvaluatesContained, node.PrefixItems.Length, node.AllOf.Length,
        node.AnyOf.Length, node.OneOf.Length, node.PatternProperties.Length, node.Values?.Count, node.Properties.Count, node.Required.Length,
        node.DependentRequired.Count, node.DependentSchemas.Count);

    private bool HaveEqualKeywords(SchemaNode a, SchemaNode b) => ShapeOf(a).Equals(ShapeOf(b))
        && Singles(a).Select(node => node is null).SequenceEqual(Singles(b).Select(node => node is null))
        && Paid(a.Pattern?.Text) == b.Pattern?.Text
        && a.PatternProperties.Select(pair => Paid(pair.Pattern.Text)).SequenceEqual(b.PatternProperties.Select(pair => pair.Pattern.Text))
        && a.Required.Select(Paid).SequenceEqual(b.Required)
        && a.Values?.Keys.All(key => b.Values!.ContainsKey(Paid(key)!)) != false
        && a.Properties.Keys.All(name => b.Properties.ContainsKey(Paid(name)!))
        && a.DependentSchemas.Keys.All(name => b.DependentSchemas.ContainsKey(Paid(name)!))
        && a.DependentRequired.All(pair =>
            b.DependentRequired.TryGetValue(Paid(pair.Key)!, out string[]? names) && pair.Value.Select(Paid).SequenceEqual(names));

    private string? Paid(string? text)
    {
        budget.SpendOn(text);
        return text;
    }
}
