using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Status;

/// <summary><c>streamctl health</c>.</summary>
internal static class HealthCommand
{
    // The exit codes of Nagios plugins. They are also the indexes of their words.
    private const int Ok = 0, Warning = 1, Critical = 2, Unknown = 3;

    private static readonly string[] NagiosWords = ["OK", "WARNING", "CRITICAL", "UNKNOWN"];

    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Option<bool> nagios = new("--nagios") { Description = "One line, and the exit codes of Nagios: 0 OK, 1 warning, 2 critical, 3 unknown" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "health",
            "Checks all servers and partitions. Exits with 0 if ready, 8 if degraded, 9 if unavailable, 4 if no server answers",
            "streamctl health",
            "streamctl health --nagios --timeout 8s")
        {
            nagios, output,
        };
        command.Check(
            parse => parse.GetValue(nagios) && parse.GetValue(output) == OutputFormat.Json, "--nagios has a format of its own. Remove --output.");
        command.SetAction(async (parse, ct) =>
        {
            if (parse.GetValue(nagios))
            {
                return await ReportToNagiosAsync(ReadAsync(parse, globals, ct), terminal);
            }
            FleetHealthInfo health = await ReadAsync(parse, globals, ct);
            if (parse.GetValue(output) == OutputFormat.Json)
            {
                var checks = health.Checks.Select(check => new { check.Name, Status = StatusOf(check), check.Error, check.Agents });
                Output.Json(terminal, new { health.State, Checks = checks, health.Warnings });
            }
            else
            {
                Output.Text(terminal, $"{NameOf(health.State)}\n");
                Output.Table(terminal, ["CHECK", "STATUS", "DETAIL"], health.Checks.Select(c => new[] { c.Name, StatusOf(c), Explain(c) }));
                foreach (string warning in health.Warnings)
                {
                    Output.Line(terminal, $"warning: {warning}");
                }
            }
            return health.State switch
            {
                FleetHealthState.Ready => ExitCode.Success,
                FleetHealthState.Degraded => ExitCode.Degraded,
                _ => ExitCode.Unavailable,
            };
        });
        return command;
    }

    private static string NameOf(FleetHealthState state) => state.ToString().ToLowerInvariant();

    /// <summary>Returns the state and the failing checks in one line.</summary>
    public static string Summarize(FleetHealthInfo health) =>
        string.Join("; ", health.Checks.Where(c => c.Error is not null).Select(c => $"{c.Name}: {Explain(c)}").Prepend(NameOf(health.State)));

    private static string StatusOf(FleetCheck check) => check.Error is null ? "ok" : "failing";

    private static string Explain(FleetCheck check) =>
        (check.Agents.Count > 0 ? $"{string.Join(", ", check.Agents)}: " : "") + check.Error?.ReplaceLineEndings(" ");

    private static async Task<FleetHealthInfo> ReadAsync(ParseResult parse, GlobalOptions globals, CancellationToken ct)
    {
        await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
        return await client.Insight.GetHealthAsync(ct);
    }

    private static async Task<int> ReportToNagiosAsync(Task<FleetHealthInfo> reading, Terminal terminal)
    {
        int code;
        string text;
        try
        {
            FleetHealthInfo health = await reading;
            code = health.State switch { FleetHealthState.Ready => Ok, FleetHealthState.Degraded => Warning, _ => Critical };
            text = string.Join("; ", health.Warnings.Prepend(Summarize(health)));
        }
        catch (Exception e) when (FailureReport.Of(e) is { } report)
        {
            (code, text) = (report.ExitCode == ExitCode.Unreachable ? Critical : Unknown, report.Message);
        }

        // A bar would begin the performance data.
        Output.Text(terminal, $"STREAMHOUSE {NagiosWords[code]} - {text.Replace('|', '/').ReplaceLineEndings(" ")}\n");
        return code;
    }
}
