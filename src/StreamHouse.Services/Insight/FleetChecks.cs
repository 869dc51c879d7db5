using System.Globalization;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Services.Insight;

/// <summary>Judges a fleet by the checks of its servers and the state of its partitions.</summary>
internal static class FleetChecks
{
    /// <summary>Returns the checks of a server. A drain is no fault, because an operator has asked for it.</summary>
    public static IEnumerable<HealthCheck> Of(ServerState server) => server.Report?.Health.Checks.Where(c => c.Name != HealthCheck.Drain) ?? [];

    public static FleetHealth Judge(ClusterSummary cluster, IReadOnlyList<ServerState> servers, NodesReport? nodes)
    {
        List<FleetCheck> checks =
        [
            Combine("servers", servers.Select(s => (s.Name, s.Error ?? ExplainState(s.Agent))).Concat(FindDown(nodes, servers))),
            new("partitions", cluster.Offline == 0 ? ExplainUnderReplicated(cluster) : ExplainOffline(cluster), []),
            .. servers.SelectMany(s => Of(s).Select(c => (Server: s.Name, Check: c)))
                .GroupBy(c => c.Check.Name, c => (c.Server, c.Check.Error), Combine),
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

    private static string? ExplainState(AgentSummary agent) =>
        agent.State == AgentState.Unreachable ? $"Most other servers cannot connect to {agent.Node.Describe()}." : null;

    private static string ExplainOffline(ClusterSummary cluster) => string.Create(
        CultureInfo.InvariantCulture,
        $"Partitions without a leader: {cluster.Offline:N0} of {cluster.Partitions:N0}. See streamctl partition list --state offline.");

    private static string? ExplainUnderReplicated(ClusterSummary cluster) => cluster.UnderReplicated == 0 ? null
        : $"{cluster.UnderReplicated} of {cluster.Partitions} partitions lack replicas. See 'streamctl partition replicas --under-replicated'.";
}
