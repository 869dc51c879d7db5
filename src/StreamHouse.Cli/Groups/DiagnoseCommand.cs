using System.CommandLine;
using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Groups;

/// <summary><c>streamctl group diagnose</c>.</summary>
internal static class DiagnoseCommand
{
    /// <summary>Three times the interval at which Kafka's consumers commit by default.</summary>
    private static readonly TimeSpan DurationDefault = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan DurationMax = TimeSpan.FromDays(1);

    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = GroupCommands.Name();
        Option<TimeSpan?> duration = new("--for")
        {
            Description = "How long to observe the group: longer than the time between its commits. 15s by default",
            HelpName = "DURATION",
            CustomParser = result => TimeText.ParseDuration(result),
        };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "diagnose",
            "Observes a group, and says why it stands still or falls behind",
            "streamctl group diagnose billing",
            "streamctl group diagnose billing --for 1m")
        {
            name, duration, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            (string group, TimeSpan time) = (parse.GetValue(name)!, parse.GetValue(duration) ?? DurationDefault);
            if (time > DurationMax)
            {
                throw new CommandException(ExitCode.Usage, "--for must be at most 1d.");
            }
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            GroupSample before = await SampleAsync(client, group, ct);
            terminal.Error.WriteLine($"Observing {group} for {TimeText.FormatDuration(time)}.");
            await Task.Delay(time, terminal.Clock, ct);
            GroupDiagnosis diagnosis = GroupDiagnosis.Of(before, await SampleAsync(client, group, ct));
            if (parse.GetValue(output) == OutputFormat.Json)
            {
                WriteJson(terminal, diagnosis);
            }
            else
            {
                WriteText(terminal, diagnosis);
            }
            return ExitCode.Success;
        });
        return command;
    }

    private static async Task<GroupSample> SampleAsync(StreamHouseClient client, string group, CancellationToken ct)
    {
        try
        {
            ConsumerGroupDetails details = await client.Admin.DescribeGroupAsync(group, ct);
            return details.ProtocolType == "share"
                ? throw new CommandException(ExitCode.NotFound, $"Group {group} has queues, and commits no offsets.", "See 'streamctl queue list'.")
                : new GroupSample(details, await PartitionLag.FindAsync(client.Groups, group, null, ct));
        }
        catch (StreamHouseException e) when (e.IsRetriable)
        {
            throw new CommandException(
                ExitCode.Failure, $"The cluster cannot serve group {group}: {e.Message}", "'streamctl cluster status' shows the cause.");
        }
    }

    private static void WriteText(Terminal terminal, GroupDiagnosis diagnosis)
    {
        string[] columns = ["TOPIC", ">PARTITION", ">OFFSET", ">LAG", ">WRITTEN", ">COMMITTED", "MEMBER"];
        Output.Table(terminal, columns, diagnosis.Partitions.Select(p => new[]
        {
            p.Now.Partition.Topic, Text(p.Now.Partition.Partition), p.Now.Committed is { } offset ? Text(offset) : "none", Text(p.Now.Lag),
            $"+{Text(p.Written)}", $"+{Text(p.Committed)}", p.Now.Owner ?? "none",
        }));
        Output.Text(terminal, "\n");
        foreach (string finding in diagnosis.Findings.DefaultIfEmpty("The group keeps up, or is catching up."))
        {
            Output.Line(terminal, finding);
        }
    }

    private static void WriteJson(Terminal terminal, GroupDiagnosis diagnosis) => Output.Json(terminal, new
    {
        Partitions = diagnosis.Partitions.Select(
            p => new { p.Now.Partition, p.Now.Lag, RecordsWritten = p.Written, RecordsCommitted = p.Committed, Member = p.Now.Owner }),
        diagnosis.Findings,
    });

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
