using System.Text.Json;

namespace StreamHouse.Schemas.Json;

/// <summary>Turns a document into <see cref="SchemaNode"/>s, and links its <c>$ref</c>s. The depth of the JSON limits the recursion.</summary>
internal sealed class SchemaCompiler(SchemaSource source)
{
    private const int NodesMax = 100_000;
    private const int HeightMax = 100;
    private const int PatternSizeMax = 250_000;
    private const int AddressCharsMax = 4_000_000;

    private readonly ReferenceResolver _resolver = new(new WorkBudget(AddressCharsMax));
    private readonly WorkBudget _patternSize = new(PatternSizeMax);
    private readonly Dictionary<string, Pattern> _patterns = [];
    private readonly Dictionary<(SchemaSource, int), SchemaNode> _nodes = [];
    private readonly Queue<(SchemaNode Node, SchemaResource Resource, string Reference)> _links = [];

    /// <summary>A <c>$ref</c> can point at JSON outside the known keywords, also in another document. Ids and anchors there do not count.</summary>
    private bool _isLinking;

    public static InvalidDataException Invalid(SchemaNode node, string problem) => new($"The JSON schema is invalid at {node.Path}: {problem}.");

    public SchemaNode Compile()
    {
        try
        {
            SchemaNode root = Read(source.Top.Root, source.Top, null, "#");
            _isLinking = true;
            while (_links.TryDequeue(out (SchemaNode Node, SchemaResource Resource, string Reference) link))
            {
                (SchemaResource resource, JsonElement target) = _resolver.Find(link.Resource, link.Reference)
                    ?? throw Invalid(link.Node, $"the $ref '{CompactJson.Shown(link.Reference)}' is neither in the schema nor among its references");
                link.Node.AllOf = [Read(target, resource, null, link.Reference), .. link.Node.AllOf];
            }

            foreach (SchemaNode node in _nodes.Values)
            {
                Measure(node, 1);
            }

            return root;
        }
        catch (BudgetSpentException)
        {
            throw new InvalidDataException("The JSON schema has too many or too long addresses in $id and $ref.");
        }
    }

    public SchemaNode Read(JsonElement schema, SchemaResource resource, SchemaNode? parent, string step)
    {
        int offset = resource.Source.OffsetOf(schema);
        if (resource.Source.Nodes.TryGetValue(offset, out SchemaNode? node) || _nodes.TryGetValue((resource.Source, offset), out node))
        {
            return node;
        }

        _nodes[(resource.Source, offset)] = node = _nodes.Count < NodesMax
            ? new(parent, step)
            : throw new InvalidDataException($"The JSON schema has more than {NodesMax} subschemas.");
        if (!_isLinking)
        {
            source.Nodes[offset] = node;
        }

        if (schema.ValueKind is JsonValueKind.True or JsonValueKind.False)
        {
            node.Types = schema.GetBoolean() ? JsonTypes.All : JsonTypes.None;
            return node;
        }

        KeywordValues values =
            schema.ValueKind == JsonValueKind.Object ? new(schema, node) : throw Invalid(node, "a schema must be an object or a boolean");
        resource = _isLinking ? resource : Identify(schema, values, resource, isTop: parent is null);

        // Before 2019-09 the keywords beside a $ref have no effect. They must still be valid, and other $refs can point into them.
        bool isOnlyRef = resource.Draft < Draft.Of2019 && values.Text("$ref") is not null;
        new KeywordReader(this, resource, values, isOnlyRef ? new(parent, step) : node).Read();

        // Dynamic references are bound to their first target.
        string? dynamic =
            resource.Draft switch { Draft.Of2019 => values.Text("$recursiveRef"), Draft.Of2020 => values.Text("$dynamicRef"), _ => null };
        foreach (string reference in new[] { values.Text("$ref"), dynamic }.OfType<string>())
        {
            _links.Enqueue((node, resource, reference));
        }

        return node;
    }

    public Pattern PatternOf(string text, SchemaNode node)
    {
        try
        {
            return _patterns.GetValueOrDefault(text) ?? (_patterns[text] = new(text, _patternSize));
        }
        catch (FormatException e)
        {
            throw Invalid(node, $"the pattern '{CompactJson.Shown(text)}' is refused: {e.Message}");
        }
        catch (BudgetSpentException)
        {
            throw Invalid(node, $"the patterns have more than {PatternSizeMax} parts once their repetitions are written out. Use maxLength instead");
        }
    }

    private static int Measure(SchemaNode node, int depth)
    {
        if (node.Height == 0 && depth <= HeightMax)
        {
            node.Height = -1;
            int below = 0;
            foreach (SchemaNode next in node.InPlace)
            {
                below = Math.Max(below, Measure(next, depth + 1));
            }

            node.Height = below + 1;
        }

        return node.Height switch
        {
            < 0 => throw Invalid(node, "a $ref leads back here without entering a property or an item"),
            0 or > HeightMax => throw Invalid(node, $"a chain of $ref, allOf and the like is longer than {HeightMax}"),
            _ => node.Height,
        };
    }

    /// <summary>Notes the id and the anchors of a schema. Returns the resource of its content.</summary>
    private SchemaResource Identify(JsonElement schema, KeywordValues values, SchemaResource resource, bool isTop)
    {
        string? id = values.Text(resource.Draft == Draft.Four ? "id" : "$id");
        bool counts = isTop || resource.Draft >= Draft.Of2019 || values.Text("$ref") is null;
        if (counts && id is [not '#', ..] && _resolver.Absolute(resource.Address, id) is { } address)
        {
            resource = new(source, schema, address, SchemaSource.DraftOf(schema) ?? resource.Draft);
            source.Resources.TryAdd(address.AbsoluteUri, resource);
            source.Top = isTop ? resource : source.Top;
        }

        string?[] anchors = [id?.Split('#', 2).ElementAtOrDefault(1), values.Text("$anchor"), values.Text("$dynamicAnchor")];
        foreach (string anchor in anchors.OfType<string>())
        {
            resource.Anchors.TryAdd(anchor, schema);
        }

        return resource;
    }
}
