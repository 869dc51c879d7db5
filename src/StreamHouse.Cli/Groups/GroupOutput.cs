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
            WriteArray(terminal, groups, static (json, group) =>
            {
                json.WriteString("group", group.Group);
                json.WriteString("state", NameOf(group.State));
                json.WriteString("protocolType", group.ProtocolType);
            });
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
            Output.Json(terminal, json => WriteJson(json, group));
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
            WriteArray(terminal, rows, WriteFields);
            return;
        }
        Output.Table(
            terminal,
            ["TOPIC", ">PARTITION", ">COMMITTED", ">LATEST", ">LAG", "MEMBER"],
            rows.Select(row => new[]
            {
                row.Partition.Topic, Text(row.Partition.Partition), row.Committed is { } at ? Text(at) : "none", Text(row.Latest), Text(row.Lag),
                row.Owner?.MemberId ?? "none",
            })
            .Append(["total", "", "", "", Text(rows.Sum(row => row.Lag)), ""]));
    }

    public static void WriteFields(Utf8JsonWriter json, PartitionLag row)
    {
        json.WriteString("topic", row.Partition.Topic);
        json.WriteNumber("partition", row.Partition.Partition);
        WriteOffset(json, "committed", row.Committed);
        json.WriteNumber("earliest", row.Earliest);
        json.WriteNumber("latest", row.Latest);
        json.WriteNumber("lag", row.Lag);
        json.WriteString("member", row.Owner?.MemberId);
    }

    public static void WriteReset(Terminal terminal, OutputFormat format, GroupReset plan, bool isDone)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, json =>
            {
                json.WriteStartObject();
                json.WriteString("group", plan.Group);
                json.WriteBoolean("executed", isDone);
                json.WriteStartArray("partitions");
                foreach (OffsetChange move in plan.Moves)
                {
                    json.WriteStartObject();
                    json.WriteString("topic", move.Partition.Topic);
                    json.WriteNumber("partition", move.Partition.Partition);
                    WriteOffset(json, "committed", move.From);
                    json.WriteNumber("newOffset", move.To);
                    json.WriteNumber("lag", move.Lag);
                    json.WriteString("note", move.Note);
                    json.WriteEndObject();
                }
                json.WriteEndArray();
                json.WriteStartArray("left");
                foreach (TopicPartition left in plan.Unchanged)
                {
                    json.WriteStartObject();
                    json.WriteString("topic", left.Topic);
                    json.WriteNumber("partition", left.Partition);
                    json.WriteString("reason", UnchangedReason);
                    json.WriteEndObject();
                }
                json.WriteEndArray();
                json.WriteEndObject();
            });
            return;
        }
        Output.Table(terminal, ["TOPIC", ">PARTITION", ">COMMITTED", ">NEW", ">LAG THEN", "NOTE"], plan.Moves.Select(move => new[]
        {
            move.Partition.Topic, Text(move.Partition.Partition), move.From is { } at ? Text(at) : "none", Text(move.To),
            Text(move.Lag), move.Note ?? "",
        }));
    }

    private static void WriteJson(Utf8JsonWriter json, ConsumerGroupDetails group)
    {
        json.WriteStartObject();
        json.WriteString("group", group.Group);
        json.WriteString("state", NameOf(group.State));
        json.WriteString("protocolType", group.ProtocolType);
        json.WriteString("protocol", group.Protocol);
        json.WriteNumber("generation", group.Generation);
        json.WriteString("leader", group.LeaderId);
        json.WriteBoolean("serverAssigns", group.ServerAssigns);
        json.WriteStartArray("members");
        foreach (ConsumerGroupMember member in group.Members)
        {
            json.WriteStartObject();
            json.WriteString("member", member.MemberId);
            json.WriteString("instance", member.InstanceId);
            json.WriteString("client", member.ClientId);
            json.WriteString("host", member.ClientHost);
            json.WriteStartArray("partitions");
            foreach (TopicPartition partition in member.Assigned)
            {
                json.WriteStartObject();
                json.WriteString("topic", partition.Topic);
                json.WriteNumber("partition", partition.Partition);
                json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteEndObject();
        }
        json.WriteEndArray();
        json.WriteStartArray("waiting");
        foreach (WaitingPartitionInfo child in group.Waiting)
        {
            json.WriteStartObject();
            json.WriteString("topic", child.Partition.Topic);
            json.WriteNumber("partition", child.Partition.Partition);
            json.WriteNumber("parent", child.Parent);
            WriteOffset(json, "splitOffset", child.SplitOffset);
            json.WriteEndObject();
        }
        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static void WriteArray<T>(Terminal terminal, IReadOnlyList<T> items, Action<Utf8JsonWriter, T> writeFields) =>
        Output.Json(terminal, json =>
    {
        json.WriteStartArray();
        foreach (T item in items)
        {
            json.WriteStartObject();
            writeFields(json, item);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    });

    private static void WriteOffset(Utf8JsonWriter json, string name, long? offset)
    {
        if (offset is { } at)
        {
            json.WriteNumber(name, at);
        }
        else
        {
            json.WriteNull(name);
        }
    }

    /// <summary>Formats partitions like <c>orders:0,1 audit:2</c>.</summary>
    public static string Summary(IReadOnlyList<TopicPartition> partitions) => partitions.Count == 0
        ? "none"
        : string.Join(' ', partitions.GroupBy(partition => partition.Topic)
            .Select(topic => $"{topic.Key}:{string.Join(',', topic.Select(p => Text(p.Partition)))}"));

    private static string NameOf(ConsumerGroupState state) => state switch
    {
        ConsumerGroupState.Empty => "empty",
        ConsumerGroupState.PreparingRebalance => "preparing-rebalance",
        ConsumerGroupState.CompletingRebalance => "completing-rebalance",
        ConsumerGroupState.Stable => "stable",
        ConsumerGroupState.Assigning => "assigning",
        ConsumerGroupState.Reconciling => "reconciling",
        _ => "unknown",
    };

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
