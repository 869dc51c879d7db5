using System.CommandLine;
using System.Text.Json.Nodes;
using StreamHouse.Cli.Shell;
using StreamHouse.Cli.Topics;
using StreamHouse.Client;
using StreamHouse.Client.Topics;

namespace StreamHouse.Cli.Queues;

/// <summary><c>streamctl queue</c>.</summary>
internal sealed class QueueCommands(GlobalOptions globals, Terminal terminal)
{
    private delegate Task QueueAction(ParseResult parse, StreamHouseClient client, string topic, string group, CancellationToken ct);

    public Command Build() => new HelpfulCommand("queue", "Creates, shows and mends work queues, and receives their records")
    {
        Create(), List(), Describe(), Receive(), Redrive(), Discard(), Reset(), Delete(),
    };

    private static Option<int?> Partition() =>
        new("--partition", "-p") { Description = "Only this partition", HelpName = "N", CustomParser = NumberText.ParseOptional<int> };

    private static Option<long?> Offset(string name, string description) =>
        new(name) { Description = description, HelpName = "N", CustomParser = NumberText.ParseOptional<long> };

    private static Option<TimeSpan?> Duration(string name, string description) =>
        new(name) { Description = description, HelpName = "DURATION", CustomParser = result => TimeText.ParseDuration(result) };

    private static string Contents(IReadOnlyList<QueuePartitionInfo> partitions) =>
        $"{Plural.Of(partitions.Sum(p => p.Counts.Lag), "unfinished record")} and "
        + $"{Plural.Of(partitions.Sum(p => p.Counts.Dead + p.Counts.Expired), "dead one")}";

    private static long CountDead(QueueInfo queue, int? partition) =>
        queue.Partitions.Where(p => partition is null || p.Partition == partition).Sum(p => p.Counts.Dead + p.Counts.Expired);

