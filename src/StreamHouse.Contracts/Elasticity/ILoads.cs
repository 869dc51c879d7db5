using StreamHouse.Client;

namespace StreamHouse.Contracts.Elasticity;

/// <summary>The loads of agents and partitions, and what the balancer makes of them. Any server can answer for its agent group.</summary>
public interface ILoads
{
    /// <summary>What a followed byte counts for the balancer. The leader also sends the byte to followers and readers, and uploads it.</summary>
    const double FollowedWeight = 0.5;

    /// <summary>Returns the agents' last reports.</summary>
    Task<LoadsInfo> DescribeAsync(CancellationToken ct);

    /// <summary>
    /// Returns what the balancer would do with the present loads, and what it has done. Changes nothing. Works while the balancer is off.
    /// </summary>
    Task<BalanceInfo> PlanAsync(CancellationToken ct);
}
