using System.Text.Json.Nodes;
using static StreamHouse.Schemas.Tests.Json.JsonSchemas;

namespace StreamHouse.Schemas.Tests.Json;

/// <summary>Makes schemas and values from few names and numbers, so that they often meet.</summary>
/// <param name="random">The source of choices.</param>
/// <param name="draft">0 to 3, for the drafts 6, 7, 2019-09 and 2020-12.</param>
internal sealed class RandomSchemas(Random random, int draft)
{
    private static readonly string[] Drafts = [Draft6, Draft7, Draft2019, Draft2020];
    private static readonly string[] Names = ["'a'", "'b'", "'ab'"];

    public JsonObject Document() =>
        Node("{" + Drafts[draft] + ",'allOf':[" + Schema(2, true) + "],'definitions':{'d':" + Schema(1, false) + "}}").AsObject();

    /// <summary>Returns a copy in which one subschema has lost or gained a keyword.</summary>
    public JsonObject Changed(JsonObject document)
    {
        JsonObject copy = document.DeepClone().AsObject();
        JsonObject[] schemas = [.. Subschemas(copy).Skip(1).Where(schema => draft >= 2 || !schema.ContainsKey("$ref"))];
        if (schemas.Length > 0)
        {
            JsonObject schema = schemas[random.Next(schemas.Length)];
            if (schema.Count > 0 && random.Next(2) == 0)
            {
                schema.RemoveAt(random.Next(schema.Count));
            }
            else
            {
                (string keyword, string value) = Keyword(1, false, schema.Count > 0 && random.Next(2) == 0 ? schema.GetAt(0).Key : null);
                schema[keyword] = Node(value);
            }
        }

        return copy;
    }

    public string Value(int depth = 2) => random.Next(depth > 0 ? 7 : 3) switch
    {
        0 => Pick("null", "true", "false"),
        1 => Pick("-1", "0", "1", "1.5", "2", "2.0", "3", "4"),
        2 => Pick("''", "'a'", "'b'", "'ab'", "'bab'"),
        3 or 4 => $"[{Many(random.Next(4), _ => Value(depth - 1))}]",
        _ => Map(Names.Append("'c'"), () => Value(depth - 1)),
    };

    private static JsonNode Node(string json) => JsonNode.Parse(Quoted(json))!;

    private static IEnumerable<JsonObject> Subschemas(JsonNode? node) => node switch
    {
        JsonArray list => list.SelectMany(Subschemas),
        JsonObject schema => schema.Where(pair => pair.Key is not ("enum" or "const" or "dependentRequired")).SelectMany(pair =>
            pair.Key is "properties" or "patternProperties" or "definitions" or "dependencies" or "dependentSchemas"
                ? pair.Value!.AsObject().SelectMany(member => Subschemas(member.Value))
                : Subschemas(pair.Value)).Prepend(schema),
        _ => [],
    };

    private string Schema(int depth, bool mayRefer) => random.Next(10) == 0
        ? Pick("true", "false", "false")
        : "{" + string.Join(',', Enumerable.Range(0, random.Next(1, 3 + depth)).Select(_ => Keyword(depth, mayRefer, null))
            .DistinctBy(pair => pair.Keyword).Select(pair => $"'{pair.Keyword}':{pair.Value}")) + "}";

    private (string Keyword, string Value) Keyword(int depth, bool mayRefer, string? wanted)
    {
        string Inner() => random.Next(12) == 0 ? "{'$ref':'#'}" : Schema(depth - 1, mayRefer);
        string Same() => Schema(depth - 1, mayRefer);
        string List(Func<string> item) => $"[{Many(random.Next(1, 4), _ => item())}]";
        string NameList() => $"[{string.Join(',', Names.Where(_ => random.Next(3) == 0))}]";
        List<(string Keywords, Func<string> Value)> choices =
        [
            ("type type type type", () =>
                Pick("'integer'", "'number'", "'string'", "'object'", "'array'", "['null','string']", "['object','integer']")),
            ("enum", () => List(() => Value(1))),
            ("const", () => Pick("1", "'a'", "[]", "{'a':1}")),
            ("minimum maximum exclusiveMinimum exclusiveMaximum multipleOf", () => Pick("0.5", "1", "2", "3")),
            ("minLength maxLength minItems maxItems minProperties maxProperties", () => Pick("0", "1", "2")),
            ("pattern", () => Pick("'^a'", "'b$'")),
            ("uniqueItems", () => "true"),
            ("required required", NameList),

            // JsonSchema.Net applies the keywords beside a $ref in the old drafts too, against their specification.
            (mayRefer && draft >= 2 ? "$ref" : "", () => "'#/definitions/d'"),
            (mayRefer ? "allOf" : "", () => "[{'$ref':'#/definitions/d'}]"),
        ];
        if (depth > 0)
        {
            choices.AddRange(
                ("properties properties properties properties", () => Map(Names, Inner)),
                ("patternProperties patternProperties", () => Map(["'^a'", "'b$'"], Inner)),
                ("additionalProperties additionalProperties items contains propertyNames", () => random.Next(3) == 0 ? "false" : Inner()),
                (draft == 3 ? "prefixItems prefixItems" : "items items", () => List(Inner)),
                (draft == 3 ? "" : "additionalItems", Inner),
                ("allOf anyOf anyOf oneOf oneOf", () => List(Same)),
                (draft == 0 ? "not" : "not if if then then else", Same),
                (draft < 2 ? "dependencies" : "dependentRequired", () => Map(Names, NameList)),
                (draft < 2 ? "dependencies" : "dependentSchemas", () => Map(Names, Same)),
                (draft < 2 ? "" : "unevaluatedProperties unevaluatedProperties unevaluatedItems", () => random.Next(2) == 0 ? "false" : Inner()),
                (draft < 2 ? "" : "minContains maxContains", () => Pick("0", "1", "2")));
        }

        (string Keyword, Func<string> Value)[] all =
            [.. choices.SelectMany(choice => choice.Keywords.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => (name, choice.Value)))];
        all = all.Any(choice => choice.Keyword == wanted) ? Array.FindAll(all, choice => choice.Keyword == wanted) : all;
        (string keyword, Func<string> value) = all[random.Next(all.Length)];
        return (keyword, value());
    }

    private string Map(IEnumerable<string> names, Func<string> value) =>
        "{" + string.Join(',', names.Where(_ => random.Next(2) == 0).Select(name => $"{name}:{value()}")) + "}";

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];
}
