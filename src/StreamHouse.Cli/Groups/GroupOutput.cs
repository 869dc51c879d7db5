using System.Globalization;
using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;

namespace StreamHouse.Cli.Groups;

/// <summary>Writes groups as text or JSON.</summary>
internal static class GroupOutput
{
    /// <summary>Why a reset leaves a selected partition as it is.</summary>
    public const string UnchangedReason = "because they have no committed offset to shift";

    public static void WriteList(Terminal terminal, OutputFormat format, IReadOnlyList<ConsumerGroupInfo> groups)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, groups);
            return;
        }
        if (groups.Count == 0)
        {
            terminal.Error.WriteLine("There are no groups. A group appears when a consumer joins it or commits offsets.");
            return;
        }
        Output.Table(terminal, ["GROUP", "STATE", "TYPE"], groups.Select(group => new[] { group.Group, NameOf(group.State), group.ProtocolType }));
    }

    public static void WriteDetails(Terminal terminal, OutputFormat format, ConsumerGroupDetails group)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, JsonOf(group));
            return;
        }
        string assigner = group is { ServerAssigns: true, Members.Count: > 0 } ? ", on the server" : "";
        new Fields().Add("group", group.Group).Add("state", NameOf(group.State))
            .Add("protocol", (group.Protocol.Length > 0 ? group.Protocol : "none") + assigner)
            .Add("generation", $"{group.Generation}").Add("members", $"{group.Members.Count}").Write(terminal);
        if (group.Members.Count > 0)
        {
            Output.Text(terminal, "\n");
            Output.Table(terminal, ["MEMBER", "INSTANCE", "CLIENT", "HOST", "LEADER", "PARTITIONS"], group.Members.Select(member => new[]
            {
                member.MemberId, member.InstanceId ?? "", member.ClientId, member.ClientHost, member.MemberId == group.LeaderId ? "yes" : "",
                Summary(member.Assigned),
            }));
        }
        if (group.Waiting.Count > 0)
        {
            Output.Text(terminal, "\n");
            Output.Table(terminal, ["WAITING", ">PARENT", "UNTIL"], group.Waiting.Select(child => new[]
            {
                $"{child.Partition}", Text(child.Parent), SplitTexts.OfWait(child),
            }));
        }
    }

    public static void WriteLag(Terminal terminal, OutputFormat format, List<PartitionLag> rows)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, rows.Select(JsonOf));
            return;
        }
        Output.Table(
            terminal,
            ["TOPIC", ">PARTITION", ">COMMITTED", ">LATEST", ">LAG", "MEMBER"],
            rows.Select(row => new[]
            {
                row.Partition.Topic, Text(row.Partition.Partition), row.Committed is { } at ? Text(at) : "none", Text(row.Latest),
                Figures.AtLeast(row.Lag, row.IsPartial), row.Owner ?? "none",
            })
            .Append(["total", "", "", "", TotalOf(rows), ""]));
    }

    public static string TotalOf(List<PartitionLag> rows) => Figures.AtLeast(rows.Sum(row => row.Lag), rows.Exists(row => row.IsPartial));

    public static object JsonOf(PartitionLag row) => JsonOutput.Join(
        new { row.Partition, row.Committed, row.Earliest, row.Latest, row.Lag, Member = row.Owner }, row.IsPartial ? new { Partial = true } : null);

    public static void WriteReset(Terminal terminal, OutputFormat format, GroupReset plan, bool isDone)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, new
            {
                plan.Group,
                Executed = isDone,
                Partitions = plan.Moves.Select(move => new { move.Partition, Committed = move.From, NewOffset = move.To, move.Lag, move.Note }),
                Left = plan.Unchanged.Select(partition => new { Partition = partition, Reason = UnchangedReason }),
            });
            return;
        }
        Output.Table(terminal, ["TOPIC", ">PARTITION", ">COMMITTED", ">NEW", ">LAG THEN", "NOTE"], plan.Moves.Select(move => new[]
        {
            move.Partition.Topic, Text(move.Partition.Partition), move.From is { } at ? Text(at) : "none", Text(move.To),
            Text(move.Lag), move.Note ?? "",
        }));
    }

    private static object JsonOf(ConsumerGroupDetails group) => new
    {
        group.Group, group.State, group.ProtocolType, group.Protocol, group.Generation, Leader = group.LeaderId, group.ServerAssigns,
        Members = group.Members.Select(
            m => new { Member = m.MemberId, Instance = m.InstanceId, Client = m.ClientId, Host = m.ClientHost, Partitions = m.Assigned }),
        group.Waiting,
    };

    /// <summary>Formats partitions like <c>orders:0,1 audit:2</c>.</summary>
    public static string Summary(IReadOnlyList<TopicPartition> partitions) => partitions.Count == 0
        ? "none"
        : string.Join(' ', partitions.GroupBy(partition => partition.Topic)
            .Select(topic => $"{topic.Key}:{string.Join(',', topic.Select(p => Text(p.Partition)))}"));

    private static string NameOf(ConsumerGroupState state) => JsonNamingPolicy.KebabCaseLower.ConvertName($"{state}");

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
