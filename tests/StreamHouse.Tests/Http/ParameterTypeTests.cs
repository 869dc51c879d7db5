using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using StreamHouse.Contracts;

namespace StreamHouse.Tests.Http;

public sealed partial class ParameterTypeTests : HttpApiTest
{
    [Full]
    [Fact]
    public async Task Every_number_and_flag_of_the_API_names_a_value_of_another_type()
    {
        await Server.CreateTopicAsync("t");
        JsonObject paths = (await Server.GetAsync("/openapi/v1.json")).Json["paths"]!.AsObject();
        var typed =
            from path in paths
            from operation in path.Value!.AsObject()
            let all = operation.Value!["parameters"]?.AsArray() ?? []
            from parameter in all
            where IsTyped(parameter)
            select (Method: HttpMethod.Parse(operation.Key), Path: path.Key, Name: (string)parameter["name"]!, All: all);

        typed.Count().ShouldBeGreaterThan(30);
        foreach ((HttpMethod method, string path, string name, JsonArray all) in typed)
        {
            foreach (string bad in path.Contains($"{{{name}}}") ? ["x"] : new[] { "x", "", "99999999999999999999" })
            {
                string url = Placeholder().Replace(path, m => m.Value == $"{{{name}}}" ? bad : m.Value == "{topic}" ? "t" : "0");
                IEnumerable<string> query = all.Where(p => (string?)p!["in"] == "query" && ((string?)p["name"] == name || (bool?)p["required"] == true))
                    .Select(p => $"{p!["name"]}={((string?)p["name"] == name ? bad : "0")}");

                Answer answer = await Server.SendAsync(method, $"{url}?{string.Join('&', query)}", method == HttpMethod.Get ? null : "{}");

                answer.Text.ShouldContain($"'{name}'", customMessage: $"{method} {url} with {name}={bad}");
                answer.ShouldBeProblem(HttpStatusCode.BadRequest, BrokerErrorCode.InvalidRequest, $"'{bad}' is not a valid value");
            }
        }
    }

    private static bool IsTyped(JsonNode parameter) => parameter["schema"]!["type"]?.ToJsonString() is { } type
        && (type.Contains("integer") || type.Contains("boolean"));

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Placeholder();
}
