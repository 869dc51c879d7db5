using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Services.Replicas;

/// <summary>A quorum partition with its replicas.</summary>
internal sealed record PartitionWithReplicas(TopicDescription Topic, int Partition, PartitionReplicas Replicas)
{
    public TopicPartition Id => new(Topic.Id, Partition);

    public string? Leader => Replicas.Replicas.FirstOrDefault(r => r.Role == PartitionRole.Leader)?.Holder.AgentId;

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

    public ReplicatedPartition Show() => new(
        new(Topic.Name, Partition), State, (MigrationStep)Replicas.Step, Leader, Replicas.IsUnderReplicated, [.. Replicas.Replicas.Select(Show)])
    {
        FormerAgents = Replicas.FormerAgents,
    };

    /// <summary>Like <see cref="Show()"/>, for an old view. Unless the leader has just reported, the state and the roles are unknown.</summary>
    public ReplicatedPartition ShowConfirmed() => Leader is null || Replicas.Replicas.Any(r => r.LagRecords is not null) ? Show() : Show() with
    {
        State = ReplicationState.Unknown,
        Leader = null,
        Replicas = [.. Replicas.Replicas.Select(r => Show(r) with { Role = PartitionRole.Unknown, IsInSync = false })],
    };

    private static PartitionReplica Show(ReplicaInfo r) =>
        new(r.Holder.AgentId, r.Holder.NodeId, r.Holder.Zone, r.Role, r.IsInSync, r.LagRecords, r.IsAdding, r.IsRemoving);
}

/// <summary>The election of a partition's first replica. Without a refusal, that replica leads now.</summary>
internal sealed record Election(Client.TopicPartition Partition, BrokerException? Refusal);
