using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Replicas;

/// <summary><c>streamctl partition reassign</c> and <c>rollback</c>. They follow the move until its end.</summary>
internal static class ReassignCommands
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    // Returns the agents that the partition must end on, or null if only the server knows them.
    private delegate Task<string[]?> Change(ParseResult parse, ReplicaAdmin replicas, TopicPartition partition, CancellationToken ct);

    public static Command Reassign(GlobalOptions globals, Terminal terminal)
    {
        Option<string?> to = new("--to") { Description = "The agents of the replicas, the preferred leader first", HelpName = "AGENT,..." };
        Option<bool> cancel = new("--cancel") { Description = "End the present move, and keep the former replicas" };
        HelpfulCommand command = new(
            "reassign",
            "Moves the replicas of a quorum partition while it is in use",
            "streamctl partition reassign orders/3 --to node-4,node-2,node-3",
            "streamctl partition reassign orders/3 --cancel")
        {
            to, cancel,
        };
        command.Check(parse => parse.GetValue(to) is null != parse.GetValue(cancel), "Give either --to AGENT,... or --cancel.");
        return Complete(command, globals, terminal, AgentsOf, async (parse, replicas, partition, ct) =>
        {
            string[]? agents = AgentsOf(parse);
            await (agents is null ? replicas.CancelMoveAsync(partition, ct) : replicas.MoveAsync(partition, agents, ct));
            return agents;
        });

        string[]? AgentsOf(ParseResult parse) => parse.GetValue(to)?.Split(',', StringSplitOptions.TrimEntries);
    }

    public static Command RollBack(GlobalOptions globals, Terminal terminal) => Complete(
        new("rollback", "Returns a quorum partition to the replicas that it had before its last move", "streamctl partition rollback orders/3"),
        globals, terminal, static _ => null, async (_, replicas, partition, ct) =>
        {
            await replicas.RollBackAsync(partition, ct);
            return null;
        });

    // Without named agents, the partition returns to its former ones.
    private static HelpfulCommand Complete(
        HelpfulCommand command, GlobalOptions globals, Terminal terminal, Func<ParseResult, string[]?> named, Change change)
    {
        Confirmation confirmation = new(terminal) { Yes = { Description = "Do not ask before the replication factor falls" } };
        Argument<string?> name = PartitionText.Argument();
        Option<bool> noWait = new("--no-wait") { Description = "Return when the move has begun. Default: wait for its end, or for --timeout" };
        Option<OutputFormat> output = Output.Option();
        command.Add(name);
        command.Add(noWait);
        command.Add(confirmation.Yes);
        command.Add(output);
        command.SetAction(async (parse, ct) =>
        {
            TopicPartition partition = PartitionText.Parse(parse.GetValue(name)!)!.Value;
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            ReplicatedPartition before = await client.Replicas.DescribeAsync(partition, ct);
            IReadOnlyList<string> next = named(parse) ?? before.FormerAgents;
            await confirmation.AskAsync(parse, FactorText.OfFall($"{partition}", before.Factor, next.Count, next), ct);
            string[]? target = await change(parse, client.Replicas, partition, ct);
            ReplicatedPartition now = await (parse.GetValue(noWait)
                ? client.Replicas.DescribeAsync(partition, ct)
                : FollowAsync(client.Replicas, partition, parse.GetValue(globals.Timeout), terminal, ct));
            ReplicaOutput.WritePartitions(terminal, parse.GetValue(output), [now]);
            return target is null || now.Replicas.Where(r => !r.IsRemoving).Select(r => r.Agent).SequenceEqual(target)
                ? ExitCode.Success
                : throw new CommandException(ExitCode.Failure, $"Another request has cancelled or replaced the move of {partition}.");
        });
        return command;
    }

    private static async Task<ReplicatedPartition> FollowAsync(
        ReplicaAdmin replicas, TopicPartition partition, TimeSpan? limit, Terminal terminal, CancellationToken ct)
    {
        long began = terminal.Clock.GetTimestamp();
        string? said = null;
        while (true)
        {
            ReplicatedPartition now = await replicas.DescribeAsync(partition, ct);
            if (now.Step == MigrationStep.None)
            {
                return now;
            }
            string progress = ReplicaOutput.ProgressOf(now);
            if (progress != said)
            {
                said = progress;
                terminal.Error.WriteLine(progress);
            }
            if (terminal.Clock.GetElapsedTime(began) >= limit)
            {
                throw new CommandException(
                    ExitCode.Failure, $"The move of {partition} has not ended after {TimeText.FormatDuration(limit.Value)}. It continues.",
                    $"See 'streamctl partition replicas {partition}', or end it with 'streamctl partition reassign {partition} --cancel'.");
            }
            await Task.Delay(PollInterval, terminal.Clock, ct);
        }
    }
}
