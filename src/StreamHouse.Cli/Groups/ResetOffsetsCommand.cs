using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Groups;

/// <summary><c>streamctl group reset-offsets</c>: shows the plan, and applies it only with <c>--execute</c>.</summary>
internal static class ResetOffsetsCommand
{
    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = GroupCommands.Name();
        Option<string[]> topics = new("--topic", "-t")
        {
            Description = "Reset only this topic, or some of its partitions as TOPIC:0,1 (repeatable)",
            HelpName = "TOPIC[:N,N]",
            DefaultValueFactory = _ => [],
        };
        Option<bool> earliest = new("--to-earliest") { Description = "Move to the first record" };
        Option<bool> latest = new("--to-latest") { Description = "Move to the end, so that only new records are read" };
        Option<long?> offset = new("--to-offset")
        {
            Description = "Move to this offset in each partition",
            HelpName = "N",
            CustomParser = NumberText.ParseOptional<long>,
        };
        Option<DateTimeOffset?> time = new("--to-time")
        {
            Description = "Move to this time: 10m (ago), 2026-01-31T12:00:00Z, or milliseconds since 1970",
            HelpName = "TIME",
            CustomParser = TimeText.ParseMoment(terminal.Clock),
        };
        Option<long?> shift = new("--shift-by")
        {
            Description = "Move forward by N offsets, or back with -N",
            HelpName = "N",
            CustomParser = NumberText.ParseOptional<long>,
        };
        Option<bool> execute = new("--execute") { Description = "Apply the changes" };
        Option<bool> dryRun = new("--dry-run") { Description = "Only show the changes (default)" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "reset-offsets",
            "Resets a group's committed offsets. Without --execute, only shows what would change. The group must have no members",
            "streamctl group reset-offsets billing --to-earliest",
            "streamctl group reset-offsets billing --topic orders --to-time 2h --execute",
            "streamctl group reset-offsets billing --topic orders:0,1 --shift-by -100 --execute")
        {
            name, topics, earliest, latest, offset, time, shift, execute, dryRun, output,
        };
        command.Check(
            parse => (parse.GetValue(earliest) ? 1 : 0) + (parse.GetValue(latest) ? 1 : 0) + (parse.GetValue(offset) is null ? 0 : 1)
                + (parse.GetValue(time) is null ? 0 : 1) + (parse.GetValue(shift) is null ? 0 : 1) != 1,
            "Pass one of --to-earliest, --to-latest, --to-offset, --to-time and --shift-by.");
        command.Check(parse => parse.GetValue(offset) < 0, "--to-offset must be 0 or more.");
        command.Check(parse => parse.GetValue(execute) && parse.GetValue(dryRun), "Pass --execute or --dry-run, not both.");
        command.SetAction(async (parse, ct) =>
        {
            ResetPosition position = parse.GetValue(earliest) ? ResetPosition.Earliest
                : parse.GetValue(latest) ? ResetPosition.Latest
                : parse.GetValue(offset) is { } at ? ResetPosition.At(at)
                : parse.GetValue(time) is { } moment ? ResetPosition.At(moment > DateTimeOffset.UnixEpoch ? moment : DateTimeOffset.UnixEpoch)
                : ResetPosition.Shift(parse.GetValue(shift)!.Value);
            List<ResetSelection> selected = TopicSelection.Parse(parse.GetValue(topics)!);
            string group = parse.GetValue(name)!;
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            ConsumerGroupDetails? details = await FindAsync(client.Admin, group, ct);
            bool isDone = parse.GetValue(execute);
            if (isDone && details is not null)
            {
                GroupActivity.ThrowIfActive(details, "its offsets cannot be reset");
            }
            GroupReset plan = await client.Groups.PreviewResetAsync(group, position, selected, ct);
            if (plan.Moves.Count == 0)
            {
                throw NothingToMove(group, isShift: parse.GetValue(shift) is not null);
            }
            if (isDone)
            {
                await client.Groups.ApplyResetAsync(plan, ct);
            }
            GroupOutput.WriteReset(terminal, parse.GetValue(output), plan, isDone);
            if (plan.Unchanged.Count > 0)
            {
                terminal.Error.WriteLine($"Unchanged, {GroupOutput.UnchangedReason}: {GroupOutput.Summary(plan.Unchanged)}");
            }
            terminal.Error.WriteLine(isDone ? "Done." : "Nothing was changed. Pass --execute to apply these changes.");
            if (!isDone && details is not null && GroupActivity.IsActive(details))
            {
                terminal.Error.WriteLine($"Group {group} is active. {GroupActivity.Hint(group)}");
            }
            return ExitCode.Success;
        });
        return command;
    }

    private static CommandException NothingToMove(string group, bool isShift) => new(
        ExitCode.NotFound,
        $"Group {group} has no committed offsets{(isShift ? " to shift" : "")}.",
        isShift ? "Use one of the --to options instead." : "Pass --topic to set offsets for a topic.");

    // The group may not exist yet: a reset can set the offsets where it will start.
    private static async Task<ConsumerGroupDetails?> FindAsync(Admin admin, string group, CancellationToken ct)
    {
        try
        {
            return await admin.DescribeGroupAsync(group, ct);
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.GroupNotFound)
        {
            return null;
        }
    }
}
