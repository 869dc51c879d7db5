using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Replicas;

/// <summary>Writes replicas, elections and recoveries as text or JSON.</summary>
internal static class ReplicaOutput
{
    public static void WritePartitions(Terminal terminal, OutputFormat format, List<ReplicatedPartition> partitions)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, partitions);
        }
        else if (partitions.Count == 0)
        {
            terminal.Error.WriteLine("There are no such quorum partitions.");
        }
        else
        {
            Output.Table(terminal, ["PARTITION", "STATE", "REPLICA", "ZONE", "ROLE", "IN SYNC", ">LAG", "MOVE"], partitions.SelectMany(RowsOf));
        }
    }

    /// <summary>Describes a move in one line.</summary>
    public static string ProgressOf(ReplicatedPartition partition) => ForeignText.Printable(string.Join("; ", [
        $"{partition.Partition}: {NameOf(partition.Step)}{(partition.Leader is null ? ", without a leader" : "")}",
        .. partition.Replicas.Where(r => r.IsAdding || r.IsRemoving).Select(r => $"{ChangeOf(r)} {r.Agent}" + r switch
        {
            { Role: PartitionRole.Offline } => ", which is offline",
            { IsAdding: true, Lag: > 0 and var lag } => $", {Plural.Of(lag, "record")} behind",
            _ => "",
        }),
    ]));

    public static void WriteElections(Terminal terminal, OutputFormat format, IReadOnlyList<LeaderElection> elections)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, elections.Select(e => new { e.Partition, Code = e.Error?.Code.ToString(), Detail = e.Error?.Message }));
            return;
        }
        Output.Text(terminal, elections.Count == 0 ? "The first replicas lead already.\n" : string.Concat(elections.Select(
            election => ForeignText.Printable($"{election.Partition}: {election.Error?.Message ?? "The first replica leads now."}") + "\n")));
    }

    public static void WriteRecoveries(Terminal terminal, OutputFormat format, List<RecoveryInfo> recoveries, bool isExecuted)
    {
        if (format != OutputFormat.Json)
        {
            recoveries.ForEach(recovery => Output.Text(terminal, $"{Describe(recovery, isExecuted)}\n"));
            return;
        }
        Output.Json(terminal, recoveries.Select(recovery => JsonOutput.Join(recovery, new { Executed = isExecuted })));
    }

    public static string Describe(RecoveryInfo recovery, bool isExecuted) => ForeignText.Printable(
        $"{recovery.Partition} {(isExecuted ? "is recovered. It has kept" : "would keep")} the records below offset {recovery.EndOffset}, from "
        + (recovery.Survivor is null ? "the objects alone." : $"the objects (below {recovery.TieredEndOffset}) and the log of {recovery.Survivor}.")
        + (recovery.Missing.Count > 0 ? $" Missing: {string.Join(", ", recovery.Missing)}." : ""));

    private static IEnumerable<string[]> RowsOf(ReplicatedPartition partition) => partition.Replicas.Select(replica => new[]
    {
        partition.Partition.ToString(), NameOf(partition.State), ForeignText.Printable(replica.Agent), ForeignText.Printable(replica.Zone),
        NameOf(replica.Role), replica.Role == PartitionRole.Unknown ? "unknown" : replica.IsInSync ? "yes" : "no",
        replica.Lag?.ToString(CultureInfo.InvariantCulture) ?? "-",
        replica.IsAdding || replica.IsRemoving ? $"{ChangeOf(replica)} ({NameOf(partition.Step)})" : "",
    });

    private static string ChangeOf(PartitionReplica replica) => replica.IsAdding ? "adding" : "removing";

    private static string NameOf(Enum value) => value.ToString().ToLowerInvariant();
}
