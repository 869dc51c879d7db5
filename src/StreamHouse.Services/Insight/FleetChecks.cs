using System.Globalization;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Insight;
using NodeState = StreamHouse.Contracts.Cluster.NodeState;

namespace StreamHouse.Services.Insight;

/// <summary>Judges a fleet by the checks of its servers and the state of its partitions.</summary>
internal static class FleetChecks
{
    private const int NamesMax = 10;

    /// <summary>A report can be some seconds old, so smaller differences prove nothing.</summary>
    private const int ClockSecondsMax = 60;

    /// <summary>Returns the checks of a server. A drain is no fault, and the checks of the whole cluster cover its copies and replicas.</summary>
    public static IEnumerable<HealthCheck> Of(ServerState server) =>
        server.Report?.Health.Checks.Where(c => c.Name is not (HealthCheck.Drain or HealthCheck.CatchUp or HealthCheck.Copies)) ?? [];

    /// <summary>Compares a server's clock with the median of all. Null if they agree.</summary>
    public static string? ExplainClock(ServerState server, IReadOnlyList<ServerState> servers)
    {
        long[] steps = [.. servers.Select(s => s.Report?.Activity.NewestStep).OfType<long>().Order()];
        long seconds = server.Report is { } report ? (report.Activity.NewestStep - steps[(steps.Length - 1) / 2]) * ActivitySample.StepSeconds : 0;
        return Math.Abs(seconds) <= ClockSecondsMax ? null : string.Create(
            CultureInfo.InvariantCulture, $"Its clock is {Math.Abs(seconds):N0} s {(seconds > 0 ? "ahead of" : "behind")} the others. Correct it.");
    }

    public static FleetHealth Judge(ClusterSummary cluster, IReadOnlyList<ServerState> servers, NodesReport? nodes)
    {
        List<FleetCheck> checks =
        [
            Combine("servers", servers.Select(s => (s.Name, s.Error ?? ExplainState(s.Agent))).Concat(FindDown(nodes, servers))),
            new("partitions", cluster.Offline == 0 ? ExplainUnderReplicated(cluster) : ExplainOffline(cluster), []),
            .. servers.SelectMany(s => Of(s).Select(c => (Server: s.Name, Check: c)))
                .GroupBy(c => c.Check.Name, c => (c.Server, c.Check.Error), Combine),
            .. ((FleetCheck[])
            [
                new(HealthCheck.Copies, ExplainCopies(nodes), []),
                Combine("history", (nodes?.Nodes ?? []).Where(n => n.IsContradicted).Select(n => (n.Name, (string?)n.Progress))),
                new("redundancy", ExplainFragility(cluster, nodes), []),
                Combine("clocks", servers.Select(s => (s.Name, ExplainClock(s, servers)))),
            ]).Where(c => c.Error is not null),
        ];
        bool acceptsRecords = servers.Any(s => s.Agent.Node.Session.Capacity > 0 && s.Report is { Health.State: not HealthState.Unavailable });
        return new FleetHealth(
            cluster.Offline > 0 || !acceptsRecords ? HealthState.Unavailable
            : checks.Exists(c => c.Error is not null) ? HealthState.Degraded
            : HealthState.Ready,
            checks);
    }

    private static FleetCheck Combine(string name, IEnumerable<(string Server, string? Error)> results)
    {
        List<(string Server, string? Error)> failing = [.. results.Where(r => r.Error is not null)];
        return new FleetCheck(name, failing.FirstOrDefault().Error, [.. failing.Select(f => f.Server)]);
    }

    // A fleet forgets a server whose session has ended. A cluster still counts on the node's vote and its copies.
    private static IEnumerable<(string Server, string? Error)> FindDown(NodesReport? nodes, IReadOnlyList<ServerState> servers) =>
        (nodes?.Nodes ?? []).Where(n => n is { State: not NodeState.Left, IsLive: false } && servers.All(s => s.Name != n.Name))
            .Select(n => (n.Name, (string?)"The node is down. See 'streamctl node list'."));

    private static string? ExplainCopies(NodesReport? nodes) => nodes switch
    {
        { LostObjects: 1 } => "An object has no sound copy, so its records cannot be read. See 'streamctl node list'.",
        { LostObjects: > 0 } => $"{nodes.LostObjects} objects have no sound copy, so their records cannot be read. See 'streamctl node list'.",
        { MissingCopies: 1 } => "A copy of an object is missing. Stop no node before 'streamctl node check' allows it.",
        { MissingCopies: > 0 } => $"{nodes.MissingCopies} copies of objects are missing. Stop no node before 'streamctl node check' allows it.",
        _ => null,
    };

    // Like a unified server, a cluster of one or two nodes makes no promise about lost disks.
    private static string? ExplainFragility(ClusterSummary cluster, NodesReport? nodes) =>
        nodes is { CopiesWanted: 1 } && nodes.Nodes.Count(n => n.State == NodeState.Member) >= 3
            ? "One lost disk can harm all topics, because each object has one copy. Raise Objects:Copies."
        : cluster.FragileTopics is [_, ..] topics
            ? $"One lost disk can harm these topics, which have fewer than 3 replicas: {string.Join(", ", topics.Take(NamesMax))}"
                + (topics.Count > NamesMax ? $" and {topics.Count - NamesMax} more" : "") + ". Run 'streamctl topic alter TOPIC --replication-factor 3'."
        : null;

    private static string? ExplainState(AgentSummary agent) =>
        agent.State == AgentState.Unreachable ? $"Most other servers cannot connect to {agent.Node.Describe()}." : null;

    private static string ExplainOffline(ClusterSummary cluster) => string.Create(
        CultureInfo.InvariantCulture,
        $"Partitions without a leader: {cluster.Offline:N0} of {cluster.Partitions:N0}. See streamctl partition list --state offline.");

    private static string? ExplainUnderReplicated(ClusterSummary cluster) => cluster.UnderReplicated == 0 ? null
        : $"{cluster.UnderReplicated} of {cluster.Partitions} partitions lack replicas. See 'streamctl partition replicas --under-replicated'.";
}
