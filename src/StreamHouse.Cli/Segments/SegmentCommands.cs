using System.CommandLine;
using System.Globalization;
using StreamHouse.Broker.Segments;
using StreamHouse.Cli.Shell;
using StreamHouse.Cli.Topics;
using StreamHouse.Client;

namespace StreamHouse.Cli.Segments;

/// <summary><c>streamctl segment</c>: lists the segments in the manifest and shows the contents of a segment file.</summary>
internal static class SegmentCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("segment", "Lists the segments of a topic, and shows the contents of one")
    {
        List(globals, terminal),
        Dump(globals, terminal),
    };

    private static HelpfulCommand List(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> topic = TopicCommands.Name();
        Option<int?> partition = new("--partition", "-p")
        {
            Description = "Show only this partition",
            HelpName = "N",
            CustomParser = NumberText.ParseOptional<int>,
        };
        Option<long> from = new("--from-offset")
        {
            Description = "Show only segments that end above this offset",
            HelpName = "N",
            CustomParser = NumberText.Parse<long>,
        };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "list", "Lists the objects that store a topic's records",
                "streamctl segment list orders", "streamctl segment list orders --partition 0 -o json")
        {
            topic, partition, from, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            List<SegmentInfo> segments = [];
            await foreach (SegmentInfo segment in client.Admin.ListSegmentsAsync(
                parse.GetValue(topic)!, parse.GetValue(partition), parse.GetValue(from), ct))
            {
                segments.Add(segment);
            }
            WriteList(terminal, parse.GetValue(output), segments);
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Dump(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> source = new("OBJECT") { Description = "A local .seg file, or the key of an object. With --offset: a topic" };
        Option<long?> offset = new("--offset")
        {
            Description = "Show the part of an object that holds this offset of the topic", HelpName = "N", CustomParser = NumberText.ParseOptional<long>,
        };
        Option<int> partition = new("--partition", "-p")
        {
            Description = "With --offset: the partition", HelpName = "N", CustomParser = NumberText.Parse<int>,
        };
        Option<bool> summary = new("--summary") { Description = "Omit index entries, producers and batches" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "dump",
            "Shows the contents of a segment and verifies every checksum. Exit code 5 means that it is damaged. A local file needs no server",
            "streamctl segment dump orders --partition 0 --offset 4711",
            "streamctl segment dump CLUSTER/data/mixed/2026/01/31/ID.seg --summary",
            "streamctl segment dump ./copy.seg --output json")
        {
            source, offset, partition, summary, output,
        };
        command.Check(parse => parse.GetValue(offset) < 0, "--offset must be 0 or more.");
        command.Check(parse => parse.GetValue(partition) < 0, "--partition must be 0 or more.");
        command.Check(parse => parse.GetResult(partition) is { Implicit: false } && parse.GetValue(offset) is null, "--partition needs --offset.");
        command.SetAction(async (parse, ct) =>
        {
            string name = parse.GetValue(source)!;
            SegmentReport report;
            if (parse.GetValue(offset) is null && SegmentSearch.IsFile(name))
            {
                report = await SegmentSearch.InspectFileAsync(name, ct);
            }
            else
            {
                await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
                report = parse.GetValue(offset) is { } wanted
                    ? await SegmentSearch.InspectOffsetAsync(client.Admin, name, parse.GetValue(partition), wanted, ct)
                    : await SegmentSearch.InspectObjectAsync(client.Admin, name, ct);
            }
            SegmentReportWriter.Write(terminal, parse.GetValue(output), report, !parse.GetValue(summary));
            if (report.Problems.Count > 0)
            {
                throw new CommandException(
                    ExitCode.Damaged,
                    $"{report.Key} is damaged: {report.Problems[0]}"
                    + (report.Problems.Count > 1 ? $" There are {report.Problems.Count - 1} more problems." : ""),
                    "Restore the object from a backup if you have one. Reads of its records fail until then.");
            }
            return ExitCode.Success;
        });
        return command;
    }

    private static void WriteList(Terminal terminal, OutputFormat format, List<SegmentInfo> segments)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, segments.Select(s => JsonOutput.Join(
                new { s.Partition, s.BaseOffset, s.EndOffset, s.Epoch, s.ObjectKey, s.Position, s.Length },
                s.UncompressedLength is null ? null : new { s.UncompressedLength, s.Codecs },
                new { s.Records, s.MaxTimestampMs })));
            return;
        }
        if (segments.Count == 0)
        {
            terminal.Error.WriteLine("The topic has no segments yet. Its records are in the server's node log until they are uploaded.");
            return;
        }
        Output.Table(
            terminal,
            [">PARTITION", ">FIRST", ">END", ">RECORDS", ">BYTES", ">UNCOMPRESSED", ">SAVED", "CODEC", ">POSITION", ">EPOCH", "NEWEST", "OBJECT"],
            segments.Select(s => new[]
            {
                Text(s.Partition), Text(s.BaseOffset), Text(s.EndOffset), Text(s.Records), Text(s.Length),
                SegmentSavings.Uncompressed(s), SegmentSavings.Percent(s), SegmentSavings.Codec(s), Text(s.Position), Text(s.Epoch),
                TimeText.Format(s.MaxTimestampMs), s.ObjectKey,
            }));
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
