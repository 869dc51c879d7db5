using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Recovery;

/// <summary>One of <c>streamctl topic branch</c>, <c>restore</c> and <c>undelete</c>.</summary>
internal sealed class BranchCommands(GlobalOptions globals, Terminal terminal)
{
    private readonly SharedOptions _options = new(terminal);
    private readonly Argument<string> _topic = new("TOPIC") { Description = "The topic's name" };

    public HelpfulCommand Branch()
    {
        Argument<string> name = new("NAME") { Description = "The name of the new topic" };
        Option<bool> groups = new("--groups") { Description = "Also copy the offsets of consumer groups" };
        HelpfulCommand command = new(
            "branch", "Makes a second topic with the records of now or of an earlier time, without copying them",
            "streamctl topic branch orders trial", "streamctl topic branch orders trial --at 3m --groups")
        {
            _topic, name, _options.At, groups,
        };
        return WithAction(command, ("Created", "create"), (recovery, parse, ct) => recovery.BranchTopicAsync(
            parse.GetValue(_topic)!, parse.GetValue(name)!, parse.GetValue(_options.At), parse.GetValue(groups), parse.GetValue(_options.DryRun), ct));
    }

    public HelpfulCommand Restore()
    {
        Confirmation confirmation = new(terminal);
        _options.At.Required = true;
        HelpfulCommand command = new(
            "restore", "Sets a topic's records, settings and group offsets back to an earlier time",
            "streamctl topic restore orders --at 3m --dry-run", "streamctl topic restore orders --at 2026-01-31T12:00Z")
        {
            _topic, _options.At, confirmation.Yes,
        };
        return WithAction(command, ("Restored", "restore"), async (recovery, parse, ct) =>
        {
            string topic = parse.GetValue(_topic)!;
            BranchInfo plan = await recovery.RestoreTopicAsync(topic, parse.GetValue(_options.At)!.Value, dryRun: true, ct);
            if (parse.GetValue(_options.DryRun))
            {
                return plan;
            }
            await confirmation.AskAsync(
                parse,
                plan.LaterRecords == 0 ? null : $"This removes up to {Plural.Of(plan.LaterRecords, "record")} that came or were committed after "
                    + $"{TimeText.Format(plan.Checkpoint.TakenAt)}. "
                    + $"For a while, 'streamctl topic undelete {topic} --as NAME' brings them back.",
                ct);
            return await recovery.Within(confirmation.LimitTo(parse, plan.LaterRecords))
                .RestoreTopicAsync(topic, plan.Checkpoint.TakenAt, dryRun: false, ct);
        });
    }

    public HelpfulCommand Undelete()
    {
        Option<string?> name = new("--as") { Description = "Another name, if a topic has the former one", HelpName = "NAME" };
        Option<bool> replace = new("--replace") { Description = "Delete a later topic of this name, such as one that a producer has created" };
        Option<Guid?> id = new("--id")
        {
            Description = "Which of several deleted topics of this name, see 'topic list --deleted'. Default: the last",
            HelpName = "ID",
            CustomParser = SharedOptions.ParseId,
        };
        Confirmation confirmation = new(terminal);
        HelpfulCommand command = new(
            "undelete", "Brings back a recently deleted topic, with its settings and group offsets",
            "streamctl topic undelete orders", "streamctl topic undelete orders --as orders-old")
        {
            _topic, name, replace, id, confirmation.Yes,
        };
        return WithAction(command, ("Undeleted", "undelete"), async (recovery, parse, ct) =>
        {
            (string topic, bool isDryRun) = (parse.GetValue(_topic)!, parse.GetValue(_options.DryRun));
            if (parse.GetValue(replace) && !isDryRun)
            {
                long later = (await UndeleteAsync(dryRun: true)).LaterRecords;
                await confirmation.AskAsync(parse, later == 0 ? null : $"This deletes the present {topic} with {Plural.Of(later, "record")}.", ct);
                recovery = recovery.Within(confirmation.LimitTo(parse, later));
            }
            return await UndeleteAsync(isDryRun);

            Task<BranchInfo> UndeleteAsync(bool dryRun) =>
                recovery.UndeleteTopicAsync(topic, parse.GetValue(name), parse.GetValue(id), parse.GetValue(replace), dryRun, ct);
        });
    }

    private HelpfulCommand WithAction(
        HelpfulCommand command, (string Done, string Planned) verb, Func<RecoveryAdmin, ParseResult, CancellationToken, Task<BranchInfo>> make)
    {
        command.Add(_options.DryRun);
        command.Add(_options.Format);
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenPatientlyAsync(parse, globals, ct);
            try
            {
                bool isDone = !parse.GetValue(_options.DryRun);
                Write(await make(client.Recovery, parse, ct), isDone ? verb.Done : $"Can {verb.Planned}", isDone, _options.IsJson(parse));
                return ExitCode.Success;
            }
            catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.TopicAlreadyExists)
            {
                throw new CommandException(ExitCode.AlreadyExists, e.Message, command.Name == "undelete"
                    ? "A producer may have created it again. Pass --replace, or choose another name with --as."
                    : "Choose another name.");
            }
        });
        return command;
    }

    private void Write(BranchInfo made, string verb, bool isDone, bool isJson)
    {
        if (isJson)
        {
            Output.Json(terminal, JsonOutput.Join(new { Executed = isDone }, made));
        }
        else
        {
            Output.Line(
                terminal,
                $"{verb} topic {made.Topic} as of {TimeText.WithAge(made.Checkpoint.TakenAt, terminal.Clock)}: {Plural.Of(made.Records, "record")}, "
                + $"and the offsets of {Plural.Of(made.Groups.Count, "group")}."
                + (made.LaterRecords > 0 ? $" It lacks up to {Plural.Of(made.LaterRecords, "later record")}." : ""));
        }
        if (made.IncompletePartitions.Count > 0)
        {
            terminal.Error.WriteLine($"The newest records of {Plural.Of(made.IncompletePartitions.Count, "partition")} may not be in that checkpoint.");
        }
        if (isDone)
        {
            terminal.Error.WriteLine($"Retention and compaction are paused until: streamctl topic resume {made.Topic}");
        }
    }
}
