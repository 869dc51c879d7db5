using System.CommandLine;
using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;

namespace StreamHouse.Cli.Topics;

/// <summary><c>streamctl topic trim</c>: deletes the oldest records of a topic.</summary>
internal static class TrimCommand
{
    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = TopicCommands.Name();
        Option<long?> offset = new("--before-offset")
        {
            Description = "Delete the records below this offset in each partition", HelpName = "N", CustomParser = NumberText.ParseOptional<long>,
        };
        Option<DateTimeOffset?> time = new("--before-time")
        {
            Description = "Delete the records before this time: 7d (ago), 2026-01-31T12:00:00Z, or milliseconds since 1970",
            HelpName = "TIME",
            CustomParser = TimeText.ParseMoment(terminal.Clock),
        };
        Option<bool> all = new("--all") { Description = "Delete all records. The topic and its settings stay" };
        Option<int[]> partitions = new("--partition", "-p")
        {
            Description = "Trim only this partition (repeatable)",
            HelpName = "N",
            DefaultValueFactory = _ => [],
            CustomParser = NumberText.ParseAll<int>,
        };
        Option<bool> dryRun = new("--dry-run") { Description = "Only show what would be deleted" };
        Option<OutputFormat> output = Output.Option();
        Confirmation confirmation = new(terminal);
        HelpfulCommand command = new(
            "trim",
            "Deletes the oldest records of a topic",
            "streamctl topic trim orders --before-time 7d",
            "streamctl topic trim orders --partition 0 --before-offset 4711",
            "streamctl topic trim orders --all --dry-run")
        {
            name, offset, time, all, partitions, dryRun, confirmation.Yes, output,
        };
        command.Check(
            parse => (parse.GetValue(offset) is null ? 0 : 1) + (parse.GetValue(time) is null ? 0 : 1) + (parse.GetValue(all) ? 1 : 0) != 1,
            "Pass one of --before-offset, --before-time and --all.");
        command.Check(parse => parse.GetValue(offset) < 0, "--before-offset must be 0 or more.");

        // A time in the future is probably a typo. It must not delete everything.
        command.Check(parse => parse.GetValue(time) > terminal.Clock.GetUtcNow(), "--before-time is in the future. To delete all records, pass --all.");
        command.Check(parse => parse.GetValue(partitions)!.Any(partition => partition < 0), "--partition must be 0 or more.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            string topic = parse.GetValue(name)!;
            int[] only = parse.GetValue(partitions)!;
            Guid? id = await Losses.IdentifyAsync(client.Admin, topic, ct);
            List<Trim> trims = await PlanAsync(client.Admin, topic, only.Length > 0 ? only : null, parse.GetValue(offset), parse.GetValue(time), ct);
            bool isDryRun = parse.GetValue(dryRun);
            if (!isDryRun)
            {
                long records = trims.Sum(trim => trim.NewStart - trim.OldStart);
                await confirmation.AskAsync(parse, records > 0 ? $"This deletes {Losses.Describe(records)} of {topic}." : null, ct);
                IReadOnlyDictionary<int, long> starts = await client.Admin.TrimPreviewedAsync(
                    topic, id, trims.ToDictionary(trim => trim.Partition, trim => trim.NewStart), ct);
                trims = [.. trims.Select(trim => trim with { NewStart = starts[trim.Partition] })];
            }
            Write(terminal, parse.GetValue(output), topic, trims, isDryRun);
            return ExitCode.Success;
        });
        return command;
    }

    private static async Task<List<Trim>> PlanAsync(
        Admin admin, string topic, int[]? partitions, long? offset, DateTimeOffset? time, CancellationToken ct)
    {
        Dictionary<int, long> starts = await ListAsync(OffsetSpec.Earliest);
        Dictionary<int, long> ends = await ListAsync(OffsetSpec.Latest);
        // An offset after the end of every partition is probably a typo. It must not delete everything.
        if (offset > ends.Values.Max() && ends.Any(end => end.Value > starts[end.Key]))
        {
            throw new CommandException(
                ExitCode.NotFound,
                string.Create(CultureInfo.InvariantCulture, $"No partition of {topic} reaches offset {offset}: the last one ends at {ends.Values.Max()}. Nothing was deleted."),
                "To delete all records, pass --all.");
        }
        Dictionary<int, long> atTime = time is { } moment ? await ListAsync(OffsetSpec.At(moment)) : [];
        return [.. ends.OrderBy(end => end.Key).Select(end =>
        {
            // -1 means that all records are older than the time.
            long wanted = offset ?? (atTime.TryGetValue(end.Key, out long found) && found >= 0 ? found : end.Value);
            return new Trim(end.Key, starts[end.Key], Math.Clamp(wanted, starts[end.Key], end.Value), end.Value);
        })];

        async Task<Dictionary<int, long>> ListAsync(OffsetSpec spec) =>
            (await admin.ListOffsetsAsync(topic, spec, partitions, ct)).ToDictionary(found => found.Partition, found => found.Offset);
    }

    private static void Write(Terminal terminal, OutputFormat format, string topic, List<Trim> trims, bool isDryRun)
    {
        if (format == OutputFormat.Json)
        {
            var partitions = trims.Select(t => new { t.Partition, EarliestBefore = t.OldStart, Earliest = t.NewStart, Latest = t.End });
            Output.Json(terminal, new { Topic = topic, Executed = !isDryRun, Partitions = partitions });
            return;
        }
        Output.Table(terminal, [">PARTITION", ">DELETED", ">EARLIEST", ">LATEST"], trims.Select(trim => new[]
        {
            Text(trim.Partition), Text(trim.NewStart - trim.OldStart), Text(trim.NewStart), Text(trim.End),
        }));
        if (isDryRun)
        {
            terminal.Error.WriteLine("Nothing was deleted. Leave out --dry-run to delete these records.");
        }
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>The offsets of a partition before and after it is trimmed.</summary>
    private sealed record Trim(int Partition, long OldStart, long NewStart, long End);
}
