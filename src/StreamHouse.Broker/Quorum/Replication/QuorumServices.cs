using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>What all replicas of a server share.</summary>
/// <param name="MayLead">Whether this server has a session that cannot have expired, and does not stop.</param>
internal sealed record QuorumServices(
    IReplicaHost Host, ClusterFollower Cluster, Leadership Leadership, LedPartitions Led, TailMemory Memory, QuorumCalls Calls, QuorumOptions Options,
    TimeSpan HandOverTimeout, Func<bool> MayLead, BackgroundLoops Loops, TimeProvider Clock, ILogger Logger)
{
    public PendingBytes Pending { get; } = new(Options.PendingBytesMax, Memory.WakeWaiters, Loops.Latch);

    public MoveThrottle Throttle { get; } = new(Clock);
}
