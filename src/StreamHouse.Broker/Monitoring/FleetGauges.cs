using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Remote;

namespace StreamHouse.Broker.Monitoring;

/// <summary>The metrics about a process's place in its cluster. Collecting them reads memory only.</summary>
internal static class FleetGauges
{
    /// <summary>Registers the metrics of a process that renews a session.</summary>
    public static void ObserveSession(BrokerMetrics metrics, ClusterMembership me, Func<TimeSpan> sinceRenewal)
    {
        metrics.Observe(ObservedMetric.HeartbeatAge, () => [MetricSample.Of(sinceRenewal().TotalSeconds)]);
        metrics.Observe(ObservedMetric.SessionTimeToLive, () => [MetricSample.Of(me.SessionTimeToLive.TotalSeconds)]);
    }

    /// <summary>Registers the metrics of a process of a fleet.</summary>
    public static void ObserveMember(BrokerMetrics metrics, ClusterMembership me, ClusterFollower cluster, LedPartitions led, Forwarder? forwarder)
    {
        metrics.Observe(ObservedMetric.AgentInfo, () =>
        [
            MetricSample.Of(
                1, ("agent", me.AgentId), ("agent_group", me.AgentGroup), ("zone", me.Zone),
                ("role", me.IsCold ? "cold" : me.Capacity == 0 ? "api" : "agent"), ("version", me.Version)),
        ]);
        metrics.Observe(ObservedMetric.Sessions, () =>
        [
            MetricSample.Of(CountSessions(draining: false), ("agent_group", me.AgentGroup), ("state", "running")),
            MetricSample.Of(CountSessions(draining: true), ("agent_group", me.AgentGroup), ("state", "draining")),
        ]);
        metrics.Observe(ObservedMetric.Leases, () =>
        [
            MetricSample.Of(led.All.Count(p => p.IsOpen && !p.IsHidden), ("agent", me.AgentId), ("kind", "partition")),
            MetricSample.Of(led.All.Count(p => p.IsOpen && p.IsHidden), ("agent", me.AgentId), ("kind", "group_shard")),
        ]);
        if (forwarder is not null)
        {
            metrics.Observe(ObservedMetric.BreakerOpen, () => cluster.View.Nodes
                .Where(n => n.Session.AgentGroup == me.AgentGroup && n.Session.Capacity > 0)
                .Select(n => MetricSample.Of(forwarder.IsBreakerOpen(n) ? 1 : 0, ("peer", n.AgentId))));
        }

        int CountSessions(bool draining) => cluster.View.Nodes.Count(n => n.Session.AgentGroup == me.AgentGroup && n.IsDraining == draining);
    }
}
