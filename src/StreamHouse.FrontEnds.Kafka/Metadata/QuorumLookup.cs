using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.FrontEnds.Kafka.Metadata;

/// <summary>Answers questions about quorum partitions from memory.</summary>
internal static class QuorumLookup
{
    /// <summary>Whether a partition belongs to a live quorum topic.</summary>
    public static bool IsQuorum(this IBroker broker, TopicPartition partition) =>
        broker.Topics.Find(partition.Topic)?.Durability == Durability.Quorum;

    /// <summary>Finds a partition by its topic's name. Null unless it exists and belongs to a quorum topic.</summary>
    public static TopicPartition? FindQuorum(this IBroker broker, string topic, int partition) =>
        broker.Topics.Find(topic) is { Durability: Durability.Quorum } found && (uint)partition < (uint)found.Partitions
            ? new(found.Id, partition) : null;

    /// <summary>Whether any server of the cluster can hold replicas.</summary>
    public static bool HasHolders(this ICluster cluster) => cluster.View is { Holders.Count: > 0 };

    /// <summary>Whether a server has a replica of a partition.</summary>
    public static bool HasReplica(this IClusterView? view, TopicPartition partition, int nodeId) =>
        view?.ReplicasOf(partition)?.Replicas.Any(r => r.Holder.NodeId == nodeId) ?? false;

    /// <summary>The broker ids of some replicas, in their order.</summary>
    public static int[] IdsOf(this PartitionReplicas partition, Func<ReplicaInfo, bool> isWanted) =>
        [.. partition.Replicas.Where(isWanted).Select(static r => r.Holder.NodeId)];
}
