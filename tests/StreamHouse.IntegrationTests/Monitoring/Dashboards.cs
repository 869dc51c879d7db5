using System.Drawing;
using System.Text.Json.Nodes;
using StreamHouse.IntegrationTests.Guides;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>Reads the project's Grafana dashboards.</summary>
internal static class Dashboards
{
    /// <summary>Checks the layout, and returns the queries of all variables and panels. Each has a result only if it has the labels in use.</summary>
    /// <param name="only">A dashboard that needs quorum topics or links. Null for all others.</param>
    public static List<string> ReadQueries(string? only = null) =>
    [
        .. Directory.GetFiles(Path.Combine(GuidePages.Root, "deploy/grafana"), "*.json")
            .Where(file => Path.GetFileName(file) is var name && (only is null ? name is not ("replicas.json" or "regions.json") : name == only))
            .SelectMany(Read),
    ];

    private static IEnumerable<string> Read(string file)
    {
        JsonNode dashboard = JsonNode.Parse(File.ReadAllText(file))!;
        JsonArray panels = dashboard["panels"]!.AsArray();
        JsonArray variables = dashboard["templating"]!["list"]!.AsArray();
        panels.Select(p => (int)p!["id"]!).ShouldBeUnique(file);
        panels.Concat(variables).Select(p => (string?)p!["datasource"]!["uid"]).ShouldAllBe(uid => uid == "prometheus", file);
        List<Rectangle> places =
            [.. panels.Select(p => p!["gridPos"]!).Select(g => new Rectangle((int)g["x"]!, (int)g["y"]!, (int)g["w"]!, (int)g["h"]!))];
        places.Where(p => p.Right > 24 || places.Count(other => other.IntersectsWith(p)) > 1).ShouldBeEmpty(file);

        foreach (string[] call in variables.Select(v => ((string)v!["query"]!).Split('(', ',', ')')))
        {
            call[0].ShouldBe("label_values");
            yield return $"{call[1]}{{{call[2]}!=''}}";
        }
        foreach (JsonNode? target in panels.SelectMany(p => p!["targets"]!.AsArray()))
        {
            string query = variables.Aggregate(
                ((string)target!["expr"]!).Replace("$__rate_interval", "5m", StringComparison.Ordinal),
                (text, v) => text.Replace($"${v!["name"]}", (string)v["allValue"]!, StringComparison.Ordinal));
            yield return query;

            // The default agent group has an empty name.
            foreach (string label in ((string)target["legendFormat"]!).Split("{{").Skip(1).Select(l => l.Split("}}")[0]).Except(["agent_group"]))
            {
                yield return $"({query}) unless on ({label}) vector(0)";
            }
        }
    }
}
