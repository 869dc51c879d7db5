using StreamHouse.IntegrationTests.Guides;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>Checks the alerts without servers.</summary>
public sealed class AlertRuleTests
{
    [Fact]
    public async Task Rules_pass_their_tests()
    {
        ToolRun run = await Tool.RunAsync("promtool", ["test", "rules", "alerts.test.yaml"], "", Path.GetDirectoryName(PrometheusServer.Rules));

        run.ExitCode.ShouldBe(0, run.Output + run.Error);
    }

    [Fact]
    public void Every_alert_has_a_runbook_entry_a_rule_test_and_a_real_fault()
    {
        string[] alerts = After("- alert: ", PrometheusServer.Rules);
        string tests = string.Concat(
            Directory.GetFiles(Path.Combine(GuidePages.Root, "tests/StreamHouse.IntegrationTests/Monitoring")).Select(File.ReadAllText));

        alerts.ShouldNotBeEmpty();
        After("### ", "docs/operate/monitoring.md").ShouldBe(alerts);
        After("runbook: docs/operate/monitoring.md#", PrometheusServer.Rules).ShouldBe(alerts, Case.Insensitive);
        After("- alertname: ", "deploy/prometheus/alerts.test.yaml").ShouldBe(alerts);
        alerts.Where(a => !tests.Contains($"\"{a["StreamHouse".Length..]}\"", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    private static string[] After(string start, string file) =>
    [
        .. File.ReadLines(Path.Combine(GuidePages.Root, file)).Select(l => l.Trim())
            .Where(l => l.StartsWith(start, StringComparison.Ordinal)).Select(l => l[start.Length..]),
    ];
}
