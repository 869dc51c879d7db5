using StreamHouse.Broker;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Broker.Segments;
using StreamHouse.Hosting.Peers;

namespace StreamHouse.Hosting.Engines;

/// <summary>What one start of a distributed engine gets for its quorum topics.</summary>
/// <param name="Peering">Its peer port and its links.</param>
/// <param name="Replicas">Null if the server holds none.</param>
/// <param name="Parking">The bucket together with the objects that are parked on the servers' disks. Null without a bucket.</param>
/// <param name="OnStarted">Called when the engine has verified its stores.</param>
internal sealed record QuorumPorts(Peering Peering, IReplicaHost? Replicas, IObjectStore? Parking, Action<LocalBroker> OnStarted)
{
    /// <summary>See <see cref="BrokerPorts.HasParkedObjects"/>.</summary>
    public Func<Task<bool>>? HasParkedObjects { get; init; }
}
