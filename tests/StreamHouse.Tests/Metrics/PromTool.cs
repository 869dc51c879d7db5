using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metrics;

/// <summary>Runs Prometheus' own checker on a page of metrics.</summary>
internal static class PromTool
{
    /// <summary>Returns promtool's complaints. Empty if there are none.</summary>
    public static async Task<string> CheckAsync(string page)
    {
        RequiredTools.Require("promtool");
        ToolRun run = await Tool.RunAsync("promtool", ["check", "metrics"], page);
        string complaints = (run.Output + run.Error).Trim();
        return run.ExitCode == 0 ? complaints : $"exit code {run.ExitCode}: {complaints}";
    }
}
