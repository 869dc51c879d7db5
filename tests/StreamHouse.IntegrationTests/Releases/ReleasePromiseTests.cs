using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.ReleaseGuard.Promises;

namespace StreamHouse.IntegrationTests.Releases;

/// <summary>Everything that the latest release offered to programs is still there, unless the changelog names it.</summary>
public sealed partial class ReleasePromiseTests(TodaysFacts today) : IClassFixture<TodaysFacts>
{
    private static readonly string[] Interfaces = ["api", "protos", "openapi", "settings", "commands", "answers", "exit-codes", "metrics"];

    [Fact]
    public async Task The_changelog_names_each_break_of_the_interfaces()
    {
        List<string> breaks = [];
        foreach (string kind in Interfaces)
        {
            breaks.AddRange(Versions.Latest.FindBreaks(kind, await today.ReadAsync(kind)));
        }
        string changelog = await File.ReadAllTextAsync(Path.Combine(GuidePages.Root, "CHANGELOG.md"));

        AnnouncedBreaks.Compare(changelog, breaks).ShouldBeKept(Versions.Latest.Folder, string.Join('\n', (await today.Probed).Surprises));
    }

    [Fact]
    [Quick]
    public void Calls_between_the_servers_of_the_latest_release_are_understood() =>
        Versions.Latest.FindBreaks("calls", new PeerCalls(AppContext.BaseDirectory).Read()).ShouldBeKept($"{Versions.Latest.Folder}/calls.txt");

    [Fact]
    public async Task Every_probe_ends_as_its_line_says() => (await today.Probed).Surprises.ShouldBeEmpty();

    [Fact]
    public async Task A_removed_route_is_a_break()
    {
        JsonNode document = (await today.Probed).OpenApi.DeepClone();
        document["paths"]!["/v1/topics/{topic}"]!.AsObject().Remove("delete");

        IReadOnlyList<string> breaks = Versions.Latest.FindBreaks("openapi", new OpenApi(document).Read());

        breaks.ShouldContain("gone: DELETE /v1/topics/{topic}");
        breaks.ShouldAllBe(line => line.StartsWith("gone: DELETE /v1/topics/{topic}", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_removed_field_and_a_newly_required_one_are_breaks()
    {
        JsonNode document = (await today.Probed).OpenApi.DeepClone();
        JsonNode schemas = document["components"]!["schemas"]!;
        schemas["TopicSummary"]!["properties"]!.AsObject().Remove("id");
        schemas["CreateTopic"]!["required"] = new JsonArray("name", "owner");

        IReadOnlyList<string> breaks = Versions.Latest.FindBreaks("openapi", new OpenApi(document).Read());

        breaks.ShouldContain("gone: GET /v1/topics returns 200 $.topics[].id: string");
        breaks.ShouldContain("new demand: POST /v1/topics accepts application/json $: object needs owner");
    }

    [Fact]
    public async Task A_removed_setting_is_a_break() =>
        Versions.Latest.FindBreaks("settings", Settings.Read(HttpPortEntry().Replace(await today.ListSettingsAsync(), "")))
            .ShouldBe(["gone: HttpPort accepts 0 to 65535", "gone: HttpPort is read from STREAMHOUSE_HTTP_PORT"]);

    [Fact]
    public async Task A_renamed_metric_is_a_break()
    {
        const string Name = "streamhouse_append_records_total";
        string page = (await today.Probed).MetricsPage.Replace(Name, "streamhouse_records_total", StringComparison.Ordinal);

        Versions.Latest.FindBreaks("metrics", TodaysFacts.OfMetrics(page, [.. TodaysFacts.DeclareMetrics().Where(metric => metric.Name != Name)]))
            .ShouldBe([$"gone: {Name} is a counter"]);
    }

    [GeneratedRegex(@"^HttpPort = .*\n( .*\n)+", RegexOptions.Multiline)]
    private static partial Regex HttpPortEntry();
}