    private HelpfulCommand Create()
    {
        Option<string[]> config = TopicCommands.Config();
        config.Description = "A setting of the group, such as streamhouse.retry.backoff.ms=5s (repeatable)";
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "create", "Creates a queue, or changes the settings of its group",
            "streamctl queue create orders shipping", "streamctl queue create orders shipping -c streamhouse.order=key") { config, output };
        return OfQueue(command, async (parse, client, topic, group, ct) => QueueOutput.WriteDetails(
            terminal, parse.GetValue(output), await client.Queues.CreateAsync(topic, group, TopicCommands.ToSettings(parse.GetValue(config)!), ct)));
    }

    private HelpfulCommand List()
    {
        Option<string?> topic = new("--topic", "-t") { Description = "Only the queues of this topic", HelpName = "TOPIC" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new("list", "Lists the queues with their records by state", "streamctl queue list") { topic, output };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            QueueOutput.WriteList(terminal, parse.GetValue(output), await client.Queues.ListAsync(parse.GetValue(topic), ct: ct));
            return ExitCode.Success;
        });
        return command;
    }

    private HelpfulCommand Describe()
    {
        Option<OutputFormat> output = Output.Option();
        return OfQueue(
            new("describe", "Shows a queue's settings, partitions and warnings", "streamctl queue describe orders shipping") { output },
            async (parse, client, topic, group, ct) =>
                QueueOutput.WriteDetails(terminal, parse.GetValue(output), await client.Queues.DescribeAsync(topic, group, ct)));
    }

    private HelpfulCommand Receive()
    {
        Option<int?> max = new("--max", "-n") { Description = "The most records (default 1)", HelpName = "N" };
        max.CustomParser = NumberText.ParseOptional<int>;
        Option<TimeSpan?> wait = Duration("--wait", "The longest wait for the first record, such as 5s");
        Option<TimeSpan?> duration = Duration("--lock", "How long the records stay locked, up to 1h");
        Option<string> then = new("--then") { Description = "What happens to printed records (default ack)", HelpName = "ack|release|reject|hold" };
        Option<OutputFormat> output = Output.Option(["plain", "json", "raw"], "Format of the records: json has receipts and deliveries");
        HelpfulCommand command = new(
            "receive", "Takes records from a queue, prints them, and finishes them",
            "streamctl queue receive orders shipping --max 10 --wait 5s", "streamctl queue receive orders shipping --then release -o json")
        {
            max, wait, duration, then, output,
        };
        command.Check(parse => parse.GetValue(max) < 1, "--max must be 1 or more.");
        command.Check(
            parse => parse.GetValue(then) is not (null or "ack" or "release" or "reject" or "hold"), "--then must be ack, release, reject or hold.");
        return OfQueue(command, async (parse, client, topic, group, ct) =>
        {
            IReadOnlyList<ReceivedRecord> records = await client.Queues.ReceiveAsync(
                topic, group, parse.GetValue(max) ?? 1, parse.GetValue(wait) ?? TimeSpan.Zero, parse.GetValue(duration), ct);
            string[] receipts = [.. records.Select(record => record.Receipt)];
            if (terminal.IsOutputClosed())
            {
                await client.Queues.ReleaseAsync(topic, group, receipts, TimeSpan.Zero, ct);
                throw new CommandException(ExitCode.Failure, "Nothing reads the output, so the records were released.");
            }
            await QueueOutput.WriteRecordsAsync(terminal, parse.GetValue(output), client.Schemas, records, ct);
            IReadOnlyList<ReceiptResult> results = parse.GetValue(then) switch
            {
                "hold" => [],
                "release" => await client.Queues.ReleaseAsync(topic, group, receipts, ct: ct),
                "reject" => await client.Queues.RejectAsync(topic, group, receipts, ct),
                _ => await client.Queues.AcknowledgeAsync(topic, group, receipts, ct),
            };
            if (results.Where(result => result.Error is not null).ToList() is [var first, ..] failed)
            {
                throw new CommandException(ExitCode.Failure, $"{Plural.Of(failed.Count, "record")} may come again. {first.Error!.Message}");
            }
        });
    }

    private HelpfulCommand Redrive()
    {
        (Option<int?> partition, Option<OutputFormat> output) = (Partition(), Output.Option());
        Option<long?> first = Offset("--first-offset", "Only from this offset on"), last = Offset("--last-offset", "Only through this offset");
        HelpfulCommand command = new(
            "redrive", "Makes dead and expired records ready again, for this group only",
            "streamctl queue redrive orders shipping", "streamctl queue redrive orders shipping -p 0 --first-offset 7 --last-offset 9")
        {
            partition, first, last, output,
        };
        return OfQueue(command, async (parse, client, topic, group, ct) =>
        {
            (int? only, long? from, long? through) = (parse.GetValue(partition), parse.GetValue(first), parse.GetValue(last));
            long before = await CountDeadAsync();
            long records = await client.Queues.RedriveAsync(topic, group, only, from, through, ct);
            Report(parse.GetValue(output), new() { ["redriven"] = records }, $"Made {Plural.Of(records, "dead record")} ready again.");

            // Others may redrive or reject records meanwhile, so both counts must agree.
            long left = before > records ? Math.Min(before - records, await CountDeadAsync()) : 0;
            if (left > 0 && (from ?? through) is null)
            {
                throw new CommandException(
                    ExitCode.Failure, $"Could not reach {Plural.Of(left, "dead record")}. {QueueLosses.UnreachedCause}",
                    $"If the letters are elsewhere, bring them back and try again. 'streamctl queue discard {topic} {group}' forgets the records.");
            }
            if (left > 0)
            {
                terminal.Error.WriteLine(
                    $"Still dead: {Plural.Of(left, "record")}, outside these offsets or out of reach. {QueueLosses.UnreachedCause}");
            }

            async Task<long> CountDeadAsync() => CountDead(await client.Queues.DescribeAsync(topic, group, ct), only);
        });
    }

    private HelpfulCommand Discard()
    {
        (Option<int?> partition, Option<OutputFormat> output, Confirmation confirmation) = (Partition(), Output.Option(), new(terminal));
        Option<long?> first = Offset("--first-offset", "Only from this offset on"), last = Offset("--last-offset", "Only through this offset");
        HelpfulCommand command = new(
            "discard", "Forgets dead and expired records. Their letters stay",
            "streamctl queue discard orders shipping", "streamctl queue discard orders shipping -p 0 --last-offset 9")
        {
            partition, first, last, confirmation.Yes, output,
        };
        return OfQueue(command, async (parse, client, topic, group, ct) =>
        {
            (int? only, QueueInfo queue) = (parse.GetValue(partition), await client.Queues.DescribeAsync(topic, group, ct));
            long dead = CountDead(queue, only);
            await confirmation.AskAsync(parse, $"This forgets up to {Plural.Of(dead, "dead or expired record")}. No redrive reaches them then.", ct);
            long records = await client.Queues.DiscardPreviewedAsync(
                topic, group, only, parse.GetValue(first), parse.GetValue(last), confirmation.LimitTo(parse, dead), ct);
            Report(parse.GetValue(output), new() { ["discarded"] = records }, $"Discarded {Plural.Of(records, "record")}.");
        });
    }

    private HelpfulCommand Reset()
    {
        (Option<int?> partition, Option<OutputFormat> output, Confirmation confirmation) = (Partition(), Output.Option(), new(terminal));
        Option<bool> earliest = new("--to-earliest") { Description = "Deliver all records again" };
        Option<bool> latest = new("--to-latest") { Description = "Deliver only new records" };
        Option<long?> offset = Offset("--to-offset", "Start at this offset of --partition");
        Option<DateTimeOffset?> time = new("--to-time") { Description = "Start at this time, such as 10m (ago)", HelpName = "TIME" };
        time.CustomParser = TimeText.ParseMoment(terminal.Clock);
        HelpfulCommand command = new(
            "reset", "Starts a queue anew, without locks, counts or dead records", "streamctl queue reset orders shipping --to-earliest")
        {
            earliest, latest, offset, time, partition, confirmation.Yes, output,
        };
        command.Check(parse => PositionOf(parse) is null, "Pass one of --to-earliest, --to-latest, --to-offset and --to-time.");
        return OfQueue(command, async (parse, client, topic, group, ct) =>
        {
            (int? only, QueueInfo queue) = (parse.GetValue(partition), await client.Queues.DescribeAsync(topic, group, ct));
            string contents = Contents([.. queue.Partitions.Where(p => only is null || p.Partition == only)]);
            await confirmation.AskAsync(parse, $"This forgets {contents}. {group} then gets all records from the new start on.", ct);
            QueueOutput.WriteDetails(terminal, parse.GetValue(output), await client.Queues.ResetAsync(topic, group, PositionOf(parse)!, only, ct));
        });

        ResetPosition? PositionOf(ParseResult p) => (p.GetValue(earliest), p.GetValue(latest), p.GetValue(offset), p.GetValue(time)) switch
        {
            (true, false, null, null) => ResetPosition.Earliest,
            (false, true, null, null) => ResetPosition.Latest,
            (false, false, { } at, null) => ResetPosition.At(at),
            (false, false, null, { } moment) => ResetPosition.At(moment),
            _ => null,
        };
    }

    private HelpfulCommand Delete()
    {
        (Option<OutputFormat> output, Confirmation confirmation) = (Output.Option(), new(terminal));
        return OfQueue(
            new("delete", "Deletes a queue. The topic keeps its records", "streamctl queue delete orders shipping") { confirmation.Yes, output },
            async (parse, client, topic, group, ct) =>
            {
                QueueInfo queue = await client.Queues.DescribeAsync(topic, group, ct);
                await confirmation.AskAsync(parse, $"This forgets the progress of {group} in {topic}, with {Contents(queue.Partitions)}.", ct);
                await client.Queues.DeleteAsync(topic, group, ct);
                Report(parse.GetValue(output), new() { ["topic"] = topic, ["group"] = group, ["deleted"] = true }, "Deleted the queue.");
            });
    }

    private HelpfulCommand OfQueue(HelpfulCommand command, QueueAction action)
    {
        Argument<string> topic = TopicCommands.Name(), group = new("QUEUE-GROUP") { Description = "The group whose workers share the records" };
        command.Add(topic);
        command.Add(group);
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            await action(parse, client, parse.GetValue(topic)!, parse.GetValue(group)!, ct);
            return ExitCode.Success;
        });
        return command;
    }

    private void Report(OutputFormat format, JsonObject json, string text)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, json);
            return;
        }
        Output.Line(terminal, text);
    }
}
