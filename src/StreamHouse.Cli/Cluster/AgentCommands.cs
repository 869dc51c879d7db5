using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Cluster;

/// <summary><c>streamctl agent</c>.</summary>
internal static class AgentCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("agent", "Lists, describes and drains agents: the servers of a cluster")
        {
            List(globals, terminal),
            Describe(globals, terminal),
            Drain(globals, terminal),
        };

    private static Argument<string> Id() => new("AGENT") { Description = "The agent's id" };

    private static HelpfulCommand List(GlobalOptions globals, Terminal terminal)
    {
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new("list", "Lists the running agents", "streamctl agent list", "streamctl agent list --output json") { output };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            ClusterOutput.WriteAgents(terminal, parse.GetValue(output), (await client.Admin.DescribeClusterAsync(ct)).Agents);
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Describe(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> id = Id();
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new("describe", "Shows an agent, its addresses and the partitions that it leads", "streamctl agent describe node-1")
        {
            id, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            ClusterOutput.WriteAgent(terminal, parse.GetValue(output), await client.Admin.DescribeAgentAsync(parse.GetValue(id)!, ct));
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Drain(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> id = Id();
        Option<bool> undo = new("--undo") { Description = "Let the agent take partitions again" };
        HelpfulCommand command = new(
            "drain",
            "Moves all partitions of an agent to others. The agent keeps running, but takes no partitions until it restarts",
            "streamctl agent drain node-1",
            "streamctl agent drain node-1 --undo")
        {
            id, undo,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            string agent = parse.GetValue(id)!;
            bool isUndo = parse.GetValue(undo);
            await client.Admin.DrainAgentAsync(agent, isUndo, ct);
            if (!isUndo && (await client.Admin.DescribeAgentAsync(agent, ct)).Role == AgentRole.Api)
            {
                Output.Text(terminal, $"{agent} reports that it is not ready. Stop it when your load balancer has noticed.\n");
                return ExitCode.Success;
            }
            int left = isUndo ? 0 : await AgentDrain.WaitAsync(client.Admin, agent, parse.GetValue(globals.Timeout) ?? GlobalOptions.DefaultTimeout, ct);
            Output.Text(terminal, isUndo ? $"{agent} is no longer drained.\n"
                : left == 0 ? $"{agent} leads no partitions now. You can stop it.\n"
                : $"{agent} still leads {Plural.Of(left, "partition")}, including shards of consumer groups. "
                    + $"See 'streamctl partition list --agent {agent}'.\n");
            return left == 0 ? ExitCode.Success : ExitCode.Failure;
        });
        return command;
    }
}
