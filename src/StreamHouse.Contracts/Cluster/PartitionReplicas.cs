using StreamHouse.Client;

namespace StreamHouse.Contracts.Cluster;

/// <summary>A server's log of replicas. It outlives the server's sessions. A server with an empty folder is a new holder.</summary>
/// <param name="Id">The log's random number, from 1.</param>
/// <param name="AgentId">The server's permanent name.</param>
/// <param name="NodeId">The server's permanent number, which is Kafka's broker id.</param>
/// <param name="Zone">Its failure zone, or empty.</param>
/// <param name="Address">Host and port for the streams of the other holders.</param>
public sealed record ReplicaHolder(int Id, string AgentId, int NodeId, string Zone, string Address)
{
    /// <summary>Its agent group. Empty for the default group.</summary>
    public string AgentGroup { get; init; } = "";

    /// <summary>Whether it keeps its replicas.</summary>
    public HolderState State { get; init; }

    /// <summary>The agent that should get the replicas of a leaving holder. Null for any.</summary>
    public string? Successor { get; init; }

    /// <summary>The addresses of its last session. See <see cref="Session.Endpoints"/>.</summary>
    public IReadOnlyDictionary<string, string> Endpoints { get; init; } = System.Collections.Immutable.ImmutableDictionary<string, string>.Empty;
}

/// <summary>Whether a holder keeps its replicas. The numbers are stored.</summary>
public enum HolderState
{
    /// <summary>It keeps its replicas, and takes new ones.</summary>
    Active = 0,

    /// <summary>Its replicas move to other holders.</summary>
    Leaving = 1,

    /// <summary>Its log is gone.</summary>
    Lost = 2,
}

/// <summary>How far a move of replicas has come. The numbers are stored.</summary>
public enum MoveStep
{
    /// <summary>No move is under way.</summary>
    None = 0,

    /// <summary>The move waits for the partition's leader, for a stopped server, or for its throttle.</summary>
    Waiting = 1,

    /// <summary>The new replicas copy the tail.</summary>
    Copying = 2,

    /// <summary>The new replicas vote. The old ones stay until all voters know that.</summary>
    Switching = 3,
}

/// <summary>One replica of a quorum partition.</summary>
/// <param name="Holder">Its server.</param>
/// <param name="Role">Its part.</param>
/// <param name="IsInSync">Whether it votes and keeps up with the leader. False for all replicas of a partition without a leader.</param>
public sealed record ReplicaInfo(ReplicaHolder Holder, PartitionRole Role, bool IsInSync)
{
    /// <summary>Whether the present move adds it.</summary>
    public bool IsAdding { get; init; }

    /// <summary>Whether the present move removes it.</summary>
    public bool IsRemoving { get; init; }

    /// <summary>The committed records that it has not synced. Null unless the leader was asked and has answered.</summary>
    public long? LagRecords { get; init; }
}

/// <summary>The replicas of a quorum partition.</summary>
/// <param name="Replicas">The wanted replicas in their order, followed by those that a move removes. No server appears twice.</param>
/// <param name="Step">How far the present move has come.</param>
public sealed record PartitionReplicas(IReadOnlyList<ReplicaInfo> Replicas, MoveStep Step)
{
    /// <summary>The highest replication factor.</summary>
    public const int FactorMax = 5;

    /// <summary>The number of wanted replicas.</summary>
    public int Factor => Replicas.Count(static r => !r.IsRemoving);

    /// <summary>Whether the cluster itself raises the partition to the default factor now.</summary>
    public bool IsFilling { get; init; }

    /// <summary>The agents that a rollback would return to. Empty if there is no move to undo.</summary>
    public IReadOnlyList<string> FormerAgents { get; init; } = [];

    /// <summary>Whether fewer replicas are in sync than the partition had before its present move, or than its filling will give it.</summary>
    public bool IsUnderReplicated => Replicas.Count(static r => r.IsInSync) < (IsFilling ? Factor : Replicas.Count(static r => !r.IsAdding));
}
