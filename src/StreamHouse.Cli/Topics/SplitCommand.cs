using System.CommandLine;
using System.Text.Json.Nodes;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;
using StreamHouse.PlainText;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Cli.Topics;

/// <summary><c>streamctl topic split</c>.</summary>
internal sealed class SplitCommand(GlobalOptions globals, Terminal terminal)
{
    private static readonly TimeSpan DefaultWait = TimeSpan.FromMinutes(5);

    private readonly Argument<string> _name = TopicCommands.Name();
    private readonly Option<KeyHash?> _partitioner = PartitionerOption.Create("the one of an earlier split, or the one that sampled keys follow");
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only check whether the topic can be split" };
    private readonly Option<bool> _noWait = new("--no-wait") { Description = "Return when the split has begun" };
    private readonly Option<OutputFormat> _output = Output.Option();
    private readonly Confirmation _confirmation = new(terminal);

    public HelpfulCommand Build()
    {
        _confirmation.Yes.Description = "Do not ask first";
        HelpfulCommand command = new(
            "split", "Doubles a topic's partitions, and keeps the order of each key. Waits for the end: 5 minutes, or --timeout",
            "streamctl topic split orders --partitioner murmur2 --dry-run", "streamctl topic split orders --partitioner crc32 --no-wait")
        {
            _name, _partitioner, _dryRun, _noWait, _confirmation.Yes, _output,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parse, CancellationToken ct)
    {
        // --timeout limits the wait. A short one must not cut off the call that begins the split.
        await using StreamHouseClient client = new(
            await Session.ProbeAsync(parse, globals, ct) with { CallTimeout = TimeSpan.FromMinutes(1) }, new OutageLog(terminal.Error));
        SplitPlanInfo plan = await client.Splits.CheckAsync(parse.GetValue(_name)!, parse.GetValue(_partitioner), ct);
        if (parse.GetValue(_dryRun))
        {
            return Write(parse, plan, "active", $"Can split {Growth(plan)}. {SplitTexts.OfSample(plan)}");
        }
        terminal.Error.WriteLine($"This splits {Growth(plan)}. {SplitTexts.OfSample(plan)}");
        await _confirmation.AskAsync(parse, SplitTexts.Consequence, ct);
        plan = await client.Splits.StartAsync(plan.Topic, plan.Partitioner, ct);
        if (parse.GetValue(_noWait))
        {
            return Write(parse, plan, "splitting", $"Splitting {Growth(plan)}. {HowToFollow(plan)}");
        }
        await WaitAsync(client.Splits, plan, parse.GetValue(globals.Timeout) ?? DefaultWait, ct);
        return Write(parse, plan, "active", $"Split {Growth(plan)}. All of them take records.");
    }

    private static string Growth(SplitPlanInfo plan) => $"{plan.Topic} from {plan.PartitionsBefore} to {plan.Partitions} partitions";

    private static string HowToFollow(SplitPlanInfo plan) => $"Follow it with 'streamctl topic describe {plan.Topic}'.";

    private async Task WaitAsync(SplitAdmin splits, SplitPlanInfo plan, TimeSpan wait, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(wait < TimeSpan.FromDays(30) ? wait : Timeout.InfiniteTimeSpan);
        string goesOn = $"The split goes on, so do not repeat this command. {HowToFollow(plan)}";
        try
        {
            await splits.WaitAsync(plan, Report, limit.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new CommandException(
                ExitCode.Failure, $"The split of {plan.Topic} has not ended after {Durations.Format((long)wait.TotalMilliseconds)}.", goesOn);
        }
        catch (Exception e) when (e is OperationCanceledException or StreamHouseException { Code: not StreamHouseErrorCode.UnknownTopic })
        {
            terminal.Error.WriteLine(goesOn);
            throw;
        }

        void Report(int open) => terminal.Error.WriteLine($"Splitting {plan.Topic}: {new SplitProgress(plan.PartitionsBefore, open)}.");
    }

    private int Write(ParseResult parse, SplitPlanInfo plan, string state, string sentence)
    {
        if (parse.GetValue(_output) != OutputFormat.Json)
        {
            Output.Line(terminal, sentence);
            return ExitCode.Success;
        }
        Output.Json(terminal, new JsonObject
        {
            ["topic"] = plan.Topic,
            ["executed"] = !parse.GetValue(_dryRun),
            ["state"] = state,
            ["partitionsBefore"] = plan.PartitionsBefore,
            ["partitions"] = plan.Partitions,
            ["partitioner"] = SplitTexts.NameOf(plan.Partitioner),
            ["sampledKeys"] = plan.SampledKeys,
            ["movedKeys"] = plan.MovedKeys,
        });
        return ExitCode.Success;
    }
}
