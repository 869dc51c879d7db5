namespace StreamHouse.Client;

/// <summary>The state of a cluster.</summary>
/// <param name="Agents">The agents that run, in the order of their numbers.</param>
/// <param name="Partitions">The number of partitions of all topics.</param>
/// <param name="Leaderless">The partitions without a leader.</param>
public sealed record ClusterInfo(IReadOnlyList<AgentInfo> Agents, int Partitions, IReadOnlyList<LeaderlessPartition> Leaderless);

/// <summary>A server of a cluster.</summary>
/// <param name="Id">Its permanent name.</param>
/// <param name="NodeId">Its permanent number, which is the broker id for Kafka clients.</param>
/// <param name="State">Its state.</param>
/// <param name="Partitions">The number of partitions that it leads.</param>
public sealed record AgentInfo(string Id, int NodeId, AgentState State, int Partitions)
{
    /// <summary>Whether it leads partitions or is an API server.</summary>
    public AgentRole Role => Capacity == 0 ? AgentRole.Api : AgentRole.Agent;

    /// <summary>Whether it is a cold server: an API server that takes the readers of old records.</summary>
    public bool IsCold { get; init; }

    /// <summary>Why it gets no partitions. Null if it gets some, or if it is a running API server.</summary>
    public string? Reason { get; init; }

    /// <summary>What it cannot reach: a store, or other agents. Null if it reports no fault.</summary>
    public string? Fault { get; init; }

    /// <summary>The id of its session. It changes with each start.</summary>
    public string Incarnation { get; init; } = "";

    /// <summary>The version of its software.</summary>
    public string Version { get; init; } = "";

    /// <summary>Its failure zone. Empty if the cluster has no zones.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The group of agents that share topics. Empty for the default group.</summary>
    public string AgentGroup { get; init; } = "";

    /// <summary>Its share of partitions relative to other agents.</summary>
    public int Capacity { get; init; } = 1;

    /// <summary>The number of shards of consumer groups that it coordinates.</summary>
    public int GroupShards { get; init; }

    /// <summary>Its addresses by listener, such as <c>grpc</c>.</summary>
    public IReadOnlyDictionary<string, string> Addresses { get; init; } = new Dictionary<string, string>();

    /// <summary>The partitions that it leads. Only <see cref="IAdmin.DescribeAgentAsync"/> returns them.</summary>
    public IReadOnlyList<TopicPartition> Led { get; init; } = [];
}

/// <summary>The work of a server in its cluster.</summary>
public enum AgentRole
{
    /// <summary>It leads partitions.</summary>
    Agent,

    /// <summary>It leads no partitions, but serves all of them.</summary>
    Api,
}

/// <summary>The state of an agent.</summary>
public enum AgentState
{
    /// <summary>A state that this client does not know.</summary>
    Unknown,

    /// <summary>It leads partitions.</summary>
    Running,

    /// <summary>It hands its partitions to others.</summary>
    Draining,

    /// <summary>It has not renewed its session in time.</summary>
    Expired,

    /// <summary>Most others of its agent group cannot reach it, so it gets no partitions.</summary>
    Unreachable,
}

/// <summary>A partition without a leader.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Reason">Why it has none.</param>
public sealed record LeaderlessPartition(TopicPartition Partition, string Reason);

/// <summary>A partition that moves to another agent.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">The agent that leads it. Null if none does.</param>
/// <param name="To">The agent that takes it. Null if none can.</param>
public sealed record PartitionMove(TopicPartition Partition, string? From, string? To);

/// <summary>A setting of the whole cluster.</summary>
/// <param name="Name">Its name, as in Kafka.</param>
/// <param name="Value">Its value. Null if it is not set: each server then uses its own configuration.</param>
/// <param name="Description">What it does, and its accepted values.</param>
public sealed record ClusterSetting(string Name, string? Value, string Description);
