using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace StreamHouse.Registry.Tests;

/// <summary>Plays the recordings of other registries. See Cases/README.md.</summary>
public sealed partial class RecordedSequenceTests
{
    // What this registry answers where the recording says that Confluent's differs from Karapace.
    private static readonly Dictionary<string, (int Status, string Expected)> Doubts = new()
    {
        ["Confluent documents 404 with 40403."] = (404, """{"error_code":40403}"""),
        ["Versions of Confluent answer 40403, 42201 or 500."] = (422, """{"error_code":42201}"""),
        ["Confluent answers 400."] = (400, """{"error_code":400}"""),
        ["Confluent answers 422 with 42201."] = (422, """{"error_code":42201}"""),
        ["Confluent answers with the level that was deleted."] = (200, """{"compatibilityLevel":"NONE"}"""),
        ["Confluent answers 404 with 40409 when the subject has no mode of its own."] = (404, """{"error_code":40409}"""),
        ["Confluent answers 404 with 40403 once no version has the id."] = (404, """{"error_code":40403}"""),
        ["By Confluent's rules this is not compatible."] = (200, """{"is_compatible":false}"""),
    };

    [Fact]
    public async Task All_sequences_get_the_recorded_answers()
    {
        await using Rig rig = await Rig.StartAsync();
        JsonNode[] sequences = Read("sequences.jsonl");
        List<string> differences = [];
        foreach ((int number, JsonNode sequence) in sequences.Index())
        {
            (string word, Dictionary<string, int> ids) = ($"r{number}x", []);
            foreach (JsonNode step in sequence["steps"]!.AsArray().OfType<JsonNode>())
            {
                string path = IdSymbol().Replace((string)step["path"]!, symbol => $"{ids.GetValueOrDefault(symbol.Value)}").Replace("@", word);
                string? body = (step["body"]?.ToJsonString() ?? (string?)step["text"])?.Replace("@", word);
                Answer answer = await rig.Rest.SendAsync($"{step["method"]} {path}", body, (string?)step["headers"]?["Content-Type"] ?? Rest.Type);
                (int status, string expected) = step["doubt"] is { } doubt ? Doubts[(string)doubt!]
                    : ((int)step["status"]!, step["expect"]!.ToJsonString());
                JsonNode got = JsonNode.Parse(answer.Text.Replace(word, "@"))!;
                if (got is JsonArray list && ListOfAll().IsMatch(path))
                {
                    list.RemoveAll(item => !((string)(item is JsonObject ? item["subject"] : item)!).Contains('@'));
                }
                if (answer.Status != status || !IsSame(JsonNode.Parse(expected), got, ids, isSet: step["set"] is not null))
                {
                    differences.Add($"{sequence["name"]}: {step["method"]} {path}: {answer.Status} {answer.Text}");
                }
            }
        }

        string.Join('\n', differences).ShouldBeEmpty();
        sequences.Length.ShouldBe(95);
    }

    [Fact, Full]
    public async Task All_Avro_pairs_get_the_verdict_of_Java_over_the_routes()
    {
        await using Rig rig = await Rig.StartAsync();
        JsonNode[] pairs = Read("avro-pairs.jsonl");
        foreach ((int number, JsonNode pair) in pairs.Index())
        {
            await rig.Rest.RegisterAsync($"s{number}", pair["writer"]!.ToJsonString());
            Answer answer = await rig.Rest.SendAsync($"POST /subjects/s{number}/versions", new { schema = pair["reader"]!.ToJsonString() });

            answer.Code.ShouldBe((bool?)pair["compatible"] == true ? 200 : 409, (string?)pair["name"]);
        }
        pairs.Length.ShouldBe(496);
    }

    private static JsonNode[] Read(string file) =>
        [.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Cases", file)).Select(line => JsonNode.Parse(line)!)];

    private static bool IsSame(JsonNode? expected, JsonNode? got, Dictionary<string, int> ids, string? key = null, bool isSet = false)
    {
        string? text = expected?.GetValueKind() == JsonValueKind.String ? (string?)expected : null;
        if (text is ['$', ..] && got?.GetValueKind() == JsonValueKind.Number)
        {
            return ids.TryGetValue(text, out int known) ? known == (int)got : !ids.ContainsValue((int)got) && ids.TryAdd(text, (int)got);
        }
        return text == "*" || (expected, got) switch
        {
            (JsonObject fields, JsonObject all) => fields.All(f => all.ContainsKey(f.Key) && IsSame(f.Value, all[f.Key], ids, f.Key)),
            (JsonArray items, JsonArray all) => items.Count == all.Count
                && items.Index().All(e => isSet ? all.Any(item => IsSame(e.Item, item, ids)) : IsSame(e.Item, all[e.Index], ids)),
            (_, JsonValue value) when key == "schema" => JsonNode.DeepEquals(ContentOf(text!), ContentOf((string)value!)),
            _ => JsonNode.DeepEquals(expected, got),
        };
    }

    // JSON counts by its value, and Protobuf by its words.
    private static JsonNode? ContentOf(string schema) => schema.TrimStart()[0] is '{' or '[' or '"'
        ? JsonNode.Parse(schema)
        : string.Join(' ', Word().Matches(schema).Select(m => m.Value).Where(w => !w.StartsWith("//", StringComparison.Ordinal)));

    [GeneratedRegex(@"\$\d+")]
    private static partial Regex IdSymbol();

    [GeneratedRegex(@"^(/subjects|/schemas|/schemas/ids/[^/]+/(versions|subjects))(\?|$)")]
    private static partial Regex ListOfAll();

    [GeneratedRegex("""//.*|"[^"]*"|[\w@]+|\S""")]
    private static partial Regex Word();
}
