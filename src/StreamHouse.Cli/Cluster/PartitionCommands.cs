using System.CommandLine;
using StreamHouse.Cli.Replicas;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Cluster;

/// <summary><c>streamctl partition</c>.</summary>
internal static class PartitionCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("partition", "Lists partitions, moves their leaders and replicas, and recovers them")
        {
            List(globals, terminal),
            Move(globals, terminal),
            ReplicaCommands.List(globals, terminal),
            ReassignCommands.Reassign(globals, terminal),
            ReassignCommands.RollBack(globals, terminal),
            ReplicaCommands.Elect(globals, terminal),
            RecoverCommand.Build(globals, terminal),
        };

    private static HelpfulCommand List(GlobalOptions globals, Terminal terminal)
    {
        Option<string?> topic = new("--topic", "-t") { Description = "Show only this topic", HelpName = "TOPIC" };
        Option<string?> agent = new("--agent") { Description = "Show only what this agent leads or leads next", HelpName = "AGENT" };
        Option<string?> state = new("--state") { Description = "Show only partitions in this state", HelpName = "active|moving|offline" };
        Option<bool> hot = new("--hot") { Description = "Show only hot partitions, busiest first, with the share of their largest key" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "list",
            "Lists partitions with their leaders and loads, and says since when and why they move or are offline",
            "streamctl partition list --topic orders",
            "streamctl partition list --hot",
            "streamctl partition list --state offline")
        {
            topic, agent, state, hot, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            AssignmentState? only = parse.GetValue(state) switch
            {
                null => null,
                "active" => AssignmentState.Active,
                "moving" => AssignmentState.Moving,
                "offline" => AssignmentState.Offline,
                string other => throw new CommandException(ExitCode.Usage, $"--state must be active, moving or offline, not '{other}'."),
            };
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            List<PartitionAssignment> found =
                await client.Admin.ListAssignmentsAsync(parse.GetValue(topic), parse.GetValue(agent), only, ct).ToListAsync(ct);
            if (parse.GetValue(hot))
            {
                new PartitionOutput(terminal, parse.GetValue(output), await client.Loads.DescribeAsync(ct: ct)).WriteHot(found);
            }
            else
            {
                new PartitionOutput(terminal, parse.GetValue(output), await FindLoadsAsync(client, ct)).WriteAll(found);
            }
            return ExitCode.Success;
        });
        return command;
    }

    private static async Task<LoadsInfo> FindLoadsAsync(StreamHouseClient client, CancellationToken ct)
    {
        try
        {
            return await client.Loads.DescribeAsync(ct: ct);
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.Protocol)
        {
            return new LoadsInfo(0, [], []); // a server from before loads
        }
    }

    private static HelpfulCommand Move(GlobalOptions globals, Terminal terminal)
    {
        Argument<string?> partition = PartitionText.Argument();
        Option<string?> to = new("--to") { Description = "The agent that leads the partition from now on", HelpName = "AGENT" };
        Option<bool> automatic = new("--automatic") { Description = "Let the cluster choose the agent again" };
        HelpfulCommand command = new(
            "move",
            "Moves a partition to an agent, and keeps it there while the agent runs",
            "streamctl partition move orders/3 --to node-2",
            "streamctl partition move orders/3 --automatic")
        {
            partition, to, automatic,
        };
        command.Validators.Add(result =>
        {
            if (result.GetValue(to) is null == !result.GetValue(automatic))
            {
                result.AddError("Give either --to AGENT or --automatic.");
            }
        });
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            TopicPartition moved = PartitionText.Parse(parse.GetValue(partition)!)!.Value;
            string? agent = parse.GetValue(to);
            await client.Admin.MovePartitionAsync(moved, agent, ct);
            Output.Text(terminal, agent is null ? $"The cluster chooses the leader of {moved} again.\n" : $"{agent} leads {moved} now.\n");
            return ExitCode.Success;
        });
        return command;
    }
}
