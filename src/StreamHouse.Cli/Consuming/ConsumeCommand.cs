using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Cli.Topics;
using StreamHouse.Client;

namespace StreamHouse.Cli.Consuming;

/// <summary><c>streamctl consume</c>: writes records to standard output, one per line.</summary>
internal static class ConsumeCommand
{
    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> topic = TopicCommands.Name();
        Option<bool> fromBeginning = new("--from-beginning") { Description = "Start at the first record (default)" };
        Option<bool> fromEnd = new("--from-end") { Description = "Read only new records, until Ctrl+C" };
        Option<long?> offset = new("--offset")
        {
            Description = "Start at this offset in each partition",
            HelpName = "N",
            CustomParser = NumberText.ParseOptional<long>,
        };
        Option<DateTimeOffset?> since = new("--since")
        {
            Description = "Start at this time: 10m (ago), 2026-01-31T12:00:00Z, or milliseconds since 1970",
            HelpName = "TIME",
            CustomParser = TimeText.ParseMoment(terminal.Clock),
        };
        Option<string?> group = new("--group", "-g")
        {
            Description = "Read as a member of this consumer group: continue at its committed offsets, and commit the records that were written",
            HelpName = "GROUP",
        };
        Option<bool> follow = new("--follow") { Description = "Wait for new records at the end, until Ctrl+C" };
        Option<long?> limit = new("--limit", "-n")
        {
            Description = "Stop after this many records",
            HelpName = "N",
            CustomParser = NumberText.ParseOptional<long>,
        };
        Option<int[]> partitions = new("--partition", "-p")
        {
            Description = "Read only this partition (repeatable)", HelpName = "N",
                DefaultValueFactory = _ => [], CustomParser = NumberText.ParseAll<int>,
        };
        Option<bool> linearizable = new("--linearizable")
        {
            Description = "Include everything acknowledged before this command, even while a partition changes its leader. Takes longer",
        };
        Option<string?> separator = new("--key-separator")
        {
            Description = "With --output raw: write the key and this text before each value",
            HelpName = "TEXT",
        };
        Option<string?> nullText = new("--null")
        {
            Description = "With --output raw: write this text for a key or value that is null",
            HelpName = "TEXT",
        };
        Option<bool> noDecode = new("--no-decode") { Description = "Do not decode keys and values that name a registered schema" };
        Option<OutputFormat> output = Output.Option(
            ["plain", "json", "raw"], "plain: partition, offset, time, key, value; json: one object per line; raw: one value per line");
        HelpfulCommand command = new(
            "consume",
            "Reads the records of a topic. With --follow, also waits for new ones",
            "streamctl consume orders",
            "streamctl consume orders --from-end --output json | jq .value",
            "streamctl consume orders --since 10m --limit 100",
            "streamctl consume orders --partition 2 --offset 4711 --limit 1",
            "streamctl consume orders --group billing",
            "streamctl consume orders --output raw > orders.txt")
        {
            topic, fromBeginning, fromEnd, offset, since, group, follow, limit, partitions, linearizable, separator, nullText, noDecode, output,
        };
        command.Check(
            parse => (parse.GetValue(fromBeginning) ? 1 : 0) + (parse.GetValue(fromEnd) ? 1 : 0)
                + (parse.GetValue(offset) is null ? 0 : 1) + (parse.GetValue(since) is null ? 0 : 1) > 1,
            "Pass one of --from-beginning, --from-end, --offset and --since.");
        command.Check(parse => parse.GetValue(offset) < 0, "--offset must be 0 or more.");
        command.Check(parse => parse.GetValue(limit) < 1, "--limit must be 1 or more.");
        command.Check(parse => parse.GetValue(partitions)!.Any(partition => partition < 0), "--partition must be 0 or more.");
        command.Check(
            parse => parse.GetValue(group) is not null
                && (parse.GetValue(offset) is not null || parse.GetValue(since) is not null || parse.GetValue(partitions)!.Length > 0),
            "--group cannot be combined with --offset, --since or --partition, because the group decides what each member reads.");
        command.Check(
            parse => parse.GetValue(separator) is not null && parse.GetValue(output) != OutputFormat.Raw,
            "--key-separator needs --output raw. The other formats always show keys.");
        command.Check(
            parse => parse.GetValue(nullText) is not null && parse.GetValue(output) != OutputFormat.Raw,
            "--null needs --output raw. The other formats always tell null from empty.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            ConsumeRequest request = new()
            {
                Topic = parse.GetValue(topic)!,
                Partitions = parse.GetValue(partitions)! is { Length: > 0 } only ? only : null,
                Start = parse.GetValue(fromEnd) ? ConsumerStart.Latest
                    : parse.GetValue(offset) is { } at ? ConsumerStart.At(at)
                    : parse.GetValue(since) is { } moment ? ConsumerStart.At(moment)
                    : ConsumerStart.Earliest,
                StartOffset = parse.GetValue(offset),
                StartTime = parse.GetValue(since),
                Group = parse.GetValue(group),
                Consistency = parse.GetValue(linearizable) ? ReadConsistency.Linearizable : ReadConsistency.Strong,
                Follows = parse.GetValue(follow) || parse.GetValue(fromEnd),
                RecordsMax = parse.GetValue(limit) ?? long.MaxValue,
            };
            using RecordFormatter formatter = RecordFormatter.Of(
                parse.GetValue(output), OptionValues.Separator(parse.GetValue(separator)), parse.GetValue(nullText));
            SchemaDecoder? decoder =
                parse.GetValue(noDecode) || parse.GetValue(output) == OutputFormat.Raw ? null : new(client.Schemas, terminal.Error);
            bool isInterrupted = await new RecordPrinter(client, request, formatter, decoder, terminal).RunAsync(ct);

            // With --follow, an interrupt is the normal end.
            return isInterrupted && !request.Follows ? ExitCode.Interrupted : ExitCode.Success;
        });
        return command;
    }
}
