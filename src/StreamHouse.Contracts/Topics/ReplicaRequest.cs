namespace StreamHouse.Contracts.Topics;

/// <summary>The replicas that a client wants for new partitions. Only <see cref="Durability.Quorum"/> has replicas.</summary>
/// <param name="Factor">The number of replicas. An even one is raised by one if there are enough servers. Null for the default.</param>
/// <param name="Lists">For each new partition the numbers of its servers, which stay as they are. Null lets the cluster choose.</param>
public readonly record struct ReplicaRequest(int? Factor = null, IReadOnlyList<IReadOnlyList<int>>? Lists = null);

/// <summary>A topic that was created, or that would be.</summary>
/// <param name="Topic">The topic. After a dry run it has no id and no time.</param>
/// <param name="Factor">Its replication factor. Null unless it has <see cref="Durability.Quorum"/>.</param>
public sealed record CreatedTopic(TopicDescription Topic, int? Factor);
