using System.CommandLine;
using System.Globalization;
using StreamHouse.Cli.Groups;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;

namespace StreamHouse.Cli.Offsets;

/// <summary><c>streamctl offsets</c>: shows the offsets of partitions and the committed offsets of groups.</summary>
internal static class OffsetsCommand
{
    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Argument<string?> topic = new("TOPIC") { Description = "The topic. Optional with --group", Arity = ArgumentArity.ZeroOrOne };
        Option<DateTimeOffset?> time = new("--time", "--since")
        {
            Description = "Also show the first offset at this time or later: 10m (ago), 2026-01-31T12:00:00Z, or milliseconds since 1970",
            HelpName = "TIME",
            CustomParser = TimeText.ParseMoment(terminal.Clock),
        };
        Option<string?> group = new("--group", "-g")
        {
            Description = "Show the committed offsets of this consumer group",
            HelpName = "GROUP",
        };
        Option<bool> linearizable = new("--linearizable")
        {
            Description = "Include everything acknowledged before this command, even while a partition changes its leader. Takes longer",
        };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "offsets",
            "Shows the offsets of a topic's partitions, or the committed offsets of a consumer group",
            "streamctl offsets orders",
            "streamctl offsets orders --time 1h",
            "streamctl offsets orders --linearizable",
            "streamctl offsets --group billing --output json")
        {
            topic, time, group, linearizable, output,
        };
        command.Check(parse => parse.GetValue(topic) is null && parse.GetValue(group) is null, "Pass a topic or --group.");
        command.Check(parse => parse.GetValue(time) is not null && parse.GetValue(group) is not null, "--time cannot be combined with --group.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            OutputFormat format = parse.GetValue(output);
            ReadConsistency consistency = parse.GetValue(linearizable) ? ReadConsistency.Linearizable : ReadConsistency.Strong;
            if (parse.GetValue(group) is { } groupName)
            {
                WriteGroup(terminal, format, await GroupAsync(client, groupName, parse.GetValue(topic), consistency, ct));
            }
            else
            {
                DateTimeOffset? moment = parse.GetValue(time);
                string name = parse.GetValue(topic)!;
                WriteTopic(terminal, format, name, await TopicAsync(client.Admin, name, moment, consistency, ct), moment is not null);
            }
            return ExitCode.Success;
        });
        return command;
    }

    private static async Task<List<PartitionOffsets>> TopicAsync(
        Admin admin, string topic, DateTimeOffset? time, ReadConsistency consistency, CancellationToken ct)
    {
        Dictionary<int, long> first = await ListAsync(admin, topic, OffsetSpec.Earliest, consistency, ct);
        Dictionary<int, long> next = await ListAsync(admin, topic, OffsetSpec.Latest, consistency, ct);
        Dictionary<int, long> at = time is { } moment ? await ListAsync(admin, topic, OffsetSpec.At(moment), consistency, ct) : [];
        return [.. next.OrderBy(p => p.Key)
            .Select(p => new PartitionOffsets(p.Key, first.GetValueOrDefault(p.Key), p.Value, at.GetValueOrDefault(p.Key, -1)))];
    }

    private static async Task<List<(PartitionLag Lag, GroupOffset? Commit)>> GroupAsync(
        StreamHouseClient client, string group, string? topic, ReadConsistency consistency, CancellationToken ct)
    {
        Dictionary<TopicPartition, GroupOffset> commits =
            (await client.Admin.FetchGroupOffsetsAsync(group, topic, ct)).ToDictionary(c => new TopicPartition(c.Topic, c.Partition));
        if (commits.Count == 0)
        {
            throw new CommandException(
                ExitCode.NotFound, $"Group {group} has no committed offsets{(topic is null ? "" : $" in {topic}")}.",
                await KnownGroupsAsync(client.Admin, ct));
        }
        List<(PartitionLag, GroupOffset?)> rows = [];
        foreach (var ofTopic in (await PartitionLag.FindAsync(client.Groups, group, topic, ct)).GroupBy(row => row.Partition.Topic))
        {
            Dictionary<int, long> ends =
                consistency == ReadConsistency.Linearizable ? await ListAsync(client.Admin, ofTopic.Key, OffsetSpec.Latest, consistency, ct) : [];
            rows.AddRange(
                from row in ofTopic
                let later = Math.Max(0, ends.GetValueOrDefault(row.Partition.Partition) - row.Latest)
                select (row with { Latest = row.Latest + later, Lag = row.Lag + later }, commits.GetValueOrDefault(row.Partition)));
        }
        return rows;
    }

    private static async Task<string> KnownGroupsAsync(Admin admin, CancellationToken ct)
    {
        IReadOnlyList<string> groups = await admin.ListGroupsAsync(ct);
        return groups.Count == 0 ? "No group has committed offsets yet." : $"Existing groups: {string.Join(", ", groups.Take(20))}.";
    }

    private static async Task<Dictionary<int, long>> ListAsync(
        Admin admin, string topic, OffsetSpec spec, ReadConsistency consistency, CancellationToken ct) =>
        (await admin.ListOffsetsAsync(topic, spec with { Consistency = consistency }, ct: ct)).ToDictionary(o => o.Partition, o => o.Offset);

    private static void WriteTopic(Terminal terminal, OutputFormat format, string topic, List<PartitionOffsets> rows, bool hasTime)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, rows.Select(row => JsonOutput.Join(
                new { Topic = topic, row.Partition, Earliest = row.First, Latest = row.Next }, hasTime ? new { row.AtTime } : null)));
            return;
        }
        string[] columns = [">PARTITION", ">EARLIEST", ">LATEST", ">OFFSETS", .. hasTime ? new[] { ">AT TIME" } : []];
        Output.Table(terminal, columns, rows.Select(row => (string[])
        [
            Text(row.Partition), Text(row.First), Text(row.Next), Text(row.Next - row.First),
                .. hasTime ? new[] { row.AtTime < 0 ? "none" : Text(row.AtTime) } : [],
        ]));
    }

    private static void WriteGroup(Terminal terminal, OutputFormat format, List<(PartitionLag Lag, GroupOffset? Commit)> rows)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, rows.Select(row => new
            {
                row.Lag.Partition.Topic,
                row.Lag.Partition.Partition,
                Committed = row.Lag.Committed ?? -1,
                row.Lag.Latest,
                row.Lag.Lag,
                row.Commit?.Metadata,
                CommittedAt = TimeText.Format(row.Commit?.CommittedMs ?? -1),
            }));
            return;
        }
        Output.Table(terminal, ["TOPIC", ">PARTITION", ">COMMITTED", ">LATEST", ">LAG", "COMMITTED AT"], rows.Select(row => new[]
        {
            row.Lag.Partition.Topic, Text(row.Lag.Partition.Partition), row.Lag.Committed is { } offset ? Text(offset) : "none", Text(row.Lag.Latest),
            Figures.AtLeast(row.Lag.Lag, row.Lag.IsPartial), TimeText.Format(row.Commit?.CommittedMs ?? -1),
        }));
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private readonly record struct PartitionOffsets(int Partition, long First, long Next, long AtTime);
}
