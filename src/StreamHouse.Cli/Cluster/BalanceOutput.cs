using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;

namespace StreamHouse.Cli.Cluster;

/// <summary>Writes the agents' loads and the balancer's steps as text or JSON.</summary>
internal static class BalanceOutput
{
    public static void Write(Terminal terminal, OutputFormat format, LoadsInfo loads, BalanceInfo plan)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, JsonOutput.Join(plan, new { loads.Agents }));
            return;
        }
        if (loads.Agents.Count > 0)
        {
            double mean = loads.MeanBytesPerSecond;
            Output.Table(terminal, ["AGENT", ">LOAD", ">FOLLOWED", ">OF THE MEAN", "REPORTED"], loads.Agents.Select(agent => new[]
            {
                agent.Agent, ByteText.FormatRate(agent.BytesPerSecond), ByteText.FormatRate(agent.FollowedBytesPerSecond),
                mean > 0 ? SplitTexts.Percent(agent.WeightedBytesPerSecond / mean) : "", TimeText.Format(agent.ReportedAt),
            }));
            Output.Text(terminal, "\n");
        }
        new Fields().Add("balancer", plan.IsOn ? "on" : "off").Add("summary", plan.Summary).Write(terminal);
        WriteSteps(terminal, plan.IsOn ? "The balancer plans:" : "The balancer would do this:", plan.Planned);
        WriteSteps(terminal, "Its last steps:", plan.Made);
    }

    private static void WriteSteps(Terminal terminal, string heading, IReadOnlyList<BalanceStepInfo> steps)
    {
        if (steps.Count > 0)
        {
            Output.Text(terminal, $"\n{heading}\n");
            Output.Table(terminal, ["WHEN", "ACTION", "PARTITION", "FROM", "TO", ">LOAD", "REASON"], steps.Select(step => new[]
            {
                step.At is { } at ? TimeText.Format(at) : "next", NameOf(step.Kind), $"{step.Partition}", step.From, step.To ?? "",
                ByteText.FormatRate(step.BytesPerSecond), step.Reason,
            }));
        }
    }

    private static string NameOf(BalanceStepKind kind) => JsonNamingPolicy.KebabCaseLower.ConvertName(kind.ToString());
}
