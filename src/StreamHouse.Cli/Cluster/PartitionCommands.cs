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
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "list",
            "Lists partitions with their leaders, and says since when and why they move or are offline",
            "streamctl partition list --topic orders",
            "streamctl partition list --state offline")
        {
            topic, agent, state, output,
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
            IAsyncEnumerable<PartitionAssignment> found = client.Admin.ListAssignmentsAsync(parse.GetValue(topic), parse.GetValue(agent), only, ct);
            ClusterOutput.WriteAssignments(terminal, parse.GetValue(output), await found.ToListAsync(ct));
            return ExitCode.Success;
        });
        return command;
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
