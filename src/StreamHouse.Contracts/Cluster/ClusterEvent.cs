using StreamHouse.Client;

namespace StreamHouse.Contracts.Cluster;

/// <summary>A change of a process of the cluster.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Time">When this server noticed it.</param>
/// <param name="Agent">The process. For a lost one, its last known state.</param>
public sealed record ClusterEvent(ClusterEventKind Kind, DateTimeOffset Time, AgentReport Agent);
