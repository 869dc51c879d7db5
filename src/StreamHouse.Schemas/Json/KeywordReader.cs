using System.Text.Json;

namespace StreamHouse.Schemas.Json;

/// <summary>Fills a node from the keywords that its draft knows. Other keywords are annotations, and so is <c>format</c>.</summary>
internal sealed class KeywordReader(SchemaCompiler compiler, SchemaResource resource, KeywordValues values, SchemaNode node)
{
    private static readonly string[] TextKeywords = ["$schema", "title", "description"];

    private Draft Draft => resource.Draft;

    public void Read()
    {
        foreach (string keyword in TextKeywords)
        {
            values.Text(keyword);
        }

        node.Format = values.Text("format");
        Map("definitions");
        Map("$defs");
        ReadTypes();
        ReadValues();
        ReadLimits();
        ReadItems();
        ReadProperties();
        ReadDependencies();
        (node.AllOf, node.AnyOf, node.OneOf, node.Not) = (Branches("allOf"), Branches("anyOf"), Branches("oneOf"), Schema("not"));
        (SchemaNode? If, SchemaNode?, SchemaNode?) condition = (Schema("if", Draft.Seven), Schema("then", Draft.Seven), Schema("else", Draft.Seven));
        (node.If, node.Then, node.Else) = condition.If is null ? default : condition;
    }

    private void ReadTypes()
    {
        if (values.Any("type") is { } type)
        {
            JsonElement[] names = type.ValueKind == JsonValueKind.Array && type.GetArrayLength() > 0 ? [.. type.EnumerateArray()] : [type];
            node.Types = names.Aggregate(JsonTypes.None, (types, name) => types | TypeOf(name));
        }
    }

    private JsonTypes TypeOf(JsonElement name) => (name.ValueKind == JsonValueKind.String ? name.GetString() : null) switch
    {
        "null" => JsonTypes.Null,
        "boolean" => JsonTypes.Boolean,
        "integer" => JsonTypes.Integer,
        "number" => JsonTypes.Number,
        "string" => JsonTypes.String,
        "array" => JsonTypes.Array,
        "object" => JsonTypes.Object,
        _ => throw values.MustBe("type", "null, boolean, integer, number, string, array or object, or a list of these names"),
    };

    private void ReadValues()
    {
        if (values.List("enum") is { } list)
        {
            node.Values = [];
            foreach (JsonElement value in list.EnumerateArray())
            {
                node.Values.TryAdd(CompactJson.KeyOf(value), value);
            }
        }

        if (Draft >= Draft.Six && values.Any("const") is { } only)
        {
            string key = CompactJson.KeyOf(only);
            node.Values = node.Values?.ContainsKey(key) == false ? [] : new() { [key] = only };
        }
    }

    private void ReadLimits()
    {
        ValueLimits limits = new()
        {
            Minimum = Bound("minimum", "exclusiveMinimum", 1),
            Maximum = Bound("maximum", "exclusiveMaximum", -1),
            MultipleOf = values.Number("multipleOf"),
            Length = values.Range("minLength", "maxLength"),
            Items = values.Range("minItems", "maxItems"),
            Contains = Draft >= Draft.Of2019 ? values.Range("minContains", "maxContains", 1) : ValueLimits.None.Contains,
            Properties = values.Range("minProperties", "maxProperties"),
            HasUniqueItems = values.Flag("uniqueItems"),
        };
        node.Limits =
            limits.MultipleOf?.Sign <= 0 ? throw values.MustBe("multipleOf", "above zero") : limits == ValueLimits.None ? ValueLimits.None : limits;
        node.Pattern = values.Text("pattern") is { } pattern ? compiler.PatternOf(pattern, node) : null;
    }

    /// <summary>In draft 4 the exclusive keyword is a flag. NJsonSchema writes a number there too.</summary>
    private NumberBound? Bound(string keyword, string exclusiveKeyword, int direction)
    {
        bool isFlag = Draft == Draft.Four && values.Any(exclusiveKeyword)?.ValueKind is JsonValueKind.True or JsonValueKind.False;
        NumberBound? bound = values.Number(keyword) is { } value ? new(value, isFlag && values.Flag(exclusiveKeyword)) : null;
        return !isFlag && values.Number(exclusiveKeyword) is { } other && bound?.Admits(new(other, true), direction) != false
            ? new(other, true)
            : bound;
    }

    private void ReadItems()
    {
        SchemaNode? additional = Draft < Draft.Of2020 ? Schema("additionalItems") : null;
        (node.PrefixItems, node.Items) = Draft == Draft.Of2020 ? (List("prefixItems"), Schema("items"))
            : values.Any("items")?.ValueKind == JsonValueKind.Array ? (List("items"), additional)
            : ([], Schema("items"));
        node.Contains = Schema("contains", Draft.Six);
        node.EvaluatesContained = node.Contains is not null && Draft == Draft.Of2020;
        node.UnevaluatedItems = Schema("unevaluatedItems", Draft.Of2019);
    }

    private void ReadProperties()
    {
        node.Properties = Map("properties") ?? node.Properties;
        node.PatternProperties = Map("patternProperties") is { } patterns
            ? [.. patterns.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => (compiler.PatternOf(pair.Key, node), pair.Value))]
            : [];
        node.AdditionalProperties = Schema("additionalProperties");
        node.UnevaluatedProperties = Schema("unevaluatedProperties", Draft.Of2019);
        node.PropertyNames = Schema("propertyNames", Draft.Six);
        node.Required = values.Any("required") is { } names ? values.Names("required", names) : [];
    }

    private void ReadDependencies()
    {
        bool isSplit = Draft >= Draft.Of2019;
        Dictionary<string, string[]> required = [];
        Dictionary<string, SchemaNode> schemas = (isSplit ? Map("dependentSchemas") : null) ?? [];
        string keyword = isSplit ? "dependentRequired" : "dependencies";
        foreach (JsonProperty member in values.Members(keyword))
        {
            if (isSplit || member.Value.ValueKind == JsonValueKind.Array)
            {
                required[member.Name] = values.Names(keyword, member.Value);
            }
            else
            {
                schemas[member.Name] = compiler.Read(member.Value, resource, node, SchemaNode.StepOf(keyword, member.Name));
            }
        }

        node.DependentRequired = required.Count > 0 ? required : node.DependentRequired;
        node.DependentSchemas = schemas.Count > 0 ? schemas : node.DependentSchemas;
    }

    private SchemaNode? Schema(string keyword, Draft since = Draft.Four) =>
        Draft >= since && values.Any(keyword) is { } schema ? compiler.Read(schema, resource, node, keyword) : null;

    private SchemaNode[] List(string keyword) => values.List(keyword) is { } list
        ? [.. list.EnumerateArray().Select((schema, index) => compiler.Read(schema, resource, node, $"{keyword}/{index}"))]
        : [];

    private SchemaNode[] Branches(string keyword) =>
        values.List(keyword)?.GetArrayLength() == 0 ? throw values.MustBe(keyword, "an array of at least one schema") : List(keyword);

    private Dictionary<string, SchemaNode>? Map(string keyword) => values.Any(keyword) is null
        ? null
        : values.Members(keyword).ToDictionary(
            member => member.Name, member => compiler.Read(member.Value, resource, node, SchemaNode.StepOf(keyword, member.Name)));
}
