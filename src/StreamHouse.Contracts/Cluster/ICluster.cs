using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Cluster;

/// <summary>The servers that share the work, and what each of them leads.</summary>
public interface ICluster
{
    /// <summary>The servers and what they lead, as last read. Null for a unified server, which leads everything itself.</summary>
    IClusterView? View { get; }

    /// <summary>
    /// Returns a view that is at most 100 ms old, and applies its topics to this server. Use it for requests about leaders, because clients send them
    /// when leaders have changed. Returns the last view if the metadata does not respond within 500 ms.
    /// </summary>
    /// <param name="isFresh">Whether to read the metadata now, even if the last view is younger than that.</param>
    Task<IClusterView?> ReadAsync(bool isFresh = false);

    /// <summary>
    /// Whether this server cannot use a store that other servers can use, and has left its work to them. Its view names them. Reads memory only.
    /// </summary>
    bool HasSteppedAside => false;

    /// <summary>Whether the view may be outdated, because this server has failed to confirm it for some seconds. Reads memory only.</summary>
    bool IsViewOld => false;

    /// <summary>Whether a server runs a version before 0.7.</summary>
    bool HasOlderServers => View?.Nodes.Any(ClusterNode.IsOlder) == true;

    /// <summary>Shows and changes which servers lead which partitions.</summary>
    IClusterAdmin Admin { get; }

    /// <summary>Shows and moves the replicas of quorum partitions. Null for a unified server.</summary>
    IReplicaAdmin? Replicas => null;

    /// <summary>Decides from fresh figures whether a node of a cluster, or an agent with replicas, may stop or be wiped now.</summary>
    /// <param name="nodes">The nodes of a Raft cluster. Null in a fleet.</param>
    /// <param name="name">The node. Null judges each node by itself.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/> for an unknown name, or on a unified server.</exception>
    Task<IReadOnlyList<Client.NodeCheck>> CheckNodesAsync(INodeAdmin? nodes, string? name, CancellationToken ct) =>
        throw new BrokerException(BrokerErrorCode.InvalidRequest, "This server has no nodes to check.");

    /// <summary>Says which replicas a leaving node waits for, and the cure. Null if it has none left. Reads memory only.</summary>
    string? ExplainLeave(string name) => null;

    /// <summary>The settings of the whole cluster.</summary>
    ClusterSettings Settings { get; }

    /// <summary>
    /// Changes settings of the whole cluster, all of them or none. Every server applies them within two seconds. A null value removes a setting.
    /// </summary>
    /// <exception cref="BrokerException">See <see cref="ClusterSettings.Check"/>.</exception>
    Task ChangeSettingsAsync(IEnumerable<KeyValuePair<string, string?>> changes, CancellationToken ct);

    /// <summary>Changes settings of one group, like <see cref="ChangeSettingsAsync"/>. The caller has checked names and values.</summary>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.InvalidGroupId"/>, or <see cref="BrokerErrorCode.InvalidConfig"/> if the groups have too many settings.
    /// </exception>
    Task ChangeGroupSettingsAsync(string group, IReadOnlyDictionary<string, string?> changes, CancellationToken ct);
}

/// <summary>What a server knows of its cluster at one moment. It omits other agent groups.</summary>
public interface IClusterView
{
    /// <summary>The registered servers, in the order of their numbers.</summary>
    IReadOnlyList<ClusterNode> Nodes { get; }

    /// <summary>Finds the server that leads a partition.</summary>
    PartitionLeader LeaderOf(TopicPartition partition);

    /// <summary>The servers that can hold replicas, running or not, in the order of their numbers. It omits lost logs.</summary>
    IReadOnlyList<ReplicaHolder> Holders => [];

    /// <summary>Describes the replicas of a partition, without their lags. Null unless it has <see cref="Durability.Quorum"/>.</summary>
    PartitionReplicas? ReplicasOf(TopicPartition partition) => null;
}

/// <summary>The leader of a partition.</summary>
/// <param name="Node">The server; null while the partition has no leader.</param>
/// <param name="Epoch">The leader epoch; 0 for an unknown partition.</param>
/// <param name="PreferredAgent">The agent that an operator has chosen to lead it. Null if there is none.</param>
public readonly record struct PartitionLeader(ClusterNode? Node, long Epoch, string? PreferredAgent);
