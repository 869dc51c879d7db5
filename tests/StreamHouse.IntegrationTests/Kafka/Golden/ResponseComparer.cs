using System.Text.Json;
using System.Text.RegularExpressions;

namespace StreamHouse.IntegrationTests.Kafka.Golden;

/// <summary>One difference between two responses.</summary>
/// <param name="Path">Names of the fields that lead to it, without list positions. <c>#</c> at the end means the number of elements.</param>
/// <param name="Kafka">Kafka's value as JSON.</param>
/// <param name="Here">This server's value as JSON.</param>
internal sealed record ResponseDifference(string Path, string Kafka, string Here)
{
    /// <summary>The name of the innermost list element that has the difference, as JSON. Null outside of lists.</summary>
    public string? Element { get; init; }
}

/// <summary>Compares a response with the recorded one. Fields are matched by their order on the wire. Lists are sets.</summary>
internal sealed partial class ResponseComparer(RunNames names)
{
    public List<ResponseDifference> Compare(JsonElement expected, WireStruct actual) => [.. Struct("", expected, actual).Distinct()];

    private List<ResponseDifference> Struct(string path, JsonElement expected, WireStruct actual)
    {
        JsonProperty[] recorded = [.. expected.EnumerateObject().Where(p => !RequestWriter.IsTag(p.Name, out _))];
        if (recorded.Length != actual.Fields.Count)
        {
            throw new InvalidDataException($"{path} has {actual.Fields.Count} fields, the recording {recorded.Length}.");
        }
        List<ResponseDifference> found = [];
        foreach ((JsonProperty property, KeyValuePair<string, object?> field) in recorded.Zip(actual.Fields))
        {
            List<ResponseDifference> inField = Value($"{path}/{property.Name}", property.Name, property.Value, field.Value);
            if (inField.Count > 0 && property.Name.EndsWith("error_code", StringComparison.Ordinal))
            {
                // The other fields follow from the error.
                return inField;
            }
            found.AddRange(inField);
        }
        foreach (JsonProperty property in expected.EnumerateObject())
        {
            if (RequestWriter.IsTag(property.Name, out int tag))
            {
                found.AddRange(Value($"{path}/{property.Name}", property.Name, property.Value, actual.Tags.GetValueOrDefault(tag)));
            }
        }
        return found;
    }

    private List<ResponseDifference> Value(string path, string name, JsonElement expected, object? actual)
    {
        if (expected.ValueKind == JsonValueKind.String && expected.ValueEquals("*"))
        {
            return [];
        }
        return (expected.ValueKind, actual) switch
        {
            (JsonValueKind.Object, WireStruct value) => Struct(path, expected, value),
            (JsonValueKind.Array, byte[] records) => [.. RecordedBatches.Compare(path, expected, records, names)],
            (JsonValueKind.Object, byte[] records) => RecordedShares.CompareRecords(path, expected, records, names),
            (JsonValueKind.Array, List<object?> ranges) when name == "acquired_records" => RecordedShares.CompareRanges(path, expected, ranges),
            (JsonValueKind.Array, List<object?> elements) => Set(path, name, expected, elements),
            _ => Scalar(path, name, expected, actual),
        };
    }

    private List<ResponseDifference> Set(string path, string name, JsonElement expected, List<object?> actual)
    {
        List<object?> rest = [.. actual];
        List<JsonElement> unmatched = [];
        foreach (JsonElement element in expected.EnumerateArray())
        {
            int at = rest.FindIndex(a => Value(path, name, element, a).Count == 0);
            if (at >= 0)
            {
                rest.RemoveAt(at);
            }
            else
            {
                unmatched.Add(element);
            }
        }
        List<ResponseDifference> found = [];
        if (expected.GetArrayLength() != actual.Count)
        {
            found.Add(new ResponseDifference($"{path}#", Count(expected.GetArrayLength(), unmatched.Select(NameOf)), Count(actual.Count, rest.Select(NameOf))));
        }
        foreach (JsonElement element in unmatched)
        {
            // The same element with other values, if there is one.
            (object? Element, List<ResponseDifference> Differences) closest = rest.Select(a => (a, Value(path, name, element, a)))
                .OrderBy(c => c.Item2.Count(d => IsIdentity(path, d))).ThenBy(c => c.Item2.Count).FirstOrDefault();
            if (closest.Differences is not null && (found.Count == 0 || !closest.Differences.Exists(d => IsIdentity(path, d))))
            {
                rest.Remove(closest.Element);
                found.AddRange(closest.Differences.Select(d => d with { Element = d.Element ?? NameOf(element) }));
            }
        }
        return found;
    }

    private List<ResponseDifference> Scalar(string path, string name, JsonElement expected, object? actual)
    {
        string kafka = RecordedJson.Of(expected);
        string here = actual is WireStruct or List<object?> ? "present" : RecordedJson.Of(Recorded(name, actual));
        bool isSame = kafka == here || (actual is double number && expected.ValueKind == JsonValueKind.Number && expected.GetDouble() == number)
            || (kafka == "\"(id)\"" && actual is string id && id != RunNames.NoId && (name == "topic_id" || GeneratedId().IsMatch(id)));
        return isSame ? [] : [new ResponseDifference(path, kafka, here)];
    }

    private object? Recorded(string name, object? value) => (name, value) switch
    {
        (_, string text) => names.Recorded(text),
        (_, byte[] bytes) => names.Recorded(bytes),
        ("producer_id", long id) => names.RecordedProducer(id),
        ("session_id", > 0L) => "(id)",
        ("log_append_time_ms", > 0L) => "(time)",
        // Leader epochs of new topics begin at 0 in Kafka and at 1 here.
        (_, long epoch and > 0) when name.EndsWith("leader_epoch", StringComparison.Ordinal) => epoch - 1,
        _ => value,
    };

    // Whether an element differs in what it is about, not in what it says of that.
    private static bool IsIdentity(string listPath, ResponseDifference difference) => Identity().IsMatch(difference.Path[listPath.Length..]);

    private static string Count(int count, IEnumerable<string> extra) => $"{count} {string.Join(' ', extra)}".TrimEnd();

    private static string NameOf(JsonElement element) => element.ValueKind == JsonValueKind.Object
        ? element.EnumerateObject().Where(p => Identity().IsMatch($"/{p.Name}")).Select(p => RecordedJson.Of(p.Value)).FirstOrDefault("?")
        : RecordedJson.Of(element);

    private string NameOf(object? element) => element is WireStruct value
        ? RecordedJson.Of(Recorded("", value.Fields.Where(f => f.Key != "ErrorCode" && f.Value is long or string).Select(f => f.Value).FirstOrDefault()))
        : RecordedJson.Of(Recorded("", element));

    [GeneratedRegex("^/(\\w*name|topic|\\w+_id|resource_type|\\w*partition\\w*|index)$")]
    private static partial Regex Identity();

    [GeneratedRegex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$")]
    private static partial Regex GeneratedId();
}
