using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Topics;

/// <summary>Places the partitions of a new topic.</summary>
internal delegate List<ReplicaSet> PlaceTopic(int partitions, ReplicaRequest request);

/// <summary>Chooses the servers for the replicas of new quorum partitions. Thread-safe.</summary>
internal interface IReplicaPlacer
{
    /// <summary>Whether new topics are quorum topics. A cluster that is being upgraded still creates object topics.</summary>
    bool IsDefault { get; }

    /// <summary>The replication factor of a topic that asks for none.</summary>
    int DefaultFactor(ClusterView view);

    /// <summary>Returns the factor in force for a requested one.</summary>
    int CheckFactor(ClusterView view, int factor);

    /// <summary>
    /// Reads the cluster before a topic that may get replicas. New nodes register one by one, so it waits a while until enough have.
    /// </summary>
    Task AwaitHoldersAsync(Durability? durability, int? factor, CancellationToken ct);

    /// <summary>Returns a function for one caller, which counts the topics that it has placed before.</summary>
    PlaceTopic BeginPlacing();

    /// <summary>Places further partitions. They get the factor of the topic's first one.</summary>
    List<ReplicaSet> PlaceAdded(TopicId topic, int added, IReadOnlyList<IReadOnlyList<int>>? lists);
}
