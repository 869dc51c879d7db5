using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Cluster;

/// <summary><c>streamctl cluster balance</c>.</summary>
internal static class BalanceCommand
{
    public static HelpfulCommand Build(GlobalOptions globals, Terminal terminal)
    {
        Option<bool> dryRun = new("--dry-run") { Description = "Show only what the balancer would do now, without its past moves" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "balance",
            "Shows the agents' loads, the balancer's plan, and why it made its last moves. It changes nothing",
            "streamctl cluster balance --dry-run",
            "streamctl cluster config set balance=load",
            "streamctl cluster balance")
        {
            dryRun, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            (LoadsInfo loads, BalanceInfo plan) = (await client.Loads.DescribeAsync(ct: ct), await client.Loads.PlanAsync(ct));
            BalanceOutput.Write(terminal, parse.GetValue(output), loads, parse.GetValue(dryRun) ? plan with { Made = [] } : plan);
            return ExitCode.Success;
        });
        return command;
    }
}
