using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Cluster;

/// <summary>Shows and moves the replicas of quorum partitions. Any server of a fleet or a cluster can do this.</summary>
/// <remarks>
/// Servers are named by <see cref="ReplicaHolder.NodeId"/>. A change returns when it is stored, and the partition's leader then carries it out.
/// An unknown partition gets <see cref="BrokerErrorCode.UnknownPartition"/>, and one of another durability gets
/// <see cref="BrokerErrorCode.InvalidRequest"/>.
/// </remarks>
public interface IReplicaAdmin
{
    /// <summary>Describes partitions, and asks their leaders for the lags. Leaves out unknown partitions and other durabilities.</summary>
    Task<IReadOnlyDictionary<TopicPartition, PartitionReplicas>> DescribeAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct);

    /// <summary>Describes the partitions that this server leads, with lags that are about a second old. Reads memory only.</summary>
    IReadOnlyDictionary<TopicPartition, PartitionReplicas> DescribeLed();

    /// <summary>Starts moves, or replaces their targets. Good ones proceed beside bad ones.</summary>
    /// <returns>
    /// For each move null or its refusal: <see cref="BrokerErrorCode.InvalidReplicaAssignment"/>,
    /// <see cref="BrokerErrorCode.InvalidReplicationFactor"/> or <see cref="BrokerErrorCode.NoMoveInProgress"/>.
    /// </returns>
    Task<IReadOnlyList<BrokerException?>> MoveAsync(IReadOnlyList<ReplicaMove> moves, CancellationToken ct);

    /// <summary>Cancels the present move. Without one, moves the partition back to the servers that it had before its last move.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.NoMoveInProgress"/> if the partition has never moved.</exception>
    Task RollBackAsync(TopicPartition partition, CancellationToken ct);

    /// <summary>Changes the replication factor of all partitions of a topic.</summary>
    /// <returns>The factor in force. See <see cref="ReplicaRequest.Factor"/>.</returns>
    Task<int> SetFactorAsync(TopicId topic, int factor, CancellationToken ct);

    /// <summary>Makes the first replica of each partition its leader, and waits for that.</summary>
    /// <returns>
    /// For each partition null or its refusal: <see cref="BrokerErrorCode.ElectionNotNeeded"/>,
    /// <see cref="BrokerErrorCode.PreferredLeaderUnavailable"/> or <see cref="BrokerErrorCode.TimedOut"/>.
    /// </returns>
    Task<IReadOnlyList<BrokerException?>> ElectPreferredAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct);

    /// <summary>Founds a partition again from its best surviving replica, and waits for its leader. Acknowledged records can be lost.</summary>
    /// <param name="dryRun">Whether to return the plan, and change nothing.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.ElectionNotNeeded"/> if the partition can get a leader by itself.</exception>
    Task<PartitionRecovery> RecoverAsync(TopicPartition partition, bool dryRun, CancellationToken ct);
}

/// <summary>The target of a move.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Nodes">The servers of its replicas, in their order. Null cancels the present move.</param>
/// <param name="MayChangeFactor">Whether the list may have another length than the present one.</param>
public sealed record ReplicaMove(TopicPartition Partition, IReadOnlyList<int>? Nodes, bool MayChangeFactor = true);

/// <summary>What the recovery of a partition keeps.</summary>
/// <param name="Survivor">The agent whose log continues the objects. Null if only the records in objects remain.</param>
/// <param name="TieredEndOffset">The end of the records in objects.</param>
/// <param name="EndOffset">The end of the records that remain. Later ones are lost.</param>
/// <param name="Missing">The agents whose replicas did not answer. They may have later records.</param>
public sealed record PartitionRecovery(string? Survivor, long TieredEndOffset, long EndOffset, IReadOnlyList<string> Missing);
