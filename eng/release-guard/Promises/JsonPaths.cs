using System.Text;
using System.Text.Json;

namespace StreamHouse.ReleaseGuard.Promises;

/// <summary>Walks through JSON texts.</summary>
internal static class JsonPaths
{
    /// <summary>Lists the path and the type of each value, such as <c>$.topics[].name: string</c>. The text may have several documents.</summary>
    public static IEnumerable<string> Types(string text) =>
        Walk(text, withIndexes: false).Select(found => found.Value.ValueKind switch
        {
            JsonValueKind.True or JsonValueKind.False => $"{found.Path}: boolean",
            JsonValueKind kind => $"{found.Path}: {kind.ToString().ToLowerInvariant()}",
        });

    /// <summary>Lists the path and the text of each plain value, such as <c>$.topics[0].name = orders</c>.</summary>
    public static IEnumerable<string> Values(string text) =>
        Walk(text, withIndexes: true).Where(found => found.Value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
            .Select(found => $"{found.Path} = {found.Value}".TrimEnd().ReplaceLineEndings(@"\n"));

    /// <summary>Lists the paths of nulls and of empty lists.</summary>
    public static IEnumerable<string> Vacant(string text) =>
        Walk(text, withIndexes: false)
            .Where(found => found.Value.ValueKind == JsonValueKind.Null
                || (found.Value.ValueKind == JsonValueKind.Array && found.Value.GetArrayLength() == 0))
            .Select(found => found.Path);

    private static List<(string Path, JsonElement Value)> Walk(string text, bool withIndexes)
    {
        List<(string Path, JsonElement Value)> found = [];
        Utf8JsonReader reader = new(Encoding.UTF8.GetBytes(text), new JsonReaderOptions { AllowMultipleValues = true });
        while (reader.Read())
        {
            Visit("$", JsonElement.ParseValue(ref reader));
        }
        return found;

        void Visit(string path, JsonElement value)
        {
            found.Add((path, value));
            if (value.ValueKind == JsonValueKind.Object)
            {
                foreach (JsonProperty field in value.EnumerateObject())
                {
                    Visit($"{path}.{field.Name}", field.Value);
                }
            }
            for (int i = 0; value.ValueKind == JsonValueKind.Array && i < value.GetArrayLength(); i++)
            {
                Visit(withIndexes ? $"{path}[{i}]" : $"{path}[]", value[i]);
            }
        }
    }
}
