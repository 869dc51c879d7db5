using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Groups;

/// <summary><c>streamctl group</c>.</summary>
internal static class GroupCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("group", "Lists, describes and deletes consumer groups, shows their lag, resets their offsets")
        {
            List(globals, terminal),
            Describe(globals, terminal),
            Lag(globals, terminal),
            DiagnoseCommand.Build(globals, terminal),
            ResetOffsetsCommand.Build(globals, terminal),
            RedriveCommand.Build(globals, terminal),
            AllowUnordered(globals, terminal),
            Delete(globals, terminal),
        };

    /// <summary>Creates the argument for a group's name.</summary>
    public static Argument<string> Name() => new("GROUP") { Description = "The group's name" };

    private static HelpfulCommand List(GlobalOptions globals, Terminal terminal)
    {
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "list", "Lists the consumer groups that have members or committed offsets", "streamctl group list", "streamctl group list --output json")
        {
            output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            GroupOutput.WriteList(terminal, parse.GetValue(output), await client.Admin.ListConsumerGroupsAsync(ct));
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Describe(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = Name();
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new("describe", "Shows a group's state, its members and their partitions", "streamctl group describe billing")
        {
            name, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            GroupOutput.WriteDetails(terminal, parse.GetValue(output), await client.Admin.DescribeGroupAsync(parse.GetValue(name)!, ct));
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Lag(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = Name();
        Option<string?> topic = new("--topic", "-t") { Description = "Show only this topic", HelpName = "TOPIC" };
        Option<bool> watch = new("--watch", "-w") { Description = "Show the lag again and again, with its trend, until Ctrl+C" };
        Option<TimeSpan?> interval = new("--interval")
        {
            Description = "With --watch: the time between two measurements. Default: 2s",
            HelpName = "DURATION",
            CustomParser = result => TimeText.ParseDuration(result),
        };
        Option<long?> count = new("--count")
        {
            Description = "With --watch: stop after this many measurements",
            HelpName = "N",
            CustomParser = NumberText.ParseOptional<long>,
        };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "lag",
            "Shows how many records a group has not read yet, for each partition of its topics",
            "streamctl group lag billing",
            "streamctl group lag billing --watch",
            "streamctl group lag billing --topic orders --output json")
        {
            name, topic, watch, interval, count, output,
        };
        command.Check(
            parse => !parse.GetValue(watch) && (parse.GetValue(interval) is not null || parse.GetValue(count) is not null),
            "--interval and --count need --watch.");
        command.Check(parse => parse.GetValue(count) < 1, "--count must be 1 or more.");
        command.Check(parse => parse.GetValue(interval) > TimeSpan.FromDays(1), "--interval must be at most 1d.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            Task<List<PartitionLag>> MeasureAsync() => PartitionLag.FindAsync(client.Groups, parse.GetValue(name)!, parse.GetValue(topic), ct);
            if (parse.GetValue(watch))
            {
                await new LagWatch(terminal, parse.GetValue(output)).RunAsync(
                    MeasureAsync, parse.GetValue(interval) ?? LagWatch.IntervalDefault, parse.GetValue(count) ?? long.MaxValue, ct);
            }
            else
            {
                GroupOutput.WriteLag(terminal, parse.GetValue(output), await MeasureAsync());
            }
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand AllowUnordered(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = Name();
        Option<bool> off = new("--off") { Description = "Refuse it again" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "allow-unordered", "Lets a Kafka Streams application, or a group that never commits, read a split topic out of order",
            "streamctl group allow-unordered billing")
        {
            name, off, output,
        };
        command.Check(parse => parse.GetValue(name) is "", "The name of a group is empty.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            bool isAllowed = !parse.GetValue(off);
            await client.Admin.AllowUnorderedSplitsAsync(parse.GetValue(name)!, isAllowed, ct);
            if (parse.GetValue(output) == OutputFormat.Json)
            {
                Output.Json(terminal, new { Group = parse.GetValue(name), AllowsUnordered = isAllowed });
            }
            else
            {
                Output.Text(terminal, $"The group {(isAllowed ? "may" : "may not")} read split topics out of order.\n");
            }
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Delete(GlobalOptions globals, Terminal terminal)
    {
        Argument<string[]> names = new("GROUP") { Description = "Names of groups", Arity = ArgumentArity.OneOrMore };
        Option<bool> ifExists = new("--if-exists") { Description = "Succeed even if a group does not exist" };
        Option<bool> dryRun = new("--dry-run") { Description = "Only check whether the groups can be deleted" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "delete",
            "Deletes groups and their committed offsets. The groups must have no members",
            "streamctl group delete billing",
            "streamctl group delete a b c --if-exists",
            "streamctl group delete billing --dry-run")
        {
            names, ifExists, dryRun, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            bool isDryRun = parse.GetValue(dryRun);
            async Task DeleteAsync(string name)
            {
                GroupActivity.ThrowIfActive(await client.Admin.DescribeGroupAsync(name, ct), "it cannot be deleted");
                if (!isDryRun)
                {
                    await client.Admin.DeleteGroupAsync(name, ct);
                }
            }
            Deletions deletions = new("group", isDryRun, parse.GetValue(ifExists) ? StreamHouseErrorCode.GroupNotFound : null);
            await deletions.RunAsync(parse.GetValue(names)!, DeleteAsync, ct);
            return deletions.Write(terminal, parse.GetValue(output));
        });
        return command;
    }
}
