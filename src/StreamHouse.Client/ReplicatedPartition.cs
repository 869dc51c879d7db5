using System.Text.Json.Serialization;
using StreamHouse.Client.Administration;

namespace StreamHouse.Client;

/// <summary>The state of a quorum partition.</summary>
public enum ReplicationState
{
    /// <summary>The server cannot tell, or this client does not know the state.</summary>
    Unknown,

    /// <summary>It has a leader, and its replicas stay.</summary>
    Active,

    /// <summary>Its replicas move. It serves clients meanwhile.</summary>
    Migrating,

    /// <summary>It has no leader.</summary>
    Offline,
}

/// <summary>How far a move of replicas has come.</summary>
public enum MigrationStep
{
    /// <summary>No move is under way.</summary>
    None,

    /// <summary>The move waits for a leader, for a stopped agent, or for its throttle.</summary>
    Waiting,

    /// <summary>The new replicas copy the records that are not in objects.</summary>
    Copying,

    /// <summary>The new replicas vote. The old ones stay until all voters know that.</summary>
    Switching,
}

/// <summary>The part that a replica plays.</summary>
public enum PartitionRole
{
    /// <summary>The server cannot tell, or this client does not know the role.</summary>
    Unknown,

    /// <summary>It takes the appends.</summary>
    Leader,

    /// <summary>It votes, and stores the leader's batches.</summary>
    Follower,

    /// <summary>It copies records, and does not vote yet.</summary>
    Learner,

    /// <summary>Its agent does not run, or has lost its log.</summary>
    Offline,
}

/// <summary>One replica of a quorum partition.</summary>
/// <param name="Agent">The agent that holds it.</param>
/// <param name="NodeId">The agent's broker id for Kafka clients.</param>
/// <param name="Zone">The agent's zone, or empty.</param>
/// <param name="Role">Its part.</param>
/// <param name="IsInSync">Whether it votes and keeps up with the leader.</param>
/// <param name="Lag">The committed records that it has not synced. Null if no leader has reported them.</param>
/// <param name="IsAdding">Whether the present move adds it.</param>
/// <param name="IsRemoving">Whether the present move removes it.</param>
public sealed record PartitionReplica(
    string Agent, int NodeId, string Zone, PartitionRole Role, [property: JsonPropertyName("inSync")] bool IsInSync, long? Lag,
    [property: JsonPropertyName("adding")] bool IsAdding, [property: JsonPropertyName("removing")] bool IsRemoving);

/// <summary>A quorum partition with its replicas.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="State">Its state.</param>
/// <param name="Step">How far its move has come.</param>
/// <param name="Leader">The agent that leads it. Null if none does.</param>
/// <param name="IsUnderReplicated">Whether fewer replicas are in sync than it had before its present move.</param>
/// <param name="Replicas">The wanted replicas, the preferred leader first. Those that a move removes come last.</param>
public sealed record ReplicatedPartition(
    TopicPartition Partition, ReplicationState State, MigrationStep Step, string? Leader,
    [property: JsonPropertyName("underReplicated")] bool IsUnderReplicated, IReadOnlyList<PartitionReplica> Replicas)
{
    /// <summary>The agents that a rollback would return to. Empty if there is no move to undo.</summary>
    [OmittedWhenEmpty]
    public IReadOnlyList<string> FormerAgents { get; init; } = [];

    /// <summary>The number of wanted replicas.</summary>
    [JsonIgnore]
    public int Factor => Replicas.Count(r => !r.IsRemoving);
}

/// <summary>The election of a partition's first replica.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Error">Null if the first replica leads now.</param>
public sealed record LeaderElection(TopicPartition Partition, StreamHouseException? Error);

/// <summary>What the recovery of a partition keeps.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Survivor">The agent whose log continues the objects. Null if only the records in objects remain.</param>
/// <param name="TieredEndOffset">The end of the records in objects.</param>
/// <param name="EndOffset">The end of the records that remain. Later ones are lost.</param>
/// <param name="Missing">The agents whose replicas did not answer. They may have later records.</param>
public sealed record RecoveryInfo(TopicPartition Partition, string? Survivor, long TieredEndOffset, long EndOffset, IReadOnlyList<string> Missing);
