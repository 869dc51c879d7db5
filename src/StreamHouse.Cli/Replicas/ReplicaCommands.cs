using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Replicas;

/// <summary><c>streamctl partition replicas</c> and <c>elect</c>.</summary>
internal static class ReplicaCommands
{
    public static Command List(GlobalOptions globals, Terminal terminal)
    {
        Argument<string?> scope = PartitionText.Scope();
        Option<bool> lacking = new("--under-replicated") { Description = "Show only partitions with a replica that is not in sync" };
        Option<bool> migrating = new("--migrating") { Description = "Show only partitions whose replicas move" };
        Option<bool> offline = new("--offline") { Description = "Show only partitions without a leader" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "replicas",
            "Lists the replicas of quorum partitions with their roles, zones and lags",
            "streamctl partition replicas orders",
            "streamctl partition replicas --under-replicated")
        {
            scope, lacking, migrating, offline, output,
        };
        command.Check(
            parse => new[] { lacking, migrating, offline }.Count(parse.GetValue) > 1, "Pass one of --under-replicated, --migrating and --offline.");
        command.SetAction(async (parse, ct) =>
        {
            ReplicaQuery query = PartitionText.ToQuery(parse.GetValue(scope)) with
            {
                Filter = parse.GetValue(lacking) ? ReplicaFilter.UnderReplicated
                    : parse.GetValue(migrating) ? ReplicaFilter.Migrating
                    : parse.GetValue(offline) ? ReplicaFilter.Offline : ReplicaFilter.All,
            };
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            ReplicaOutput.WritePartitions(terminal, parse.GetValue(output), await client.Replicas.ListAsync(query, ct).ToListAsync(ct));
            if (parse.GetValue(lacking))
            {
                await WarnOfNodesAsync(client, terminal, ct);
            }
            return ExitCode.Success;
        });
        return command;
    }

    public static Command Elect(GlobalOptions globals, Terminal terminal)
    {
        Argument<string?> scope = PartitionText.Scope();
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "elect", "Makes the first replica of quorum partitions their leader, and removes their pins",
            "streamctl partition elect", "streamctl partition elect orders/3")
        {
            scope, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            ReplicaQuery query = PartitionText.ToQuery(parse.GetValue(scope));
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            IReadOnlyList<LeaderElection> elections = await client.Replicas.ElectPreferredAsync(query.Topic, query.Partition, ct);
            ReplicaOutput.WriteElections(terminal, parse.GetValue(output), elections);
            return elections.All(election => election.Error is null) ? ExitCode.Success : ExitCode.Failure;
        });
        return command;
    }

    // Replicas hold only the tails. An empty list must not look like a permission to stop a node while votes or copies are missing.
    private static async Task WarnOfNodesAsync(StreamHouseClient client, Terminal terminal, CancellationToken ct)
    {
        try
        {
            foreach (NodeCheck node in await client.Nodes.CheckEachAsync(ct))
            {
                foreach (NodeCheckObstacle obstacle in node.Obstacles.Where(o => o.BlocksStop && o.Kind != "replicas"))
                {
                    terminal.Error.WriteLine(ForeignText.Printable($"{node.Name} must not stop now. {obstacle.Detail}"));
                }
            }
        }
        catch (StreamHouseException e)
        {
            // A server that runs alone refuses the check.
            if (e.Code != StreamHouseErrorCode.InvalidRequest)
            {
                terminal.Error.WriteLine(ForeignText.Printable($"The votes and the copies of objects were not checked: {e.Message}"));
            }
        }
    }
}
