using System.Globalization;
using StreamHouse.Cli.Groups;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Cluster;

/// <summary>Writes agents and partitions as text or JSON.</summary>
internal static class ClusterOutput
{
    public static void WriteStatus(Terminal terminal, OutputFormat format, ClusterInfo cluster)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, new { Agents = cluster.Agents.Select(JsonOf), cluster.Partitions, cluster.Leaderless });
            return;
        }
        WriteAgents(terminal, format, cluster.Agents);
        // Without partitions, idle agents need no explanation.
        IEnumerable<AgentInfo> noted = cluster.Agents.Where(
            a => a.Fault is not null || (a.Reason is not null && (cluster.Partitions > 0 || a.State != AgentState.Running)));
        string notes = string.Concat(noted.Select(a => $"{a.Id}: {NoteOf(a)}\n"));
        Output.Text(terminal, notes.Length > 0 ? $"\n{notes}" : "");
        if (cluster.Leaderless.Count == 0)
        {
            Output.Text(terminal, $"\n{(cluster.Partitions == 0 ? "There are no partitions yet." : "All partitions have a leader.")}\n");
            return;
        }
        Output.Text(terminal, $"\n{cluster.Leaderless.Count} of {Plural.Of(cluster.Partitions, "partition")} without a leader:\n");
        Output.Table(terminal, ["TOPIC", ">PARTITION", "REASON"], cluster.Leaderless.Select(l => new[]
        {
            l.Partition.Topic, Text(l.Partition.Partition), l.Reason,
        }));
    }

    public static void WriteAgents(Terminal terminal, OutputFormat format, IReadOnlyList<AgentInfo> agents)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, agents.Select(JsonOf));
            return;
        }
        Output.Table(terminal, ["NAME", "ROLE", "STATE", "ZONE", "GROUP", ">PARTITIONS", "VERSION", "ADDRESS"], agents.Select(agent => new[]
        {
            agent.Id, RoleOf(agent), NameOf(agent.State), agent.Zone, agent.AgentGroup, Text(agent.Partitions),
            agent.Version, agent.Addresses.GetValueOrDefault("grpc", ""),
        }));
    }

    public static void WriteAgent(Terminal terminal, OutputFormat format, AgentInfo agent)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, JsonOutput.Join(JsonOf(agent), new { agent.Led }));
            return;
        }
        Fields fields = new Fields()
            .Add("name", agent.Id)
            .Add("Kafka broker", Text(agent.NodeId))
            .Add("role", RoleOf(agent))
            .Add("state", NameOf(agent.State))
            .Add("fault", agent.Fault ?? "none")
            .Add("version", agent.Version)
            .Add("zone", agent.Zone.Length > 0 ? agent.Zone : "none")
            .Add("group", agent.AgentGroup.Length > 0 ? agent.AgentGroup : "default")
            .Add("capacity", Text(agent.Capacity));
        foreach ((string listener, string address) in agent.Addresses.OrderBy(a => a.Key, StringComparer.Ordinal))
        {
            fields.Add(listener, address);
        }
        fields.Add("leads", GroupOutput.Summary(agent.Led));
        if ((agent.Reason ?? (agent.Role == AgentRole.Api ? "API servers lead no partitions. The setting Role chooses this." : null)) is { } reason)
        {
            fields.Add("reason", reason);
        }
        fields.Add("coordinates", $"{Plural.Of(agent.GroupShards, "shard")} of consumer groups").Write(terminal);
    }

    /// <summary>Writes an event as one line.</summary>
    public static void WriteEvent(Terminal terminal, OutputFormat format, ClusterEvent change)
    {
        AgentInfo agent = change.Agent;
        if (format != OutputFormat.Json)
        {
            string state = change.Kind == ClusterEventKind.Lost ? $"was {NameOf(agent.State)}" : $"{NameOf(agent.State)}  {NoteOf(agent)}".TrimEnd();
            Output.Text(terminal, $"{Text(change.Time)}  {NameOf(change.Kind),-7}  {agent.Id}  {RoleOf(agent)}  {state}\n");
            return;
        }
        Output.JsonLine(terminal, new { change.Kind, change.Time, Agent = JsonOf(agent) });
    }

    public static void WriteMoves(Terminal terminal, OutputFormat format, IReadOnlyList<PartitionMove> moves, bool isDryRun)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, new { Executed = !isDryRun, Moves = moves });
            return;
        }
        if (moves.Count == 0)
        {
            Output.Text(terminal, "The partitions are spread evenly. None moves.\n");
            return;
        }
        if (moves.All(static move => string.IsNullOrEmpty(move.To)))
        {
            Output.Text(terminal, "No agent can take partitions, so none moves. Start an agent, or undo a drain.\n");
            return;
        }
        Output.Table(terminal, ["TOPIC", ">PARTITION", "FROM", "TO"], moves.Select(move => new[]
        {
            move.Partition.Topic, Text(move.Partition.Partition), move.From ?? "none", move.To ?? "none",
        }));
        Output.Text(terminal, isDryRun ? "Nothing has moved. Run the command without --dry-run.\n" : "The partitions move within seconds.\n");
    }

    public static void WriteSettings(Terminal terminal, OutputFormat format, IReadOnlyList<ClusterSetting> settings)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, settings.ToDictionary(setting => setting.Name, setting => setting.Value));
            return;
        }
        Output.Table(terminal, ["SETTING", "VALUE", "MEANING"], settings.Select(s => new[] { s.Name, s.Value ?? "not set", s.Description }));
    }

    private static object JsonOf(AgentInfo agent) => new
    {
        Agent = agent.Id, agent.NodeId, agent.Incarnation, Role = RoleOf(agent), agent.State, agent.Reason, agent.Fault, agent.Version, agent.Zone,
        agent.AgentGroup, agent.Capacity, agent.Partitions, agent.GroupShards, agent.Addresses,
    };

    private static string NoteOf(AgentInfo agent) => $"{agent.Fault} {agent.Reason}".Trim();

    private static string Text(DateTimeOffset time) => TimeText.Format(time.ToUnixTimeMilliseconds());

    private static string RoleOf(AgentInfo agent) => agent.IsCold ? "cold" : NameOf(agent.Role);

    private static string NameOf(Enum value) => value.ToString().ToLowerInvariant();

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
