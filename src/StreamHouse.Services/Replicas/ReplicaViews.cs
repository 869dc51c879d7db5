using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Replicas;

/// <summary>The state of a quorum partition. gRPC has the same numbers.</summary>
internal enum ReplicationState
{
    Active = 1,
    Migrating,
    Offline,
}

/// <summary>Selects the partitions that need a look. gRPC has the same numbers.</summary>
internal enum ReplicaFilter
{
    All,
    UnderReplicated,
    Migrating,
    Offline,
}

/// <summary>A quorum partition with its replicas.</summary>
internal sealed record ReplicatedPartition(TopicDescription Topic, int Partition, PartitionReplicas Replicas)
{
    public TopicPartition Id => new(Topic.Id, Partition);

    public string? Leader => Replicas.Replicas.FirstOrDefault(r => r.Role == ReplicaRole.Leader)?.Holder.AgentId;

    public ReplicationState State =>
        Leader is null ? ReplicationState.Offline : Replicas.Step == MoveStep.None ? ReplicationState.Active : ReplicationState.Migrating;

    public bool IsUnderMinInSync => Replicas.Replicas.Count(r => r.IsInSync) < Math.Min(Topic.Config.MinInSyncReplicas, Replicas.Factor);

    public bool Matches(ReplicaFilter filter) => filter switch
    {
        ReplicaFilter.UnderReplicated => Replicas.IsUnderReplicated,
        ReplicaFilter.Migrating => Replicas.Step != MoveStep.None,
        ReplicaFilter.Offline => Leader is null,
        _ => true,
    };
}

/// <summary>The partitions in a scope, and those that each filter selects.</summary>
internal sealed record ReplicaCounts(int Partitions, int UnderReplicated, int Migrating, int Offline);

/// <summary>A page of partitions, the number of all that match, and the agents that can take replicas.</summary>
internal sealed record ReplicaPage(IReadOnlyList<ReplicatedPartition> Partitions, int Total, ReplicaCounts Counts, IReadOnlyList<string> Agents);

/// <summary>The election of a partition's first replica. Without a refusal, that replica leads now.</summary>
internal sealed record Election(NamedPartition Partition, BrokerException? Refusal);
