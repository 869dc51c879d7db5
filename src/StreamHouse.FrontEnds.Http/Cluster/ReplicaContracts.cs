using StreamHouse.Contracts.Cluster;
using StreamHouse.Services.Replicas;

namespace StreamHouse.FrontEnds.Http.Cluster;

/// <summary>Response of <c>GET /v1/cluster/replicas</c>. <c>Agents</c> can take replicas.</summary>
internal sealed record ReplicaList(IReadOnlyList<ReplicaSet> Partitions, int Total, ReplicaCounts Counts, IReadOnlyList<string> Agents);

/// <summary>A quorum partition. Its state is active, migrating or offline. Its move's step is none, waiting, copying or switching.</summary>
internal sealed record ReplicaSet(
    string Topic, int Partition, string State, string Step, bool UnderReplicated, IReadOnlyList<ReplicaDetails> Replicas, string? Leader = null)
{
    /// <summary>The agents that a rollback would return to. Missing if there is no move to undo.</summary>
    public IReadOnlyList<string>? FormerAgents { get; init; }

    public static ReplicaSet Of(ReplicatedPartition p) => new(
        p.Topic.Name, p.Partition, p.State.ToString().ToLowerInvariant(), p.Replicas.Step.ToString().ToLowerInvariant(), p.Replicas.IsUnderReplicated,
        [.. p.Replicas.Replicas.Select(ReplicaDetails.Of)], p.Leader)
    {
        FormerAgents = p.Replicas.FormerAgents is [] ? null : p.Replicas.FormerAgents,
    };
}

/// <summary>A replica. Its role is leader, follower, learner or offline. Its lag in records is missing if no leader has reported it.</summary>
internal sealed record ReplicaDetails(string Agent, int NodeId, string Zone, string Role, bool InSync, bool Adding, bool Removing, long? Lag = null)
{
    public static ReplicaDetails Of(ReplicaInfo r) => new(
        r.Holder.AgentId, r.Holder.NodeId, r.Holder.Zone, r.Role.ToString().ToLowerInvariant(), r.IsInSync, r.IsAdding, r.IsRemoving, r.LagRecords);
}

/// <summary>Body of a request that moves replicas.</summary>
internal sealed record ReplicaTarget
{
    /// <summary>1 to 5 agents, the preferred leader first.</summary>
    public required IReadOnlyList<string> Agents { get; init; }
}

/// <summary>The replication factor of a topic.</summary>
internal sealed record TopicFactor
{
    /// <summary>1 to 5. An even factor is raised by one if there are enough agents.</summary>
    public required int ReplicationFactor { get; init; }
}

/// <summary>Body of <c>POST /v1/cluster/elections</c>. An empty object selects all quorum partitions.</summary>
internal sealed record ElectLeaders(string? Topic = null, int? Partition = null);

/// <summary>The partitions whose first replica did not lead before the request.</summary>
internal sealed record ElectionList(IReadOnlyList<ElectionOutcome> Elections);

/// <summary>One election. It has a code and a detail if it failed.</summary>
internal sealed record ElectionOutcome(string Topic, int Partition, string? Code = null, string? Detail = null);

/// <summary>Body of a request that recovers a partition.</summary>
internal sealed record RecoverPartition
{
    /// <summary>Returns what would remain, but changes nothing. It is required, so that no record is lost by accident.</summary>
    public required bool DryRun { get; init; }
}

/// <summary>What a recovery keeps. The missing agents may have records from the end offset on.</summary>
internal sealed record RecoveryPlan(bool Executed, long TieredEndOffset, long EndOffset, IReadOnlyList<string> Missing, string? Survivor = null);
