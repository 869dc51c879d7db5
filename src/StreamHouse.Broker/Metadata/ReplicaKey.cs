namespace StreamHouse.Broker.Metadata;

/// <summary>Names one replica of a partition.</summary>
/// <param name="Holder">See <see cref="Contracts.Cluster.ReplicaHolder.Id"/>.</param>
/// <param name="Number">From 1. A holder that gets the partition again gets a higher number, because it has forgotten its votes.</param>
public readonly record struct ReplicaKey(int Holder, int Number);
