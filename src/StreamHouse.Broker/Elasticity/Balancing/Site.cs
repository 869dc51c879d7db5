using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Elasticity;

namespace StreamHouse.Broker.Elasticity.Balancing;

/// <summary>An agent while the balancer plans. Planned moves change its load.</summary>
internal sealed class Site(ClusterNode node, MeasuredLoad report)
{
    public ClusterNode Node => node;

    public MeasuredLoad Report => report;

    public string Name => node.AgentId;

    /// <summary>Bytes a second, with the weight of followed bytes.</summary>
    public double Load { get; set; } = report.LedBytesPerSecond + (report.FollowedBytesPerSecond * ILoads.FollowedWeight);

    /// <summary>The load for each unit of capacity. The balancer evens this out.</summary>
    public double Level => LevelWith(0);

    /// <summary>The planned moves of replicas in which it takes part.</summary>
    public int ReplicaMoves { get; set; }

    public double LevelWith(double added) => (Load + added) / node.Session.Capacity;
}
