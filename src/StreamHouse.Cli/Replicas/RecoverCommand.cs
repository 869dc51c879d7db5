using System.CommandLine;
using System.Runtime.CompilerServices;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Replicas;

/// <summary><c>streamctl partition recover</c>. A failure of one partition does not stop the others.</summary>
internal sealed class RecoverCommand(ReplicaAdmin replicas, Terminal terminal, OutputFormat format)
{
    private const string Warning =
        "Acknowledged records can be lost: the missing agents may have later ones, and new records take their offsets. "
        + "If those agents can return with their folders, start them instead.";

    private int _exitCode = ExitCode.Success;

    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Argument<string?> name = PartitionText.Argument(isOptional: true);
        Option<bool> all = new("--all-offline") { Description = "Recover every quorum partition without a leader" };
        Option<bool> dryRun = new("--dry-run") { Description = "Only show which records would remain" };
        Option<bool> yes = new("--yes") { Description = "Accept the loss of records without a question" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "recover",
            "Brings back a quorum partition that has lost the majority of its replicas. Acknowledged records can be lost",
            "streamctl partition recover orders/3 --dry-run",
            "streamctl partition recover --all-offline --yes")
        {
            name, all, dryRun, yes, output,
        };
        command.Check(parse => parse.GetValue(name) is null != parse.GetValue(all), "Give either TOPIC/PARTITION or --all-offline.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);

            // This fails without the metadata. The list below would come from the server's last view, in which all partitions have leaders.
            await client.Admin.DescribeClusterAsync(ct);
            List<TopicPartition> partitions = parse.GetValue(name) is { } one
                ? [PartitionText.Parse(one)!.Value]
                : await client.Replicas.ListAsync(new ReplicaQuery(Filter: ReplicaFilter.Offline), ct).Select(p => p.Partition).ToListAsync(ct);
            return await new RecoverCommand(client.Replicas, terminal, parse.GetValue(output))
                .RunAsync(partitions, parse.GetValue(dryRun), parse.GetValue(yes), ct);
        });
        return command;
    }

    private async Task<int> RunAsync(List<TopicPartition> partitions, bool isDryRun, bool isConfirmed, CancellationToken ct)
    {
        List<RecoveryInfo> plans = await RecoverEachAsync(partitions.Select(partition => (partition, 0L)), isDryRun: true, ct).ToListAsync(ct);
        if (isDryRun || plans.Count == 0)
        {
            ReplicaOutput.WriteRecoveries(terminal, format, plans, isExecuted: false);
            terminal.Error.WriteLine(partitions.Count == 0 ? "No quorum partition is offline." : plans.Count > 0 ? Warning : "Nothing was changed.");
            return _exitCode;
        }
        plans.ForEach(plan => terminal.Error.WriteLine(ReplicaOutput.Describe(plan, isExecuted: false)));
        terminal.Error.WriteLine(Warning);
        if (!isConfirmed)
        {
            await ConfirmAsync(plans.Count, ct);
        }
        List<RecoveryInfo> done = [];
        try
        {
            await foreach (RecoveryInfo recovery in RecoverEachAsync(plans.Select(plan => (plan.Partition, plan.EndOffset)), isDryRun: false, ct))
            {
                done.Add(recovery);
            }
        }
        finally
        {
            // A recovery is final, so an interruption must not hide the finished ones.
            ReplicaOutput.WriteRecoveries(terminal, format, done, isExecuted: true);
        }
        return _exitCode;
    }

    private async IAsyncEnumerable<RecoveryInfo> RecoverEachAsync(
        IEnumerable<(TopicPartition Partition, long EndOffsetMin)> partitions, bool isDryRun, [EnumeratorCancellation] CancellationToken ct)
    {
        foreach ((TopicPartition partition, long endOffsetMin) in partitions)
        {
            RecoveryInfo recovery;
            try
            {
                recovery = await replicas.RecoverAsync(partition, isDryRun, endOffsetMin, ct);
            }
            catch (StreamHouseException e) when (FailureReport.CodeOf(e.Code) is not (ExitCode.Unreachable or ExitCode.NotAllowed))
            {
                string doubt = e.IsOutcomeUnknown && !isDryRun ? " It may still finish. See 'streamctl partition replicas'." : "";
                terminal.Error.WriteLine(ForeignText.Printable($"streamctl: Cannot recover {partition}: {e.Message}{doubt}"));
                _exitCode = FailureReport.CodeOf(e.Code);
                continue;
            }
            yield return recovery;
        }
    }

    private async Task ConfirmAsync(int partitions, CancellationToken ct)
    {
        if (!terminal.IsInputInteractive)
        {
            throw new CommandException(ExitCode.Usage, "Nothing was changed, because the recovery needs a confirmation.", "Pass --yes.");
        }
        terminal.Error.Write($"Type 'yes' to recover {Plural.Of(partitions, "partition")}: ");
        if ((await terminal.Answers.ReadTextAsync(ct))?.Trim() != "yes")
        {
            throw new CommandException(ExitCode.Failure, "Nothing was changed.");
        }
    }
}
