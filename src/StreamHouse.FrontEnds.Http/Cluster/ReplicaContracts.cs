namespace StreamHouse.FrontEnds.Http.Cluster;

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
